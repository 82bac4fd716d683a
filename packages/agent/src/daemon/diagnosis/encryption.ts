import { isVisitor } from 'hearsay/internal'
import type { VerdictJson } from '../../contract/diagnosis-schemas.ts'
import { namesText } from '../../output/names-text.ts'
import { steps } from './advice.ts'
import type { MissingMember } from './missing-members.ts'
import { type Snapshot, verdict } from './snapshot.ts'

/**
 * Returns a diagnosis (verdict) for the members that have a gossip key, but have
 * `gossipVerifyIncoming` or `gossipVerifyOutgoing` turned off.
 */
export function unencrypted(snapshot: Snapshot): VerdictJson[] {
  const members = [...snapshot.reports]
    .flatMap(([name, { allowsPlaintext }]) => (allowsPlaintext && !isVisitor(name) ? name : []))
    .sort()
  if (members.length === 0) return []
  const about = {
    code: 'degraded' as const,
    subject: 'unencrypted',
    text: `${namesText(members)} ${members.length === 1 ? 'allows' : 'allow'} unencrypted traffic.`,
    why: "gossipVerifyIncoming or gossipVerifyOutgoing is off, so the key does not protect the cluster's data yet.",
    members,
    steps: steps.unencrypted(),
  }
  return [verdict(snapshot, about, { agree: members.length })]
}

/**
 * Returns a verdict for each member that reports its own certificate as expired, or has presented
 * an expired one to us.
 */
export function expiredCertificates(
  snapshot: Snapshot,
  missing: readonly MissingMember[],
): VerdictJson[] {
  const names = [
    ...[...snapshot.reports].flatMap(([name, report]) => (report.isCertificateExpired ? name : [])),
    ...missing.flatMap(({ name, reach }) => (reach === 'expired' ? name : [])),
  ]
  return names.map((name) =>
    verdict(snapshot, {
      code: 'wrong-key',
      subject: 'certificate',
      text: `The TLS certificate of ${name} has expired.`,
      why: 'The other members refuse its connections, so each side takes the other for failed.',
      members: [name],
      steps: steps.certificate(),
    }),
  )
}
