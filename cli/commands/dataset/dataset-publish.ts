import { randomBytes } from 'node:crypto'
import { sendAndWait } from '../../../client/actions/index.ts'
import { rowCoder } from '../../../contracts/anonymization/kernel/index.ts'
import type { DatasetDefinition } from '../../../contracts/anonymization/kernel/index.ts'
import { openingsSchema } from '../../../contracts/anonymization/openings.ts'
import { rowsSchema } from '../../../contracts/anonymization/originals.ts'
import { definitionSchema, releaseSchema } from '../../../contracts/anonymization/release-format.ts'
import { releaseOfForm } from '../../../contracts/anonymization/release-forms.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { writeRelease } from '../../../datasets/anonymize/make-release.ts'
import { refuseTaken } from '../../../datasets/anonymize/new-file.ts'
import { openDesk } from '../../support/command-options.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { print, printJson, say } from '../../support/output.ts'
import { printWarnings } from '../../support/summary-text.ts'
import { releaseWarnings } from '../../../datasets/anonymize/warnings.ts'
import { definitionOfForm } from '../../../contracts/anonymization/definition-forms.ts'
import { identifierWarnings } from '../../../datasets/federated/early-warnings.ts'
import { refuseRepeatedPersons, withOneSpelling } from '../../../datasets/federated/row-spellings.ts'
import { claimRelease, openToChallenger } from '../../../datasets/federated/claim.ts'
import { demandFewAside, openCompanions, selectCompanions } from '../../../datasets/federated/companions.ts'
import type { DeskOptions } from './dataset-define.ts'
import { readForm, writeBytes, writeForm } from '../../../datasets/federated/files.ts'
import { formatReading } from '../../support/options/table-options.ts'
import type { ReadOptions as TableOptions } from '../../../interop/table/options.ts'
import { readPeople } from '../../../datasets/federated/people.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { demandReleasable, findWilling, keptFile, sealPersons, selectionFile } from '../../../datasets/federated/selection.ts'
import type { PersonRow } from '../../../datasets/federated/selection.ts'
import { cellsOfRows, demandWithinLevel } from '../../../datasets/federated/table-level.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { labellerOf } from '../../support/options/import-options.ts'
import { openRequest, useNow } from '../../../datasets/federated/steps.ts'

export interface SelectOptions extends DeskOptions, TableOptions { readonly request: Uint8Array; readonly dataset: string; readonly table: string; readonly account: string; readonly asideMax: number; readonly labelList?: readonly string[]; readonly out: string; readonly rowsOut: string; readonly keptOut: string }
export interface ReleaseOptions extends DeskOptions { readonly dataset: string; readonly selection: readonly string[]; readonly rows?: readonly string[]; readonly joint?: string; readonly out: string; readonly document: string }
export interface OpenOptions extends DeskOptions { readonly rows: readonly string[]; readonly member: number; readonly out: string }

/** `stele dataset select`. Rows are coded before anything is written, where the data set says so. */
export async function select(options: SelectOptions): Promise<void> {
  await refuseTaken(options.out, options.rowsOut, options.keptOut)
  const form = await readForm(options.dataset, definitionSchema, 'the definition of a data set')
  const columns = form.attributes.map(({ name }) => name)
  const { people, reading } = await readPeople(options.table, columns, options.account, definitionOfForm(form), options)
  if (options.json !== true) say(formatReading(reading))
  demandWithinLevel(definitionOfForm(form), cellsOfRows(columns, people), await labellerOf(options))
  const desk = await openDesk(options)
  let memory: Awaited<ReturnType<typeof openCompanions>> | undefined
  try {
    const state = remoteState(desk.client)
    const permitted = await openRequest(state, options.request, form)
    const { terms, stored } = permitted
    const code = rowCoder(stored, columns)
    const nameless = withoutNames(stored, people)
    const coded = withOneSpelling(stored, people).map(({ account, row }, i) => ({ account, row: nameless(code(row, i + 1)) }))
    const willing = await findWilling(state, coded, await useNow(desk.client, permitted, desk.member))
    // In mode joint no rows leave that could be subtracted.
    if (terms.mode !== 'joint') memory = await openCompanions(loadCustodianConfig(options.config).dataDir)
    const together = memory && selectCompanions(willing.map(({ person }) => person.account), memory.before, terms.siteFloor)
    const { persons, rows, kept, selection, original } = sealPersons(willing.filter(({ person }) => together?.selected.has(toHex(person.account)) ?? true))
    const { request } = options
    const own = { request, member: desk.member, columns, persons: kept }
    demandReleasable(own, people, permitted)
    demandFewAside(persons.length, willing.length, options.asideMax)
    // Whatever is written next may be handed out, even if the ledger then refuses it.
    if (together !== undefined) await memory?.save(together.companions)
    await writeForm(options.keptOut, keptFile, own)
    await writeForm(options.rowsOut, rowsSchema, { request, member: desk.member, columns, rows })
    await writeForm(options.out, selectionFile, { request, member: desk.member, persons })
    await sendAndWait(desk.client, { contract: 'anonymization', call: 'select', args: { request, persons: persons.length, selection, original } })
    const audience = { committee: 'the author and the members', coded: 'the author and the members', owner: 'the author only', joint: undefined }[terms.mode]
    const aside = willing.length - persons.length
    const warnings = identifierWarnings(stored, kept.map(({ row }) => row))
    if (options.json !== true) printWarnings(warnings)
    if (options.json === true) printJson({ selected: persons.length, withoutConsent: people.length - willing.length, aside, warnings, reading })
    else print(`${willing.length} of ${people.length} people have a consent that covers this release${aside === 0 ? '' : `; ${aside} of them are excluded, because comparison with earlier selections would reveal them`}\nsend ${options.out} to the author; ${audience === undefined ? `keep ${options.rowsOut} private` : `send ${options.rowsOut} to ${audience}`}\nkeep ${options.keptOut} private: it links people to rows, and later releases about these people need it`)
  } finally {
    await memory?.close()
    await desk.close()
  }
}

