/** Builds the rows of a study from the stored records. It opens no chart without a proven consent. */
import { getHead } from '../../../client/actions/get-head.ts'
import { followChartLog } from '../../../client/charts/log-cache.ts'
import type { Study } from '../client/study-types.ts'
import type { ReleaseUse } from '../../../contracts/anonymization/person-consent.ts'
import { releaseRequests } from '../../../contracts/anonymization/tables.ts'
import { remoteState, type RemoteState } from '../../../datasets/remote-state.ts'
import { groupsOf } from '../../../datasets/federated/merged-people.ts'
import { findWillingAccounts } from '../../../datasets/federated/selection.ts'
import { studyError } from '../datasets/errors.ts'
import { factsOf, isRead } from '../datasets/facts.ts'
import type { StoredResource } from '../datasets/facts.ts'
import type { Engine, Outcome } from '../datasets/outcome.ts'
import { loadEngine } from '../datasets/row.ts'
import { sensitiveCodingFilter, type CodingFilter } from '../datasets/sensitive-codings.ts'
import { parseStudy } from '../datasets/study-file.ts'
import { flagsOfOutcome } from '../datasets/tallies.ts'
import { parseVariant } from '../datasets/variant.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { flagsOf, type ChartEntry } from '../../../primitives/calls/charts/chart-log.ts'
import { isWithinConfidentiality } from '../../../primitives/calls/labels.ts'
import { decodeFlags } from '../../../primitives/calls/charts/pack-labels.ts'
import type { VariantLookup } from '../../../custodian/server/add-on.ts'
import { readEntries } from '../../../institution/charts/read-entries.ts'
import { resourceIn } from '../../../custodian/search/item-terms.ts'
import { currentEntries } from '../../../custodian/search/read-items.ts'
import type { RowsAnswer, RowsRequest } from '../../../custodian-api/messages/studies.ts'
import { readStayCopies, type StayParts } from './closed-stays.ts'

interface Parts extends Omit<StayParts, 'signal'> {
  readonly member: number
  readonly carriesVariants: VariantLookup
}

const TIMEOUT_MS = { chart: 120_000, perEntry: 5 } as const
/** A chart takes several round trips to the node. */
const CHARTS_AT_ONCE = 4

/** Nobody has checked that a study meets any condition on a genome, so it meets none. */
const GENOME_USE = {
  purpose: 'HMB',
  disease: '',
  client: '',
  commercial: true,
  meets: [],
  regions: [],
} as const

/** Undefined if the study asks about variants, and may not or cannot read this patient's genome. */
async function variantsOf(
  { carriesVariants }: Parts,
  account: Uint8Array,
  group: string[],
  { columns }: Study,
) {
  const variants = columns.flatMap((column) => (column.kind === 'variant' ? [column.variant] : []))
  if (variants.length === 0) return []
  const queries = variants.map((each) => ({ ...parseVariant(each)!, end: null, type: null }))
  const answers = await carriesVariants(account, group, queries, GENOME_USE)
  return answers && variants.filter((_, at) => answers[at])
}

interface Prepared {
  readonly text: string
  readonly study: Study
  readonly evaluate: Engine
  readonly filter: CodingFilter
}

/** A study is asked for again with every hundred accounts, and its code sets take long to read. */
let last: Prepared | undefined

async function prepared(text: string): Promise<Prepared> {
  if (last?.text === text) return last
  const study = parseStudy(text)
  const filter = sensitiveCodingFilter(study)
  return (last = { text, study, filter, evaluate: await loadEngine(study) })
}

export async function studyRows(parts: Parts, asked: RowsRequest): Promise<RowsAnswer> {
  const { study, evaluate, filter } = await prepared(asked.study)
  const state = remoteState(parts.client, 'final')
  const use = await useOf(parts, state, study, asked.request)
  const people = asked.accounts.map((account) => ({ account, row: [] }))
  const willing = await findWillingAccounts(state, people, use)
  const groups = await groupsOf(
    state,
    willing.map(({ person }) => person.account),
  )
  const period = { since: asked.since ?? undefined, until: asked.until }
  const found: (Outcome | undefined)[] = []
  let unreadable = 0
  await forEachBounded([...willing.entries()], CHARTS_AT_ONCE, async ([at, { person }]) => {
    const carried = await variantsOf(parts, person.account, groups[at]!, study)
    if (carried === undefined) return
    const records = await readChart(parts, person.account, study)
    if (records === undefined) unreadable++
    // An account without records, such as an erased one, is no patient to report on.
    if (records) found[at] = evaluate(factsOf(records.map(filter), asked.until), period, carried)
  })
  const answer: RowsAnswer = { consenting: willing.length, unreadable, cohort: [], outcomes: [] }
  for (const [at, outcome] of found.entries()) {
    if (outcome === undefined) continue
    const { row, removedBy = null, matched } = outcome
    if (row !== undefined) answer.cohort.push({ person: willing[at]!.person, row })
    const flags = flagsOfOutcome(outcome)
    answer.outcomes.push({ patient: groups[at]![0]!, removedBy, matched, flags })
  }
  return answer
}

async function useOf(
  { client, member }: Parts,
  state: RemoteState,
  { purpose, privacy }: Study,
  request: Uint8Array | null,
): Promise<ReleaseUse> {
  const asked = request && (await state.soon((reader) => reader.get(releaseRequests, request)))
  if (asked === undefined || (asked !== null && asked.purpose !== purpose))
    throw studyError('STUDY_TERMS_DIFFER', 'the ledger has no such request for this purpose')
  const { committed } = await getHead(client)
  return {
    contributor: member,
    purpose,
    level: privacy.confidentiality,
    readAtHeight: BigInt(committed.height),
    timeMs: BigInt(committed.timeMs),
    ...(asked === null
      ? { requester: new Uint8Array(32), requesterMember: member, isForAnyone: true }
      : { requester: asked.requester, requesterMember: asked.member, isPlanned: true }),
  }
}

/**
 * The current records up to the study's level. Null if there is no such record, and
 * undefined if one cannot be read.
 */
async function readChart(
  parts: Parts,
  account: Uint8Array,
  { privacy }: Study,
): Promise<StoredResource[] | null | undefined> {
  const { chart } = await followChartLog(parts.client, account)
  const current = currentEntries(chart).filter(
    (entry) => !['device', 'genomic'].includes(decodeFlags(flagsOf(entry)).class),
  )
  const isOpen = (entry: ChartEntry): boolean =>
    isWithinConfidentiality(decodeFlags(flagsOf(entry)).confidentiality, privacy.confidentiality)
  const entries = current.filter(isOpen)
  const signal = AbortSignal.timeout(TIMEOUT_MS.chart + TIMEOUT_MS.perEntry * entries.length)
  const resources: StoredResource[] = []
  let read = 0
  for await (const { descriptor, bytes } of readEntries({ ...parts, signal }, entries)) {
    read++
    const { resourceType = '', codes, date, fullUrl } = descriptor
    const json = isRead(resourceType) ? resourceIn(bytes, resourceType) : undefined
    if (json === undefined) continue
    // Narratives and attached reports would fill the memory, and say nothing to a study.
    const { text: _narrative, presentedForm: _report, photo: _photo, ...coded } = json
    resources.push({ json: coded, codes, date, fullUrl })
  }
  if (read !== entries.length) return undefined
  if (resources.length === 0) return null
  const closed = current.filter((entry) => !isOpen(entry))
  const copies = await readStayCopies({ ...parts, signal }, account, closed, resources)
  return copies && [...resources, ...copies]
}
