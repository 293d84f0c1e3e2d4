import { readFile } from 'node:fs/promises'
import { basename } from 'node:path'
import { InvalidArgumentError, Option } from 'commander'
import type { Command } from 'commander'
import type { ColumnQuestion } from '../../../interop/deidentify/answers.ts'
import { ageWarnings } from '../../../interop/deidentify/age-warnings.ts'
import type { Mapping } from '../../../interop/deidentify/mapping.ts'
import { methodOf, unreviewedColumns } from '../../../interop/deidentify/method.ts'
import { quote } from '../../../interop/deidentify/proposed-mapping.ts'
import { pseudonymColumn } from '../../../interop/deidentify/row-owner.ts'
import { dayOf } from '../../../interop/deidentify/safe-harbor.ts'
import type { Day } from '../../../interop/deidentify/safe-harbor.ts'
import type { ReadOptions, TableReading } from '../../../interop/table/options.ts'
import { maybeFromHex } from '../../../primitives/bytes.ts'
import { CONFIDENTIALITIES } from '../../../primitives/calls/labels.ts'
import type { Confidentiality } from '../../../primitives/calls/labels.ts'
import { SteleError } from '../../../primitives/error.ts'
import { labellerOf, labelListOption } from '../../support/options/import-options.ts'
import { print, printJson, say, table as textTable } from '../../support/output.ts'
import { formatReading, tableOptions } from '../../support/options/table-options.ts'

interface Options extends ReadOptions {
  readonly mapping: string
  readonly out: string
  readonly report?: string
  readonly definition?: string
  readonly asOf?: Day
  readonly shiftKeyFile?: string
  readonly duplicates?: 'refuse' | 'first'
  readonly confidentialityMax?: Confidentiality
  readonly labelList?: readonly string[]
  readonly json?: boolean
}

function day(value: string): Day {
  const found = /^\d{4}-\d{2}-\d{2}$/.test(value) ? dayOf(value) : undefined
  if (found === undefined) throw new InvalidArgumentError('Expected a date such as 2026-01-31.')
  return found
}

export function register(program: Command): void {
  tableOptions(program.command('deidentify')
    .description('remove HIPAA Safe Harbor identifiers from FHIR files or a table; needs no node')
    .argument('<source...>', 'FHIR R4 JSON or NDJSON files (also gzipped) or folders, joined by patient; or CSV or .xlsx files if the mapping has `rows: Row`')
    .requiredOption('--mapping <file>', 'YAML or JSON file that gives each output column\'s source and rule')
    .requiredOption('--out <file>', 'CSV file to write; - for standard output')
    .option('--report <file>', 'also write the report of what was removed to this JSON file')
    .option('--definition <file>', 'write the column roles to this file, as a starting definition for `stele anonymize`')
    .option('--as-of <day>', 'date on which ages are calculated (default: the mapping\'s asOf, or today)', day)
    .option('--shift-key-file <file>', 'file with the date-shifting key (32 bytes in hex), for a mapping with `dates: shift`; keep it secret and use one key per project')
    .addOption(new Option('--duplicates <policy>', 'what to do with a person who appears twice (default: refuse in FHIR files, and keep all rows of a table)').choices(['refuse', 'first']))
    .addOption(new Option('--confidentiality-max <level>', 'leave out resources, patients and table rows above this HL7 level (default: no ceiling)').choices(CONFIDENTIALITIES.slice(CONFIDENTIALITIES.indexOf('N'))))
    .addOption(labelListOption())
    .option('--json', 'print the report as one line of JSON'))
    .addHelpText('after', `
Examples:
  stele deidentify bundles/ --mapping docs/examples/patients.yaml --out patients.csv --report removed.json
  stele deidentify bulk-export/ --mapping docs/examples/patients.yaml --confidentiality-max N --out patients.csv
  stele deidentify one.json two.json --mapping docs/examples/conditions.yaml --out conditions.csv
  stele deidentify flat.csv --mapping docs/examples/flat-table.yaml --out table.csv --definition table.yaml
  stele anonymize table.csv --definition table.yaml --k 5 --out release.csv

A mapping that would output one of the 18 Safe Harbor identifiers is rejected before any data is
read. Rare texts are removed. Safe Harbor covers clinical codes, and the values and ranges that the
mapping declares. In a terminal, the command asks about each other column, and saves your answers
as a mapping beside the table. Without one, or with --json, it writes a proposed mapping instead:
set \`confirmed: true\` for each column that you have checked, and run again with it.
Existing files are never overwritten.`)
    .action(run)
}

