/**
 * Measures the sections of docs/reference/performance.md, and writes their tables.
 *
 * Each section fixes its own sizes, so that the method which the page describes stays true. Only the
 * openings take theirs from the command line, because their table names them. The page
 * shows the main rows, and bench/last-run.json keeps all of them.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { machineLine, type Machine } from './machine.ts'
import { OPENING_COLUMNS, openingCells } from './opening/rows.ts'
import { readOptions, type Options } from './options.ts'
import { replaceFigures, withSpread, type Report, type Row } from './report.ts'

const PAGE = join(import.meta.dirname, '../docs/reference/performance.md')
const RAW = join(import.meta.dirname, 'last-run.json')

export interface Section {
  readonly heading: string
  /** The flags of `npm run bench` that measure this section. */
  readonly flags: string
  /** The titles of the measured column and, if the section has one, of the reference's column. */
  readonly columns: readonly string[]
  /** Each pattern selects at least one row for the page. A function makes the lines' cells itself. */
  readonly shown: readonly RegExp[] | ((rows: readonly Row[]) => string[][])
}

export const SECTIONS: readonly Section[] = [
  {
    heading: 'A long chart from another hospital',
    flags: '--only opening',
    columns: OPENING_COLUMNS,
    shown: openingCells,
  },
  {
    heading: 'Between distant hospitals',
    flags: '--only wide-area --runs 1',
    columns: ['Stele'],
    shown: [/round trip of 40 ms$/, /round trip of 160 ms$/],
  },
  {
    heading: 'The FHIR API',
    flags: '--only fhir --runs 1 --jobs read,across,write,large',
    columns: ['Stele', 'HAPI FHIR'],
    shown: [
      /^import bundles/,
      /^\$everything/,
      /^read by id|by code$/,
      /^first 20 hits|^all hits of a common/,
      /^one write|^writes/,
      /bundles: (store it|latest 10|\$everything, first)/,
    ],
  },
  {
    heading: 'The HL7 v2 feed',
    flags: '--only feed --runs 1',
    columns: ['Stele'],
    shown: [/^MLLP/],
  },
  {
    heading: 'Capacity',
    flags: '--only capacity --patients 3000 --runs 3',
    columns: ['Measured', 'With a tenth of the patients'],
    shown: [
      /first load|disk in all|memory after the load/,
      /: (chart|search with|write|erasure)/,
      /until ready/,
    ],
  },
  {
    heading: 'The ledger',
    flags: '--only latency --only throughput --only failover --runs 3 --transactions 10000',
    columns: ['Stele', 'etcd'],
    shown: [/one client over HTTP/, /^signed transactions/, /^failover.*p50/],
  },
]

/** Measures the sections in turn: all, or those that `--only` names. A section is saved before the next one begins. */
export async function writePage(
  { only, opening, fhir: { peer }, quick, etcd }: Options,
  measure: (options: Options) => Promise<Report>,
): Promise<void> {
  if (quick) throw new RangeError('--write cannot publish the figures of a --quick run')
  if (opening.checkout !== readOptions([]).opening.checkout)
    throw new RangeError('--write cannot publish the figures of another checkout')
  const reports = JSON.parse(readFileSync(RAW, 'utf8')) as Record<string, Report>
  for (const section of SECTIONS) {
    const options = readOptions(section.flags.split(' '))
    if (only !== undefined && !options.figures.some((name) => only.includes(name))) continue
    const report = await measure({
      ...options,
      etcd,
      opening,
      fhir: { ...options.fhir, peer },
    })
    reports[section.heading] = report
    writeFileSync(RAW, `${JSON.stringify(reports, null, 2)}\n`)
    writeFileSync(PAGE, withReports(readFileSync(PAGE, 'utf8'), reports))
  }
}

/**
 * Returns the page with the tables of these reports, which are keyed by their section's heading. The
 * page names the first report's machine and commit, and a section that has others names its own.
 */
export function withReports(page: string, reports: Readonly<Record<string, Report>>): string {
  const { machine } = Object.values(reports)[0]!
  let text = replaceFigures(page, machineLine(machine))
  for (const section of SECTIONS) {
    const report = reports[section.heading]
    if (report === undefined) continue
    const start = text.indexOf(`\n## ${section.heading}\n`)
    if (start < 0) throw new RangeError(`the page lacks the heading "${section.heading}"`)
    const own =
      originOf(report.machine) === originOf(machine) ? '' : `${machineLine(report.machine)}\n\n`
    text = text.slice(0, start) + replaceFigures(text.slice(start), own + tableOf(section, report))
  }
  return text
}

const originOf = ({ cpu, revision }: Machine): string => `${cpu} ${revision.split(' ')[0]}`

function tableOf({ columns, shown }: Section, { rows }: Report): string {
  const cells = typeof shown === 'function' ? shown(rows) : select(rows, shown).map(cellsOf)
  const lines = [
    ['Figure', ...columns],
    ['---', ...columns.map(() => '--:')],
    ...cells.map(([figure, ...values]) => [titleOf(figure!), ...values.slice(0, columns.length)]),
  ]
  return lines.map((line) => `| ${line.join(' | ')} |`).join('\n')
}

function select(rows: readonly Row[], patterns: readonly RegExp[]): Row[] {
  return patterns.flatMap((pattern) => {
    const found = rows.filter(({ figure }) => pattern.test(figure))
    if (found.length === 0) throw new RangeError(`the benchmark gave no figure like ${pattern}`)
    return found
  })
}

const titleOf = (figure: string): string =>
  figure.replace(/^./, (letter) => letter.toUpperCase()).replace(/\$\w+/, '`$&`')

function cellsOf({ figure, values, unit, reference, missing = '' }: Row): string[] {
  // A failover's reference is a setting of Stele's, so it does not belong in etcd's column.
  const isMeasured = reference !== undefined && reference.name !== 'election timeout'
  return [
    figure,
    withSpread(values, unit),
    isMeasured ? withSpread(reference.values, unit) : missing,
  ]
}
