import { randomBytes } from 'node:crypto'
import { sendAndWait } from '../../../client/actions/index.ts'
import { definitionForm } from '../../../contracts/anonymization/definition-forms.ts'
import { checkDefinition, codedDefinition, distinctValues, isComparable } from '../../../contracts/anonymization/kernel/index.ts'
import type { AttributeDefinition, DatasetDefinition, Table } from '../../../contracts/anonymization/kernel/index.ts'
import { levelMember } from '../../../contracts/anonymization/level.ts'
import type { DatasetLevel } from '../../../contracts/anonymization/level.ts'
import { definitionSchema } from '../../../contracts/anonymization/release-format.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { anonymizationEvents, Mode } from '../../../primitives/calls/anonymization.ts'
import type { Purpose } from '../../../primitives/calls/purposes.ts'
import type { Infer } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { readDefinitionFile } from '../../../datasets/anonymize/definition-file.ts'
import { prepareRelease } from '../../../datasets/anonymize/make-release.ts'
import { refuseTaken } from '../../../datasets/anonymize/new-file.ts'
import { specFrom } from '../../../datasets/anonymize/options.ts'
import { openDesk, openPerson } from '../../support/command-options.ts'
import type { PersonOptions } from '../../support/command-options.ts'
import { EXIT, print, printJson, say } from '../../support/output.ts'
import { formatReading } from '../../support/options/table-options.ts'
import type { ReadOptions as TableOptions } from '../../../interop/table/options.ts'
import { printWarnings } from '../../support/summary-text.ts'
import { definitionWarnings } from '../../../datasets/federated/early-warnings.ts'
import { writeForm } from '../../../datasets/federated/files.ts'
import { demandWithinLevel } from '../../../datasets/federated/table-level.ts'
import { labellerOf } from '../../support/options/import-options.ts'
import { termsOf } from '../../../datasets/federated/steps.ts'

export interface DeskOptions { readonly config: string; readonly rpc: readonly string[]; readonly json?: boolean }
export interface DefineOptions extends DeskOptions, TableOptions {
  readonly table: string; readonly definition: string; readonly hierarchies?: string; readonly purpose: readonly Purpose[]; readonly recipient: readonly number[]; readonly invite: readonly number[]; readonly contributors: number; readonly budget: number
  readonly confidentiality: DatasetLevel; readonly labelList?: readonly string[]
  readonly mode: Mode; readonly openings: number; readonly siteFloor?: number; readonly coded: readonly string[]; readonly datasetId?: Uint8Array; readonly datasetVersion: number; readonly out: string
}
export interface RequestOptions extends PersonOptions { readonly datasetId: Uint8Array; readonly datasetVersion: number; readonly purpose: Purpose }

const invalid = (member: string, rule: string): SteleError => new SteleError({ code: 'DEFINITION_INVALID', message: 'the definition does not fit the mode', details: { member, rule } })

const ascending = (members: readonly number[]): number[] => [...new Set(members)].sort((a, b) => a - b)

/** `stele dataset define`. */
export async function define(options: DefineOptions): Promise<void> {
  await refuseTaken(options.out)
  // The table only gives the values. Each contribution is checked for one row a person when it is made.
  const spec = { ...specFrom(await readDefinitionFile(options.definition), options), rowsArePeople: true }
  const { loaded, plan, warnings: planned } = await prepareRelease({ input: options.table, spec, labelGaps: true, base: options.definition, onProgress: () => undefined, ...(options.hierarchies !== undefined && { hierarchies: options.hierarchies }) })
  if (options.json !== true) say(formatReading(loaded.reading))
  const definition = { ...fitMode(plan.definition, loaded.table, options), ...levelMember(options.confidentiality) }
  demandWithinLevel(definition, (column) => distinctValues(loaded.table, column), await labellerOf({ labelList: options.labelList }))
  const { contributors: contributorsMin, budget, mode, openings, siteFloor } = options
  const terms = termsOf(definition, { contributorsMin, budget, mode, openings, siteFloor, purposes: [...options.purpose], recipients: ascending(options.recipient), invited: ascending(options.invite) })
  const id = options.datasetId ?? new Uint8Array(randomBytes(32))
  await writeForm(options.out, definitionSchema, definitionForm(definition))
  const desk = await openDesk(options)
  const { height } = await sendAndWait(desk.client, { contract: 'anonymization', call: 'define', args: { dataset: id, version: options.datasetVersion, terms } }).finally(() => desk.close())
  const warnings = [...definitionWarnings(definition), ...planned.filter(({ code }) => code === 'bands-not-used' || code === 'hierarchy-not-found')]
  if (options.json !== true) printWarnings(warnings)
  if (options.json === true) printJson({ dataset: toHex(id), version: options.datasetVersion, definition: toHex(terms.definition), confidentiality: options.confidentiality, height, warnings, reading: loaded.reading })
  else print(`data set ${toHex(id)} version ${options.datasetVersion}, mode ${mode}, k = ${terms.k}, confidentiality ${options.confidentiality}; send ${options.out} to the contributors${budget > 0 ? '' : '\nno privacy budget: aggregate queries are refused, and so is a later release that singles people out when combined with an earlier one; --budget 1000000 allows one epsilon'}${contributorsMin > 1 ? `\nk counts rows, and a patient of several contributors has a row at each: with ${contributorsMin} contributors, it takes k = ${terms.k * contributorsMin} to guarantee ${terms.k} people in every class${mode === 'joint' ? '' : `; with that k, add --site-floor ${terms.siteFloor}, or each institution must select k people`}` : ''}`)
}