async function run(sources: readonly string[], options: Options): Promise<void> {
  const { canAsk } = await import('./interview.ts')
  const answered = await writeTable(sources, options, await canAsk(sources, options))
  if (answered !== undefined) await writeTable(sources, { ...options, mapping: answered }, false)
}

/** Writes the table and its reports. If the steward answers questions, it writes only a mapping with her answers, and returns its path. */
async function writeTable(sources: readonly string[], options: Options, mayAsk: boolean): Promise<string | undefined> {
  const [{ readMappingFile }, { openNewFile, refuseTaken }, { deidentifyFiles }, { formatDeidentifyReport }, { createProgress }] = await Promise.all([
    import('../../../datasets/anonymize/definition-file.ts'), import('../../../datasets/anonymize/new-file.ts'), import('../../../datasets/anonymize/deidentify-files.ts'), import('./deidentify-text.ts'), import('../../../datasets/anonymize/progress.ts'),
  ])
  const mapping = await readMappingFile(options.mapping)
  const labeller = await labellerOf(options)
  await refuseTaken(options.out, options.report, options.definition)
  const asOf = mapping.asOf ?? options.asOf ?? dayOf(new Date().toISOString().slice(0, 10))!
  const projectKey = options.shiftKeyFile === undefined ? undefined : await readKey(options.shiftKeyFile)
  const progress = createProgress(process.stderr, () => performance.now())
  const out = await openNewFile(options.out)
  try {
    const tables: ({ readonly file: string } & TableReading)[] = []
    const warnings: string[] = []
    let questions: readonly ColumnQuestion[] = []
    const { review, ...removed } = await deidentifyFiles({
      sources, mapping: options.asOf === undefined ? mapping : { ...mapping, asOf: options.asOf }, asOf, duplicates: options.duplicates, onProgress: progress.show,
      labeller, ceiling: options.confidentialityMax, onWarning: (warning) => warnings.push(warning), onQuestions: mayAsk ? (found) => { questions = found } : undefined,
      ...(projectKey && { projectKey }), reading: options, onReading: (file, reading) => tables.push({ file: basename(file), ...reading }),
    }, out)
    const report = { ...removed, method: methodOf(mapping, removed), unreviewed: unreviewedColumns(mapping, removed), ...(tables.length > 0 && { tables }) }
    progress.clear()
    if (questions.length > 0 && report.method === 'needs-review') {
      const { interview } = await import('./interview.ts')
      const answered = await interview({ mapping, reviews: review, questions, tablePath: options.out })
      if (answered !== undefined) return answered
    }
    await out.finish()
    await writeWhole(options.report, `${JSON.stringify(report, null, 2)}\n`)
    await writeWhole(options.definition, definitionOf(mapping, pseudonymColumn(mapping, report)))
    const { requestReview } = await import('./review.ts')
    const request = await requestReview(mapping, review, { tablePath: options.out, mappingPath: options.mapping })
    warnings.push(...ageWarnings(report, mapping), ...request.warnings)
    const result = { ...report, review, proposedMapping: request.proposedMapping, warnings }
    const text = [...tables.map((table) => `${table.file}: ${formatReading(table)}\n`), formatDeidentifyReport(report, mapping), ...request.lines, ...warnings.map((warning) => textTable([[`warning: ${warning}`]]))].join('\n')
    if (options.json === true && options.out === '-') say(quote(result))
    else if (options.json === true) printJson(result)
    else if (options.out === '-') say(text)
    else print(text)
    return undefined
  } finally {
    progress.clear()
    await out.discard()
  }

  async function writeWhole(path: string | undefined, text: string): Promise<void> {
    if (path === undefined) return
    const file = await openNewFile(path)
    await file.write(text)
    await file.finish()
  }
}

async function readKey(path: string): Promise<Uint8Array> {
  const bytes = maybeFromHex((await readFile(path, 'utf8')).trim())
  if (bytes?.length !== 32) throw new SteleError({ code: 'DEFINITION_INVALID', message: 'the file holds no project key', details: { file: path, rule: '32 bytes in lower-case hex, for instance from: openssl rand -hex 32' } })
  return bytes
}

/** The roles that the mapping declares, in the form `stele anonymize --definition` reads; with what names the person, so that nobody's rows fill a class. */
function definitionOf(mapping: Mapping, personColumn: string | undefined): string {
  const lines = mapping.columns.map(({ name, role }) => `  - { name: ${name}, role: ${role} }`)
  const named = personColumn === undefined ? [] : [`  - { name: ${personColumn}, role: identifier, type: categorical, person: true }`]
  return ['# Made by stele deidentify. Add k, diversity and hierarchies, or give them as options.', 'version: 1', 'attributes:', ...lines, ...named, ''].join('\n')
}
