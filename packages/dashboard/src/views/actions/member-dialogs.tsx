import { useSignal } from '@preact/signals'
import { useMemo } from 'preact/hooks'
import { jsonBody } from '../../api/client.ts'
import { isConflict, Mistake } from '../../api/problem.ts'
import type { Joined, Member } from '../../api/types.ts'
import { t } from '../../i18n/index.ts'
import { joinFailureText } from '../../i18n/problem-words.ts'
import { bytesOfHex, bytesOfJson, isSameBytes, shownBytes } from '../../logic/bytes.ts'
import { ActionDialog, formText } from '../../parts/action-dialog.tsx'
import { Confirmation } from '../../parts/confirmation.tsx'
import { Field } from '../../parts/field.tsx'
import { readAll } from '../../state/connection.ts'
import { allMembers, localMember } from '../../state/members.ts'
import { client } from '../../state/session.ts'
import { Value } from '../keys/value.tsx'

/**
 * The HTTP timeout for joining and for setting the metadata. It is longer than the agent's own
 * timeouts for these calls.
 */
const timeoutMs = 15_000

export function JoinDialog() {
  const join = async (form: FormData): Promise<string> => {
    const addresses = formText(form, 'addresses')
      .split(/[\s,]+/)
      .filter(Boolean)
    const body = jsonBody({ addresses })
    const { errors, reached } = await client.json<Joined>('v1/join', {
      ...body,
      method: 'POST',
      timeoutMs,
    })
    await readAll()
    const summary = t('joinDone', { reached, count: reached + errors.length })
    if (errors.length === 0) return summary
    throw new Mistake([summary, ...errors.map(joinFailureText)].join('\n'))
  }
  return (
    <ActionDialog
      title={t('actionJoin')}
      intro={t('joinIntro', { name: localMember.value?.name ?? '?' })}
      run={join}
    >
      <Field label={t('joinAddresses')} hint={t('joinAddressesHint')}>
        {(ids) => (
          <textarea
            {...ids}
            name="addresses"
            rows={3}
            required
            spellcheck={false}
            placeholder="10.0.0.1:7946"
          />
        )}
      </Field>
    </ActionDialog>
  )
}

export function LeaveDialog() {
  const name = localMember.value?.name ?? '?'
  const leave = async (): Promise<string> => {
    // The agent hands its keys over before it answers, which has no time limit.
    await client.json('v1/leave', { method: 'POST', timeoutMs: 0 })
    return t('leaveDone', { name })
  }
  const others = allMembers.value.filter(({ state, local }) => state === 'alive' && !local).length
  return (
    <ActionDialog
      title={t('actionLeave')}
      intro={t('leaveIntro', { name, count: others })}
      isDangerous
      run={leave}
    >
      <Field label={t('leaveConfirm', { name })}>
        {(ids) => (
          <input
            {...ids}
            required
            autocomplete="off"
            spellcheck={false}
            onInput={({ currentTarget }) => {
              const isSame = currentTarget.value === name
              currentTarget.setCustomValidity(isSame ? '' : t('leaveConfirmWrong', { name }))
            }}
          />
        )}
      </Field>
    </ActionDialog>
  )
}

/** Replaces only metadata that it has shown. If that has changed, it shows the new one and asks. */
export function MetadataDialog() {
  const member = useMemo(() => localMember.peek(), [])
  const theirs = useSignal<Member | undefined>(undefined)
  const change = async (form: FormData, isRetry = false): Promise<string> => {
    const text = formText(form, 'meta')
    // Binary metadata is shown in hexadecimal, and must not be saved as those digits.
    const isHex = member !== undefined && 'base64' in member.meta && text.startsWith('0x')
    const bytes = isHex ? bytesOfHex(text) : new TextEncoder().encode(text)
    if (bytes === undefined) throw new Mistake(t('valueNoHex'))
    const body = Uint8Array.from(bytes)
    const now = await client.json<Member>('v1/self')
    const seen = theirs.value ?? member
    const isKnown = [body, seen && bytesOfJson(seen.meta)].some(
      (known) => known !== undefined && isSameBytes(known, bytesOfJson(now.meta)),
    )
    if (!isKnown) {
      theirs.value = now
      throw new Mistake(t('metadataConflict'))
    }
    try {
      const headers = { 'if-match': `"${now.incarnation}"` }
      await client.json('v1/self/meta', { method: 'PUT', headers, body, timeoutMs })
    } catch (error) {
      // The incarnation also rises when the agent refutes a suspicion, so compare the metadata again.
      if (isConflict(error) && !isRetry) return await change(form, true)
      throw error
    }
    await readAll()
    return t('metadataDone')
  }
  return (
    <ActionDialog
      title={t('actionMetadata')}
      intro={t('metadataIntro', { name: member?.name ?? '?' })}
      confirm={t(theirs.value ? 'keyOverwrite' : 'actionMetadata')}
      isDangerous={theirs.value !== undefined}
      confirmation={
        theirs.value && (
          <Confirmation about={shownBytes(theirs.value.meta)}>{t('overwriteConfirm')}</Confirmation>
        )
      }
      run={change}
    >
      <Field label={t('columnMeta')} hint={t('metadataHint')}>
        {(ids) => (
          <textarea
            {...ids}
            name="meta"
            rows={4}
            spellcheck={false}
            defaultValue={member === undefined ? '' : shownBytes(member.meta)}
          />
        )}
      </Field>
      {theirs.value && (
        <Value
          title={t('metadataCurrent')}
          name="metadata"
          value={{ bytes: bytesOfJson(theirs.value.meta) }}
        />
      )}
    </ActionDialog>
  )
}
