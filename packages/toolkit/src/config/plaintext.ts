import type { Optional, Settings } from '@hearsay/memberlist'

/** The warning for a member that has a key, if its settings still allow unencrypted traffic. */
export function plaintextWarning({
  gossipVerifyIncoming = true,
  gossipVerifyOutgoing = true,
}: Optional<Settings>): string | undefined {
  if (gossipVerifyIncoming && gossipVerifyOutgoing) return undefined
  const accepts =
    'gossipVerifyIncoming is off, so this member accepts unencrypted traffic: anybody who reaches its ports can get in without the key. '
  const sends = 'gossipVerifyOutgoing is off, so this member sends unencrypted traffic. '
  const risks = (gossipVerifyIncoming ? '' : accepts) + (gossipVerifyOutgoing ? '' : sends)
  return `${risks}Use this only while you add a key to a running cluster.`
}
