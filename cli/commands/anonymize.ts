import { InvalidArgumentError, Option } from 'commander'
import type { Command } from 'commander'
import { SteleError } from '../../primitives/error.ts'
import type { ReleaseSource } from '../../datasets/anonymize/make-release.ts'
import type { SpecOptions } from '../../datasets/anonymize/options.ts'
import { collect, integer } from '../support/command-options.ts'
import { bad, EXIT, good, plain, print, printJson } from '../support/output.ts'
import { formatReading, tableOptions } from '../support/options/table-options.ts'

interface Options extends SpecOptions {
  readonly definition?: string
  readonly hierarchies?: string
  readonly out?: string
  readonly manifest?: string
  readonly report?: string
  readonly check?: string
  readonly utility: boolean
  readonly json?: boolean
}

const names = (value: string, before: readonly string[] = []): string[] => [...before, ...value.split(',').map((name) => name.trim()).filter((name) => name !== '')]

function once(value: string, before: string | undefined): string {
  if (before !== undefined) throw new InvalidArgumentError('This option can be given only once.')
  return value
}

function fraction(value: string): string {
  if (!/^\d{1,9}(?:\.\d{1,9}|\/\d{1,9})?$/.test(value)) throw new InvalidArgumentError('Expected a number such as 3, 0.05 or 1/20.')
  return value
}

const setting = (value: RegExp, example: string) => (text: string): readonly [string, string] => {
  const at = text.lastIndexOf('=')
  if (at < 1 || !value.test(text.slice(at + 1))) throw new InvalidArgumentError(`Expected a column and a number, such as ${example}.`)
  return [text.slice(0, at), text.slice(at + 1)]
}

export function register(program: Command): void {
  tableOptions(program.command('anonymize')
    .description('make a table k-anonymous, or check such a release; needs no node')
    .argument('<table>', 'CSV file or .xlsx workbook, which is only read; - for standard input')
    .option('--k <n>', 'minimum number of people who share the same quasi-identifiers', integer(1, 1_000_000))
    .option('--qi <columns>', 'quasi-identifiers, separated by commas: columns that others may know about a person, such as age or postcode', names)
    .option('--sensitive <columns>', 'columns to publish unchanged and protect with --l, --t or --beta', names)
    .option('--keep <columns>', 'other columns to publish unchanged', names)
    .option('--identifier <columns>', 'columns to remove; columns that no option names are removed too', names)
    .option('--person <column>', 'column that identifies the person, so that her rows count once towards k; it is removed (default: a column named like patient_id, mrn, subject or id)', (name: string, before: readonly string[] | false = []) => [...(before || []), name])
    .option('--no-person', 'count each row as a person, whatever the columns are called')
    .option('--l <n>', 'required distinct l-diversity of each sensitive column', fraction)
    .option('--t <share>', 'required t-closeness (equal distance) of each sensitive column', fraction)
    .option('--beta <n>', 'required β-likeness of each sensitive column', fraction)
    .option('--suppression <share>', 'maximum fraction of rows to suppress, such as 0.02 (default: none)', fraction)
    .addOption(new Option('--algorithm <name>', 'local (recommended): local recoding, which loses the least; hierarchy (default): Mondrian along the hierarchies; strict, relaxed: classic Mondrian; datafly: greedy full-domain generalisation; full-domain: one level per column, with minimal loss').choices(['local', 'hierarchy', 'strict', 'relaxed', 'datafly', 'full-domain']))
    .option('--weight <column=n>', 'with local: how much the loss of a quasi-identifier counts, from 1 (default) to 100', collect(setting(/^\d{1,3}$/, 'age=5')))
    .option('--max-level <column=n>', 'with local: highest level of its hierarchy to publish; 0 keeps the values', collect(setting(/^\d{1,2}$/, 'zip=2')))
    .option('--max-width <column=n>', 'with local: greatest difference between the ends of a range; for dates, in days', collect(setting(/^\d{1,15}(?:\.\d{1,15})?$/, 'age=9')))
    .option('--definition <file>', 'YAML or JSON file with these settings; command-line options override it', once)
    .option('--hierarchies <dir>', 'folder of generalisation hierarchies, named <column>.csv or …_hierarchy_<column>.csv, with lines value;level 1;…;* (default: automatic hierarchies)', once)
    .addOption(new Option('--missing <policy>', 'what to do with rows that have missing cells; keep releases them with empty cells (default: refuse)').choices(['refuse', 'drop-row', 'keep']))
    .option('--statistics <columns>', 'numeric columns whose exact count, sum and sum of squares are published for each class', names)
    .option('--out <file>', 'release to write: CSV, or Parquet if the name ends in .parquet; a manifest is written next to it')
    .option('--report <file>', 'HTML report to write, with charts')
    .option('--no-utility', 'do not measure query error and classifier accuracy for the report')
    .option('--check <file>', 'check this existing release and its manifest against the table, instead of making one')
    .option('--manifest <file>', 'manifest file for --out or --check (default: next to the release, ending in .manifest.json)')
    .option('--json', 'print the summary as one line of JSON'))
    .addHelpText('after', `
Examples:
  stele anonymize visits.csv --algorithm local --k 10 --qi age,sex,zip --sensitive diagnosis --out release.csv --report report.html
  stele anonymize visits.csv --algorithm local --k 10 --qi age,sex,zip --weight age=5 --max-width age=9 --max-level sex=0 --suppression 0.02 --out release.csv
  stele anonymize visits.csv --k 5 --l 3 --t 0.3 --qi age,zip --sensitive diagnosis --hierarchies hierarchies/ --suppression 0.02 --out release.csv
  stele anonymize stays.csv --person chart --k 5 --qi age,sex,admitted --sensitive diagnosis --out release.csv
  stele anonymize table.csv --definition table.yaml --k 10 --out release.parquet --json
  stele anonymize ward.xlsx --sheet Visits --date-order dmy --type ward=text --missing keep --k 5 --qi age,admitted,ward --out release.csv
  stele anonymize visits.csv --check release.csv --algorithm local --k 10 --qi age,sex,zip --sensitive diagnosis

Options that take a list can be repeated, and their lists add up. Read the warnings before you
publish: they name risks that the policy does not cover, and do not change the exit code.
Columns that you do not name are removed. In a CSV release, cells that a spreadsheet would run as a
formula are prefixed with an apostrophe. Existing files are never overwritten.
Exits with 0 if every rule is met, and with 4 if a check fails.`)
    .action(run)
}

