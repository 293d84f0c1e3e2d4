/** Prints the parts of a trail that are notices: locks, overruled vetoes and exports of all trails. */
import { describeNotices, listAllNotices } from '../../../client/actions/family/notices.ts'
import { attemptInto, type AuditGap } from '../../../client/audit/attempt.ts'
import { oneLine } from '../../../client/audit/export-facts.ts'
import type { Client } from '../../../client/create-client.ts'
import type { Notice } from '../../../client/notices/notice.ts'
import { equalBytes } from '../../../primitives/bytes.ts'
import { print, say } from '../../support/output.ts'
import { timeText } from '../../support/text/audit-text.ts'

const KINDS: ReadonlySet<Notice['kind']> = new Set([
  'guardians.lockChanged',
  'guardians.vetoed',
  'guardians.overruleSigned',
  'guardians.overruleApproved',
  'guardians.vetoOverruled',
])

/** The requests are already shown, so a lookup that fails costs only a warning. */
export async function printAccountEvents(
  client: Client,
  subject: Uint8Array = client.signer().id,
): Promise<void> {
  const gaps: AuditGap[] = []
  const listed = await attemptInto(gaps, undefined)('records', () => listAllNotices(client))
  if (listed === undefined) {
    const { code } = gaps[0]!.error
    // Protocol 1 has no notices.
    if (code === 'UPGRADE_VOTE_MISSING' || code === 'RPC_METHOD_UNKNOWN') return
    return say(`warning: locks, vetoes and exports could not be listed (${code})`)
  }
  // An export concerns the reader's own hospital, which may not be that of a person he represents.
  const isOwn = equalBytes(subject, client.signer().id)
  const shown = listed.notices.filter((notice) =>
    notice.kind === 'guardians.trailsExported'
      ? notice.asOfficer !== isOwn
      : KINDS.has(notice.kind) && equalBytes(notice.subject, subject),
  )
  if (shown.length === 0) return
  const { notices } = await describeNotices(client, shown)
  print('\nLocks, vetoes and exports:')
  for (const { timeMs, sentence, disputed } of notices.reverse())
    print(`${timeText(timeMs)}  ${oneLine(sentence)}${disputed ? ' (not confirmed)' : ''}`)
}
