/** The labels of a patient's records as the ledger has them, and what consents make of them. */
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { flagsOf, recordIdOf } from '../../primitives/calls/charts/chart-log.ts'
import { directiveMatcher } from '../../primitives/calls/directives/directive-matcher.ts'
import type { RuleUse } from '../../primitives/calls/directives/directive-matcher.ts'
import type { Labelled } from '../../primitives/calls/directives/condition-bits.ts'
import type { DirectiveTerms } from '../../primitives/calls/directives/directives.ts'
import type { CoarseClass } from '../../primitives/calls/labels.ts'
import { encodeFlags, isInternal } from '../../primitives/calls/charts/pack-labels.ts'
import { linkedFold, type Linked } from '../../primitives/calls/charts/record-links.ts'
import { getChartLog, type ChartLog } from '../actions/get-chart-log.ts'
import type { Client } from '../create-client.ts'
import { collectPages } from '../pages.ts'
import type { PatientAccount } from './stored.ts'

export interface RecordLabels extends Labelled {
  readonly version: number
  /** Absent in format 1, which has no links. */
  readonly linked?: Linked
}

/** Of each live record's newest version, by record id in hex. It makes no access request. */
export async function recordLabels(
  client: Client,
  { patient, account }: PatientAccount,
  log?: ChartLog,
): Promise<Map<string, RecordLabels>> {
  const { chart, head, originals } = log ?? (await getChartLog(client, patient, { account }))
  const found = new Map<string, RecordLabels>()
  if (head.erased || chart.isClosed) return found
  const list = (page: object) =>
    client.callSigned('record_list', { subject: toHex(patient), ...page }, { account })
  for (const { record, version, sections, state } of originals > 0
    ? await collectPages(list)
    : []) {
    if (state !== undefined) continue
    const body = sections.at(-1)!
    const tags = body.tags.map(fromHex)
    const own = { ...body, class: body.class as CoarseClass, summary: false, internal: false }
    const lists = { tags, keys: [], flags: [encodeFlags(own)], indexes: [[...tags.keys()]] }
    found.set(record, { labels: { kinds: ['type'], ...lists }, at: 0, version })
  }
  const fold = linkedFold(chart)
  for (const entry of chart.entries) {
    const { labels, at, version } = entry
    const record = toHex(recordIdOf(chart, entry))
    if (entry.state === 'live' && !isInternal(flagsOf(entry)))
      found.set(record, { labels, at, version, linked: { chart: fold, entry } })
    else found.delete(record)
  }
  return found
}

export const tagsIn = ({ labels, at }: Labelled): string[] =>
  labels.indexes[at]!.map((index) => toHex(labels.tags[index]!))

/** Runs the contracts' own matcher on `terms`. Of the `others`, only refusals count. */
export function readingUnder(
  terms: DirectiveTerms,
  others: readonly DirectiveTerms[],
  use: Pick<RuleUse, 'requester' | 'purpose' | 'timeMs'>,
): (record: Labelled) => 'open' | 'closed' | 'refused' {
  const reading = { action: 'read', localPurpose: null, declared: false, scope: 'all' } as const
  const { rulingsOn } = directiveMatcher([terms, ...others], { ...use, ...reading })
  return (record) => {
    const [own, ...rest] = rulingsOn(record)
    if (rest.some(({ effect }) => effect === 'deny')) return 'refused'
    return own!.effect === 'permit' ? 'open' : 'closed'
  }
}
