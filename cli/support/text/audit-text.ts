/** Prints audit entries. What a requester typed is always quoted, on a line of its own. */
import type { AuditGap, DescribedEntry } from '../../../client/actions/index.ts'
import type { AuditWarning } from '../../../client/actions/list-audit.ts'
import type { AuditRecord } from '../../../client/audit/opened-records.ts'
import { auditSentence, nameRemarks } from '../../../client/audit/sentence.ts'
import type { Visit } from '../../../client/audit/visits.ts'
import { typeNoun } from '../../../client/audit/words.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { WHOLE_CHART } from '../../../primitives/calls/charts/chart-requests.ts'
import { printable } from '../../../primitives/staff-directory/staff-directory.ts'
import { bad, dim, explain, table } from '../output.ts'
import { dayText } from '../usage.ts'

/** In a list, longer words are cut, so that they cannot wrap into something like another entry. */
const QUOTED_MAX = 60

/** A visit names this many of its requests. */
const IDS_MAX = 5

const DETAILS_PROBLEMS = {
  absent: 'details missing: never deposited, erased, or not yet at these nodes',
  'not-for-us': 'details sealed to other keys than yours',
  invalid: 'details invalid: they do not open, or differ from what the request committed to',
} as const

const NAME_PROBLEMS = {
  verified: "not in the institution's staff directory",
  none: 'the institution has published no staff directory',
  'other-key': "the staff directory is not signed with the institution's present key",
  invalid: 'the staff directory does not verify',
  unavailable: 'the staff directory could not be fetched',
} as const

const WARNINGS: Readonly<Record<AuditWarning['kind'], (count: number, fromMs: number) => string>> =
  {
    deleted: (_, fromMs) =>
      `has the trail from ${timeText(fromMs)} on: it says that the members voted to delete older entries`,
    withheld: (count) =>
      `omitted ${count} of these entries, which other nodes prove: ask the institution that runs it why`,
    unproven: (count) =>
      `returned ${count} entries whose proofs are invalid or could not be checked: do not trust it if this persists`,
    silent: () => 'returned no list: entries that only this node reports are missing',
    differs: () =>
      'returned a list that does not line up with the others, so some of its entries may be missing here: query it separately, with only its URL in --rpc',
  }

export const warningText = ({ node, kind, count, completeFromMs = 0 }: AuditWarning): string =>
  `warning: ${node} ${WARNINGS[kind](count, completeFromMs)}`

export const gapText = ({ missing, error }: AuditGap): string =>
  `warning: the ${missing} could not be looked up: ${explain(error)}`

const short = (id: Uint8Array): string => toHex(id).slice(0, 12)
export const timeText = (ms: number): string =>
  `${new Date(ms).toISOString().slice(0, 19).replace('T', ' ')} UTC`

function quoted(text: string, max: number): string {
  const characters = [...printable(text).replaceAll(/\s+/g, ' ').trim()]
  return JSON.stringify(characters.slice(0, max).join('') + (characters.length > max ? '…' : ''))
}

function outcomeText({ decision, bundle, timeMs, outage }: DescribedEntry): string {
  const why = timeMs === undefined ? 'not proven (block pruned)' : 'not final'
  const unproven = outage === undefined ? why : 'not proven'
  const outcome = decision.decision === 'permit' ? 'allowed' : 'refused'
  return `${outcome}, ${bundle === undefined ? unproven : 'proven'}`
}

function ownWords({ details, detailsState }: DescribedEntry, max: number): string {
  if (detailsState !== 'open') return bad(DETAILS_PROBLEMS[detailsState])
  const { who, device, reason } = details!
  const given = Object.entries({ name: who, device, reason }).filter(([, text]) => text !== '')
  const words = given.map(([label, text]) => `${label} ${quoted(text, max)}`)
  return `in their own words: ${words.length === 0 ? 'nothing' : words.join(', ')}`
}

