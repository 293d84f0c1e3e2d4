import { askAggregate, readAggregate } from '../../../client/actions/ask-aggregate.ts'
import type { Client } from '../../../client/create-client.ts'
import { planAggregate } from '../../../contracts/anonymization/aggregate-plan.ts'
import { definitionOfForm } from '../../../contracts/anonymization/definition-forms.ts'
import { planLinked } from '../../../contracts/anonymization/linked-query.ts'
import { definitionSchema } from '../../../contracts/anonymization/release-format.ts'
import { rationalToText } from '../../../contracts/anonymization/kernel/index.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { AggregateAnswer, AggregateQuery } from '../../../primitives/calls/aggregate-query.ts'
import { PPM } from '../../../primitives/calls/anonymization.ts'
import type { Purpose } from '../../../primitives/calls/purposes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { refuseTaken } from '../../../datasets/anonymize/new-file.ts'
import { openDesk, openPerson, operatorPassphrase } from '../../support/command-options.ts'
import type { PersonOptions } from '../../support/command-options.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { masterKeyOf } from '../../../custodian/stores/master-key.ts'
import { openInstitution } from '../../../institution/core/institution.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { print, printJson, say } from '../../support/output.ts'
import { answerAggregate, contribute, contributionFile, limitBudget, openShareStore, totalAggregate } from '../../../datasets/federated/aggregates.ts'
import type { DeskOptions } from './dataset-define.ts'
import { readForm, writeForm } from '../../../datasets/federated/files.ts'
import { formatReading } from '../../support/options/table-options.ts'
import type { ReadOptions as TableOptions } from '../../../interop/table/options.ts'
import { readPeople } from '../../../datasets/federated/people.ts'
import { refuseRepeatedPersons } from '../../../datasets/federated/row-spellings.ts'
import { cellsOfRows, demandWithinLevel } from '../../../datasets/federated/table-level.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { labellerOf } from '../../support/options/import-options.ts'
import { remoteState } from '../../../datasets/remote-state.ts'

interface About { readonly datasetId: Uint8Array; readonly datasetVersion: number }
export interface ContributeOptions extends DeskOptions, TableOptions, About { readonly dataset: string; readonly table: string; readonly account: string; readonly epsilonMax: number; readonly labelList?: readonly string[]; readonly out: string }
export interface AskOptions extends PersonOptions, About {
  readonly dataset?: string
  readonly purpose: Purpose; readonly by: readonly ValuesText[]; readonly days: readonly DaysText[]; readonly where: readonly ValuesText[]
  readonly sum?: NonNullable<AggregateQuery['measure']>; readonly sharedBy?: string; readonly linkedBy?: string; readonly mechanism: 'laplace' | 'gaussian'; readonly epsilon: number
}
type ValuesText = AggregateQuery['where'][number]
type DaysText = Extract<AggregateQuery['by'][number], { kind: 'days' }>['value']
export interface AnswerOptions extends DeskOptions { readonly dataset: string; readonly contribution: string; readonly waitS: number }
export interface TotalOptions extends DeskOptions { readonly dataset: string }
export interface ReadOptions extends PersonOptions { readonly wait: number }

const readDefinition = (path: string) => readForm(path, definitionSchema, 'the definition of a data set')

/** `stele dataset contribute`. */
export async function contributeCommand({ datasetId: dataset, datasetVersion: version, ...options }: ContributeOptions): Promise<void> {
  await refuseTaken(options.out)
  const form = await readDefinition(options.dataset)
  const columns = form.attributes.filter(({ role, person }) => role !== 'identifier' || person === 1).map(({ name }) => name)
  const { people, reading } = await readPeople(options.table, columns, options.account, definitionOfForm(form), options)
  if (options.json !== true) say(formatReading(reading))
  refuseRepeatedPersons(definitionOfForm(form), columns, people)
  demandWithinLevel(definitionOfForm(form), cellsOfRows(columns, people), await labellerOf(options))
  const desk = await openDesk(options)
  const { people: kept } = await contribute(desk.client, { dataset, version, member: desk.member, columns }, form, people, async (file, terms) => {
    say(`accounts of members ${terms.recipients.join(', ')} may submit queries for ${terms.purposes.join(', ')}; each of these members may spend ε = ${terms.budget / PPM} per purpose`)
    await remoteState(desk.client).read((reader) => limitBudget(reader, file, options.epsilonMax))
    await writeForm(options.out, contributionFile, file)
  }).finally(() => desk.close())
  if (options.json === true) printJson({ persons: kept.length, reading })
  else print(`${kept.length} of ${people.length} people are available for aggregate queries on this data set; keep ${options.out} private`)
}

