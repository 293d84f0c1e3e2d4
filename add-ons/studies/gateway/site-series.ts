/** A site's part in a weekly count: commit to the week's rows, then answer with noise. */
import { randomBytes } from 'node:crypto'
import { readSpent } from '../../../client/actions/ask-aggregate.ts'
import { definitionForm } from '../../../contracts/anonymization/definition-forms.ts'
import { contributions } from '../../../contracts/anonymization/tables.ts'
import * as aggregates from '../../../datasets/federated/aggregates.ts'
import { CASE_COLUMN, definitionOf, millionths } from '../datasets/definition.ts'
import { studyError } from '../datasets/errors.ts'
import { queryOf, weekOf } from '../datasets/series.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import { queryHash } from '../../../primitives/calls/aggregate-query.ts'
import { REQUEST_TOLERANCE_MS } from '../../../primitives/request.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import type { Table } from '../../../gateway/database/storage.ts'
import { buildCohort } from './cohort.ts'
import { pack, unpack } from './files.ts'
import { demandApprovedTerms, readLedger, sendOnce } from './studies-contract.ts'
import type { ParamsOf } from './steps.ts'
import { studyFiles, studyOf, studyRows, type Offered } from './stores.ts'

const ROWS_KEPT_MS = 30 * DAY_MS
const rowsKey = ({ id }: Offered, week: number): string => `${id} ${week}`

/** The noisy counts of each answer. Drawing the noise again would let it be averaged away. */
class NoiseStore {
  readonly files: Promise<Table>

  constructor(context: GatewayContext) {
    this.files = context.storage.open('studies-noise', context.secret('studies noise'))
  }
}

export async function contribute(
  context: GatewayContext,
  offered: Offered,
  { week }: ParamsOf<'contribute'>,
): Promise<object> {
  const { client, member } = context.institution
  const study = studyOf(offered)
  const period = study.series && weekOf(study.series, week)
  if (period === undefined || period.dueMs > Date.now() + REQUEST_TOLERANCE_MS)
    throw studyError('STUDY_TERMS_DIFFER', 'the study has no such week yet')
  await demandApprovedTerms(context, offered, week)
  const dataset = fromHex(offered.id)
  if (await readLedger(context, (reader) => reader.get(contributions, dataset, week, member)))
    return {}

  const store = await studyRows(context)
  const key = rowsKey(offered, week)
  let stored = await store.get(key)
  if (stored === undefined) {
    const readMs = Date.now()
    const { consenting, cohort } = await buildCohort(context, offered, period)
    const people = cohort.map(({ person, row }) => ({
      account: person.account,
      row: [...row, 'yes'],
    }))
    // The ledger shows the number of rows, which must not be the number of cases.
    const blank = [...study.columns.map(() => ''), 'no']
    const filler = Array.from(
      { length: Math.max(consenting, study.privacy.k) - people.length },
      () => ({
        account: new Uint8Array(32),
        row: blank,
      }),
    )
    const columns = [...study.columns.map(({ name }) => name), CASE_COLUMN]
    const salt = new Uint8Array(randomBytes(32))
    const file = { dataset, version: week, member, columns, salt, people: [...people, ...filler] }
    stored = {
      file: pack(aggregates.contributionFile, file),
      untilMs: readMs + ROWS_KEPT_MS,
      readMs,
    }
    await store.put(key, stored)
    await store.delete(rowsKey(offered, week - 1))
  }
  const file = unpack(aggregates.contributionFile, stored.file)
  await sendOnce(aggregates.commitContribution(client, file), 'CONTRIBUTED_TWICE')
  return {}
}

export async function answer(
  context: GatewayContext,
  offered: Offered,
  { week, request }: ParamsOf<'answer'>,
): Promise<object> {
  const { client, member } = context.institution
  const study = studyOf(offered)
  const spent = await readSpent(client, fromHex(request))
  const isApproved =
    toHex(spent.dataset) === offered.id &&
    spent.version === week &&
    spent.mechanism === 'laplace' &&
    spent.epsilon === (study.series && millionths(study.series.epsilon)) &&
    equalBytes(spent.query, queryHash(queryOf(study)))
  const rows = await studyRows(context)
  const stored = await rows.get(rowsKey(offered, week))
  const cases = await studyFiles(context, 'cases')
  // An erasure has deleted the rows of a week that was answered.
  if (isApproved && stored === undefined && (await cases.get(offered.id))?.week === week) return {}
  if (!isApproved || stored === undefined)
    throw studyError(
      'STUDY_TERMS_DIFFER',
      'the query is not the approved one, or its week has expired',
    )

  const file = unpack(aggregates.contributionFile, stored.file)
  const form = definitionForm(definitionOf(study))
  const store = await context.service(NoiseStore).files
  const keys = { member, sealSecret: client.signer().sealKeys!.secretKey, store }
  await aggregates.answerAggregate(client, fromHex(request), form, file, keys, { waitMs: 0 })

  const patients = file.people
    .filter(({ row }) => row.at(-1) === 'yes')
    .map(({ account }) => toHex(account))
  await cases.exclusive(offered.id, async () => {
    const before = (await cases.get(offered.id)) ?? { week: 0, times: {} }
    if (before.week >= week) return
    const times = { ...before.times }
    for (const patient of patients) times[patient] = [...(times[patient] ?? []), Date.now()]
    await cases.put(offered.id, { week, times })
  })
  // Only now may an erasure delete the rows. Before the answer, that would stop the whole series.
  await rows.swap(rowsKey(offered, week), stored, { ...stored, patients })
  return {}
}