/** One entry of the list, in three lines. */
export function entryText(entry: DescribedEntry): string {
  const { timeMs, height, sentence, decision, requester } = entry
  const account = `account ${short(decision.requester)} at ${requester?.memberName ?? 'unknown'}`
  return [
    `${timeMs === undefined ? `block ${height}` : timeText(timeMs)}  ${sentence}`,
    `  ${dim(printable(`request ${short(decision.request)}, ${account}: ${outcomeText(entry)}`))}`,
    `  ${ownWords(entry, QUOTED_MAX)}`,
  ].join('\n')
}

/** A visit as one entry. It is called proven only if all its decisions are. */
export function visitText(visit: Visit, viewer: Uint8Array): string {
  const { decisions, decision, requester } = visit
  const newest = decisions[0]!
  const oldest = decisions.at(-1)!
  if (newest === oldest) return entryText(newest)
  const ids = decisions.slice(0, IDS_MAX).map((each) => short(each.decision.request))
  const rest = decisions.length - ids.length
  const requests = `requests ${ids.join(', ')}${rest > 0 ? ` and ${rest} more (see --each)` : ''}`
  const account = `account ${short(decision.requester)} at ${requester?.memberName ?? 'unknown'}`
  const outcome = outcomeText(decisions.find(({ bundle }) => bundle === undefined) ?? newest)
  const since = `${decisions.length} requests since ${timeText(oldest.timeMs!)}`
  return [
    `${timeText(newest.timeMs!)}  ${auditSentence(visit, viewer)}`,
    `  ${dim(printable(`${since}, ${account}: ${outcome}`))}`,
    `  ${ownWords(newest, QUOTED_MAX)}`,
    `  ${dim(requests)}`,
  ].join('\n')
}

function nameText({ requester }: DescribedEntry): string {
  if (requester === null) return 'unknown'
  const { kind, name, title, left, directory } = requester
  if (kind === 'patient' || kind === 'institution')
    return `none, because it is ${kind === 'patient' ? "a patient's" : "the institution's"} account`
  if (name === null) return `unknown: ${NAME_PROBLEMS[directory]}${nameRemarks(requester)}`
  return `${name}${nameRemarks(requester)}${title === null ? '' : `, ${title}`}${left ? ' (has left)' : ''}`
}

function recordRow(each: AuditRecord): string[] {
  const kind = each.type === null ? '-' : typeNoun(each.type)[0]
  return [
    toHex(each.record),
    String(each.version),
    each.internal ? 'internal note' : kind,
    each.class,
    each.confidentiality,
    dayText(each.storedAt),
    each.reason === null ? each.state : `${each.state} (${each.reason})`,
  ]
}

/** One entry in full, with every record that it opened. */
export function openedEntryText(entry: DescribedEntry): string {
  const { decision, requester, records, count, timeMs, height, opened, outage } = entry
  const record = toHex(decision.record)
  const facts = table([
    ['request', toHex(decision.request)],
    ['time', `${timeMs === undefined ? 'unknown' : timeText(timeMs)}, block ${height}`],
    ...(outage === undefined
      ? []
      : [['outage', `since ${timeText(outage.sinceMs)}, reported ${timeText(outage.reportedMs)}`]]),
    ['decision', outcomeText(entry)],
    ['asked for', record === toHex(WHOLE_CHART) ? 'the chart' : `record ${record}`],
    ['account', `${toHex(decision.requester)} at ${requester?.memberName ?? 'unknown'}`],
    ['name', nameText(entry)],
  ])
  const heading = ['RECORD', 'VERSION', 'TYPE', 'CLASS', 'LEVEL', 'STORED', 'NOW']
  const isComplete = count === records.length
  return [
    entry.sentence,
    `${facts}\n${ownWords(entry, Infinity)}`,
    records.length > 0 && table([heading, ...records.map(recordRow)]),
    !isComplete && bad('This list is incomplete: the node did not supply every record.'),
    opened?.more === true && 'More records were permitted. Each further page is its own request.',
  ]
    .filter(Boolean)
    .join('\n\n')
}