/** `stele dataset ask`. */
export async function askCommand({ datasetId: dataset, datasetVersion: version, purpose, mechanism, epsilon, ...options }: AskOptions): Promise<void> {
  const query: AggregateQuery = {
    by: [...options.by.map((value) => ({ kind: 'values' as const, value })), ...options.days.map((value) => ({ kind: 'days' as const, value }))],
    where: [...options.where], measure: options.sum ?? null, sharedBy: options.sharedBy ?? null, linkedBy: options.linkedBy ?? null,
  }
  // The ledger knows no columns: it takes the budget for a question that nobody can answer, too.
  if (options.dataset !== undefined) (query.linkedBy === null ? planAggregate : planLinked)(query, definitionOfForm(await readDefinition(options.dataset)))
  const { client } = await openPerson(options)
  const { request, spent } = await payWithin(client, { dataset, version, purpose, mechanism, epsilon, query }).finally(() => client.transport.close())
  if (options.json === true) printJson({ question: toHex(request), charged: spent.charged, left: spent.left, sites: spent.sites })
  else print(`query ${toHex(request)}: ε = ${spent.charged / PPM} spent, ${spent.left / PPM} left; next, members ${spent.sites.join(', ')} answer it and member ${spent.owner} totals the answers`)
}

/** Says what to do where the budget does not pay; many a data set was defined without one. Throws `DATASET_BUDGET_LESS`, and as `askAggregate`. */
async function payWithin(client: Client, input: Parameters<typeof askAggregate>[1]): ReturnType<typeof askAggregate> {
  try {
    return await askAggregate(client, input)
  } catch (cause) {
    const result = cause instanceof SteleError && cause.code === 'CLIENT_TX_FAILED' ? cause.details['result'] : undefined
    if (result !== 'BUDGET_EXHAUSTED') throw cause
    throw new SteleError({ code: 'DATASET_BUDGET_LESS', message: 'the remaining budget for this purpose is too small for the query; nothing was spent', details: { dataset: toHex(input.dataset), version: input.version, purpose: input.purpose, epsilon: input.epsilon / PPM, result }, cause })
  }
}

/** `stele dataset answer`. */
export async function answerCommand(id: Uint8Array, options: AnswerOptions): Promise<void> {
  const form = await readDefinition(options.dataset)
  const file = await readForm(options.contribution, contributionFile, 'a contribution file')
  // The table may have been contributed with a version of Stele that does not check levels.
  demandWithinLevel(definitionOfForm(form), cellsOfRows(file.columns, file.people), createLabeller())
  const config = loadCustodianConfig(options.config)
  const passphrase = await operatorPassphrase(config)
  const { store, close } = await openShareStore(config.dataDir, await masterKeyOf(config, passphrase))
  const desk = await openInstitution(config, passphrase, options.rpc)
  try {
    const { isNew } = await answerAggregate(desk.client, id, form, file, { member: desk.member, sealSecret: sealKeysOf(desk).secretKey, store }, { waitMs: options.waitS * 1_000, onStage: say })
    if (options.json === true) printJson({ answered: isNew })
    else print(isNew ? 'answered: noisy counts, encrypted for the owner' : 'this query was already answered')
  } finally {
    await desk.close()
    await close()
  }
}

/** `stele dataset total`. */
export async function totalCommand(id: Uint8Array, options: TotalOptions): Promise<void> {
  const form = await readDefinition(options.dataset)
  const desk = await openDesk(options)
  try {
    const { secretKey, publicKey } = sealKeysOf(desk)
    const { counts } = await totalAggregate(desk.client, id, form, secretKey, publicKey)
    const small = counts.filter((count) => count === null).length
    if (options.json === true) printJson({ cells: counts.length, small })
    else print(`answered with ${counts.length - small} cells; ${small} below the small-cell limit are suppressed`)
  } finally {
    await desk.close()
  }
}

/** `stele dataset read`. */
export async function readCommand(id: Uint8Array, options: ReadOptions): Promise<void> {
  const { client } = await openPerson(options)
  const answer = await readAggregate(client, id, { waitMs: options.wait * 1_000 }).finally(() => client.transport.close())
  const shown = (cells: AggregateAnswer['counts'], unit: number): (string | null)[] => cells.map((cell) => (cell === null ? null : rationalToText({ num: cell, den: BigInt(unit) }, unit === 1 ? 0 : 2)))
  const [counts, sums] = [shown(answer.counts, answer.unit), answer.sums === null ? null : shown(answer.sums, 1)]
  if (options.json === true) printJson({ sites: answer.sites, counts, sums })
  else for (const [cell, count] of counts.entries()) print(count === null ? `${cell + 1}. suppressed: too few people` : `${cell + 1}. ${count}${sums === null ? '' : `, sum ${sums[cell]}`}`)
}

function sealKeysOf({ client }: Institution) {
  const { sealKeys } = client.signer()
  if (sealKeys === undefined) throw new SteleError({ code: 'CLIENT_NO_ACCOUNT', message: 'the institution\'s operator account has no decryption key' })
  return sealKeys
}