async function run(input: string, options: Options): Promise<void> {
  if ((options.out === undefined) === (options.check === undefined)) throw new SteleError({ code: 'USAGE_CHOICE', message: 'name either --out, to make a release, or --check, to check one' })
  const [{ specFrom }, { readDefinitionFile }, { prepareRelease }, { createProgress }] = await Promise.all([
    import('../../datasets/anonymize/options.ts'), import('../../datasets/anonymize/definition-file.ts'), import('../../datasets/anonymize/make-release.ts'), import('../../datasets/anonymize/progress.ts'),
  ])
  const spec = specFrom(options.definition === undefined ? undefined : await readDefinitionFile(options.definition), options)
  const { refuseTaken } = await import('../../datasets/anonymize/new-file.ts')
  const { manifestPath } = await import('../../datasets/anonymize/check-file.ts')
  const manifest = options.manifest ?? manifestPath(options.out ?? options.check!)
  if (options.out !== undefined) await refuseTaken(options.out, options.report, manifest)
  const progress = createProgress(process.stderr, () => performance.now())
  try {
    const source = { input, spec, base: options.definition ?? '-', onProgress: progress.show, ...(options.hierarchies !== undefined && { hierarchies: options.hierarchies }) }
    if (options.out === undefined) return await check(options, manifest, source)
    const prepared = await prepareRelease(source)
    const { publish } = await import('../../datasets/anonymize/publish.ts')
    const summary = await publish({ input, out: options.out, manifest, report: options.report, prepared, spec, utility: options.utility && options.report !== undefined, at: new Date().toISOString().slice(0, 16).replace('T', ' '), onProgress: progress.show })
    progress.clear()
    if (options.json === true) return printJson(summary)
    const { formatSummary } = await import('../support/summary-text.ts')
    print(formatSummary(summary, options.report))
  } finally {
    progress.clear()
  }
}

async function check({ check: path, json }: Options, manifest: string, source: ReleaseSource): Promise<void> {
  const [{ checkAgainstOriginal }, { findingText }, { rulesOf }] = await Promise.all([import('../../datasets/anonymize/check-original.ts'), import('../../datasets/anonymize/check-file.ts'), import('../../datasets/anonymize/rules.ts')])
  const { found, plan, people, reading } = await checkAgainstOriginal(path!, manifest, source)
  const rules = rulesOf(plan.definition.policy, found.release, found.check, plan.definition.attributes, found.people)
  const warnings = [...found.warnings, ...people.warnings]
  if (json === true) printJson({ ok: found.ok, file: path, rows: found.release.rowCount, classes: found.release.classSizes.length, releaseHash: found.manifest.releaseHash, rules, findings: found.findings, warnings, person: people.summary, reading })
  else {
    print(reading === undefined ? 'the release fits the table with every cell as written, which is how version 0.1.0 read it' : `${formatReading(reading)}\n`)
    const { describePeople } = await import('../../datasets/anonymize/people/person-finder.ts')
    print(plain(describePeople(people.summary)))
    for (const { rule, required, measured, ok } of rules) print(`${ok ? good('✓') : bad('✗')} ${rule}: ${measured}${required === '' ? '' : ` (asked ${required})`}`)
    for (const finding of found.findings) print(`${bad('✗')} ${findingText(finding)}`)
    const { printWarnings } = await import('../support/summary-text.ts')
    printWarnings(warnings)
    print(found.ok ? `${good('sound')} · ${found.release.rowCount} rows in ${found.release.classSizes.length} classes · release hash ${found.manifest.releaseHash}` : `${bad('not sound')}: do not publish ${path!}`)
  }
  if (!found.ok) process.exitCode = EXIT.verificationFailed
}
