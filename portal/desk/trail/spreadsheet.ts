/** Writes a trail as CSV, with one row for each request or change. */
import { groupVisits, toHex } from 'stele'
import { spreadsheetLine } from 'stele/portal'
import { entrySentence } from '../../activity/sentence.ts'
import type { Decision } from '../../activity/trail.ts'
import { text as activityText } from '../../text/activity.ts'
import { PURPOSE_WORDS } from '../../text/audit-words.ts'
import { roleName } from '../../text/common.ts'
import { trail as text } from '../../text/desk.ts'
import type { WholeTrail } from './read.ts'

type Column = keyof typeof text.columns
type Row = Partial<Record<Column, string | null | undefined>>

/** Without it, Excel misreads accents. */
const BYTE_ORDER_MARK = '\ufeff'

const timeCell = (ms: number | undefined): string =>
  ms === undefined ? '' : new Date(ms).toISOString()

function requestRow(request: Decision): Row {
  const { decision, requester, details, bundle, count } = request
  const isOwn = toHex(decision.requester) === toHex(decision.subject)
  return {
    time: timeCell(request.timeMs),
    what: entrySentence(groupVisits([request])[0]!),
    who: isOwn ? text.columns.patient : requester?.name,
    role: requester?.role && roleName(requester.role),
    institution: requester?.institution,
    outcome: decision.decision === 'deny' ? activityText.refused : text.allowed,
    purpose: PURPOSE_WORDS[decision.purpose],
    count: count?.toString(),
    reason: request.detailsState === 'not-for-us' ? activityText.sealedReason : details?.reason,
    proof: bundle === undefined ? activityText.unchecked : activityText.checked,
    account: toHex(decision.requester),
    request: request.key,
  }
}

export function trailSpreadsheet(
  { trails, requests, changes, mayLackChanges }: WholeTrail,
  patient: string,
): string {
  const rows: Row[] = [
    ...requests.map(requestRow),
    ...changes.map(({ timeMs, sentence, who, institution }) => ({
      time: timeCell(timeMs),
      what: sentence,
      who,
      institution,
    })),
  ].sort((a, b) => b.time!.localeCompare(a.time!))
  const warnings = trails.flatMap((trail) => trail.warnings)
  const isIncomplete =
    mayLackChanges ||
    warnings.some(({ kind }) => kind === 'differs' || kind === 'deleted') ||
    requests.some(({ hasGaps }) => hasGaps)
  if (isIncomplete) rows.unshift({ what: text.incomplete })
  const columns = Object.keys(text.columns) as Column[]
  const lines = [text.columns, ...rows.map((row) => ({ ...row, patient }))].map((row) =>
    spreadsheetLine(columns.map((column) => row[column] ?? '')),
  )
  return BYTE_ORDER_MARK + lines.join('')
}
