/** Builds the rows of a study from the stored records. It opens no chart without a proven consent. */
import { getHead } from '../../client/actions/get-head.ts'
import { followChartLog } from '../../client/charts/log-cache.ts'
import type { Study } from '../../client/studies/study-types.ts'
import type { ReleaseUse } from '../../contracts/anonymization/person-consent.ts'
import { releaseRequests } from '../../contracts/anonymization/tables.ts'
import { remoteState, type RemoteState } from '../../datasets/remote-state.ts'
import { groupsOf } from '../../datasets/federated/merged-people.ts'
import { findWillingAccounts } from '../../datasets/federated/selection.ts'
import { studyError } from '../../datasets/studies/errors.ts'
import { FACT_TYPES, factsOf, type Fact, type PatientFacts } from '../../datasets/studies/facts.ts'
import { rowOf } from '../../datasets/studies/row.ts'
import { parseStudy } from '../../datasets/studies/study-file.ts'
import { parseVariant } from '../../datasets/studies/variant.ts'
import { flagsOf } from '../../primitives/calls/chart-log.ts'
import { isWithinConfidentiality } from '../../primitives/calls/labels.ts'
import { decodeFlags } from '../../primitives/calls/pack-labels.ts'
import type { Genomes } from '../genomics/genomes.ts'
import { readEntries, type ReadParts } from '../read-entries.ts'
import { resourceIn } from '../search/item-terms.ts'
import { currentEntries } from '../search/read-items.ts'
import type { RowsAnswer, RowsRequest } from './messages.ts'

interface Parts extends Omit<ReadParts, 'signal'> {
  readonly member: number
  readonly genomes: Pick<Genomes, 'carries'>
}

const TIMEOUT_MS = { chart: 120_000, perEntry: 5 } as const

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
  { genomes }: Parts,
  account: Uint8Array,
  group: string[],
  { columns }: Study,
) {
  const variants = columns.flatMap((column) => (column.kind === 'variant' ? [column.variant] : []))
  if (variants.length === 0) return []
  const queries = variants.map((each) => ({ ...parseVariant(each)!, end: null, type: null }))
  const answers = await genomes.carries(account, group, queries, GENOME_USE)
  return answers && variants.filter((_, at) => answers[at])
}

export async function studyRows(parts: Parts, asked: RowsRequest): Promise<RowsAnswer> {
  const study = parseStudy(asked.study)
  const state = remoteState(parts.client, 'final')
  const use = await useOf(parts, state, study, asked.request)
  const people = asked.accounts.map((account) => ({ account, row: [] }))
  const willing = await findWillingAccounts(state, people, use)
  const period = { since: asked.since ?? undefined, until: asked.until }
  const answer = { consenting: willing.length, unreadable: 0, cohort: [] as RowsAnswer['cohort'] }
  for (const { person } of willing) {
    const [group] = await groupsOf(state, [person.account])
    const carried = await variantsOf(parts, person.account, group!, study)
    if (carried === undefined) continue
    const facts = await readChart(parts, person.account, study)
    if (facts === undefined) answer.unreadable++
    // An account without records, such as an erased one, is no patient to report on.
    const row = facts ? rowOf(study, facts, period, carried) : undefined
    if (row !== undefined) answer.cohort.push({ person, row })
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
 * The facts of the current records up to the study's level. Null if there is no such record, and
 * undefined if one cannot be read.
 */
async function readChart(
  { client, packs }: Parts,
  account: Uint8Array,
  { privacy }: Study,
): Promise<PatientFacts | null | undefined> {
  const { chart } = await followChartLog(client, account)
  const entries = currentEntries(chart).filter((entry) => {
    const flags = decodeFlags(flagsOf(entry))
    const isPermitted = isWithinConfidentiality(flags.confidentiality, privacy.confidentiality)
    return isPermitted && flags.class !== 'device' && flags.class !== 'genomic'
  })
  const signal = AbortSignal.timeout(TIMEOUT_MS.chart + TIMEOUT_MS.perEntry * entries.length)
  let all: { patient: PatientFacts['patient']; facts: Fact[] } | null = null
  let read = 0
  for await (const { descriptor, bytes } of readEntries({ client, packs, signal }, entries)) {
    read++
    const { resourceType = '', codes, date } = descriptor
    const isUsed = resourceType === 'Patient' || FACT_TYPES.has(resourceType)
    const json = isUsed ? resourceIn(bytes, resourceType) : undefined
    if (json === undefined) continue
    // One at a time, so that the resources of a large chart do not stay in memory.
    const { patient, facts } = factsOf([{ json, codes, date }])
    all ??= { patient: {}, facts: [] }
    Object.assign(all.patient, patient)
    for (const fact of facts) all.facts.push(fact)
  }
  return read === entries.length ? all : undefined
}