/** Rows as they leave: each identifier is a random word, since rows name nobody; that nobody is there twice is looked at here, for this institution alone (docs/reference/limits.md) and as far as the identifier is known. Throws `DATASET_PERSON_TWICE`. */
export function withoutNames(definition: Pick<DatasetDefinition, 'attributes' | 'missing'>, people: readonly PersonRow[]): (row: readonly string[]) => string[] {
  const { attributes } = definition
  refuseRepeatedPersons(definition, attributes.map(({ name }) => name), people)
  return (row) => row.map((cell, column) => (attributes[column]!.role === 'identifier' ? toHex(randomBytes(16)) : cell))
}

/** `stele dataset release`. */
export async function release(options: ReleaseOptions): Promise<void> {
  await refuseTaken(options.out, options.document)
  const form = await readForm(options.dataset, definitionSchema, 'the definition of a data set')
  const selections = await Promise.all(options.selection.map((path) => readForm(path, selectionFile, 'a selection')))
  const origin = options.joint === undefined ? { rows: await readRows(options.rows ?? []) } : { joint: await readJoint(options.joint) }
  // A contributor may have selected with a version of Stele that does not check levels.
  for (const { columns, rows } of origin.rows ?? []) demandWithinLevel(definitionOfForm(form), cellsOfRows(columns, rows), createLabeller())
  const desk = await openDesk(options)
  const { id, release: made } = await claimRelease(desk.client, form, selections, origin, async (computed, document) => {
    await writeBytes(options.document, document)
    await writeRelease(computed, options.out, () => undefined)
  }).finally(() => desk.close())
  const warnings = releaseWarnings(made, definitionOfForm(form))
  if (options.json !== true) printWarnings(warnings)
  if (options.json === true) printJson({ release: toHex(id), rows: made.rowCount, classes: made.metrics.classCount, smallestClass: made.metrics.smallestClass, warnings })
  else print(`release ${toHex(id)}: ${made.rowCount} rows in ${made.metrics.classCount} classes of at least ${made.metrics.smallestClass}\nnext    every member: stele dataset verify ${toHex(id)} --document ${options.document} --attest --config …`)
}

/** `stele dataset open`. */
export async function open(id: Uint8Array, options: OpenOptions): Promise<void> {
  await refuseTaken(options.out)
  const rows = await readRows(options.rows)
  const desk = await openDesk(options)
  const openings = await openToChallenger(desk.client, id, options.member, rows).finally(() => desk.close())
  await writeForm(options.out, openingsSchema, openings)
  if (options.json === true) printJson({ opened: openings.rows.length, member: options.member })
  else print(`${openings.rows.length} rows were sampled by the challenge of member ${options.member}; send ${options.out} to that member only`)
}

export const readRows = (paths: readonly string[]) => Promise.all(paths.map((path) => readForm(path, rowsSchema, 'rows of a selection')))
export const readJoint = async (path: string) => releaseOfForm(await readForm(path, releaseSchema, 'a joint release'))