/** What a mode adds to a definition: levels of coded columns; for joint releases the list of values of published columns, so that they can be counted. */
function fitMode(definition: DatasetDefinition, table: Table, { mode, coded, siteFloor }: DefineOptions): DatasetDefinition {
  if ((mode === 'joint') !== (definition.algorithm.name === 'joint')) throw invalid('algorithm', 'mode joint needs the algorithm joint, and other modes cannot use it')
  if (mode === 'joint' && siteFloor !== undefined) throw invalid('--site-floor', 'in mode joint, set algorithm.siteFloor in the definition')
  if (!isComparable(definition)) throw invalid('algorithm', 'classes of relaxed Mondrian overlap, so later releases could not be compared with this one; take the algorithm local, or mode strict or hierarchy')
  if ((mode === 'coded') !== coded.length > 0) throw invalid('--coded', 'mode coded needs at least one --coded, and other modes take none')
  const levels = new Map(coded.map((text) => {
    const match = /^(.+)=(\d{1,2})$/.exec(text)
    if (match === null || !definition.attributes.some(({ name }) => name === match[1])) throw invalid('--coded', 'column=level, where the column is in the definition')
    return [match[1]!, Number(match[2])]
  }))
  const fitted = { ...definition, attributes: definition.attributes.map((attribute) => fitAttribute(attribute, table, mode, levels.get(attribute.name))) }
  // What contradicts itself would stand on the ledger, and every `select` refuse it. Of this table only the values count: persons may be there twice, and cells be missing.
  checkDefinition(table, codedDefinition(fitted))
  return fitted
}

function fitAttribute(attribute: AttributeDefinition, table: Table, mode: Mode, coded: number | undefined): AttributeDefinition {
  const { role, order, hierarchy, name } = attribute
  const isPublished = role === 'sensitive' || role === 'insensitive'
  if (coded !== undefined) return { ...attribute, coded, ranges: undefined }
  return mode === 'joint' && isPublished && order === undefined && hierarchy === undefined ? { ...attribute, order: [...distinctValues(table, name)].sort() } : attribute
}

/** `stele dataset request`. */
export async function request(options: RequestOptions): Promise<void> {
  const { client } = await openPerson(options)
  const { id, events } = await sendAndWait(client, { contract: 'anonymization', call: 'request', args: { dataset: options.datasetId, version: options.datasetVersion, purpose: options.purpose, detailsHash: new Uint8Array(randomBytes(32)) } }).finally(() => client.transport.close())
  const event = events.find(({ name }) => name === 'requested')
  if (event === undefined) throw new SteleError({ code: 'DATASET_NOT_FOUND', message: 'the receipt contains no decision', details: { request: toHex(id) } })
  const { decision, until } = event.data as Infer<typeof anonymizationEvents.requested>
  if (options.json === true) printJson({ request: toHex(id), decision, until })
  else print(decision === 'permit' ? `permitted until ${new Date(Number(until)).toISOString()}: request ${toHex(id)}` : 'denied: the data set does not allow this purpose or your institution, or your role is not certified')
  if (decision === 'deny') process.exitCode = EXIT.failure
}
