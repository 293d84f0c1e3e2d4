// A study's table loads as numbers, and its own columns stay as they were released.
import { parquetReadObjects } from 'hyparquet'
import t from 'tap'
import { readStudyTable } from '../../../add-ons/studies/client/released-table.ts'
import {
  anonymize,
  releaseHash,
  releaseHeader,
  releaseRows,
  tableFromColumns,
} from '../../../contracts/anonymization/kernel/index.ts'
import { definitionOf } from '../../../add-ons/studies/datasets/definition.ts'
import { parseStudy } from '../../../add-ons/studies/datasets/study-file.ts'
import { tableFiles } from '../../../add-ons/studies/datasets/table-files.ts'
import { sha256Hex } from '../../../primitives/hash.ts'

const stroke = { event: 'diagnosis', codes: ['http://snomed.info/sct|230690007'] }
const study = parseStudy(
  JSON.stringify({
    name: 'numbers',
    title: 'Numbers',
    description: 'We count the days to a second stroke.',
    sites: [1],
    cohort: { index: stroke },
    columns: [
      { name: 'age', kind: 'age' },
      { name: 'stroke', kind: 'days', ...stroke, window: { to: 1200 }, step: 30 },
      { name: 'Stroke_event', kind: 'presence', ...stroke },
      {
        name: 'hba1c',
        kind: 'measurement',
        codes: ['http://loinc.org|4548-4'],
        unit: '%',
        min: 4,
        max: 15,
        step: 0.1,
      },
    ],
  }),
)
const ROWS = [
  ['20..24', '90', 'yes', '6.5'],
  ['50..54', '', 'no', ''],
  ['90+', '1140+', 'no', '7.0'],
]
const columns = study.columns.map(({ name }, at) => ({
  name,
  cells: ROWS.flatMap((row) => Array(5).fill(row[at])),
}))
const release = anonymize(tableFromColumns(columns), definitionOf(study))
const filesIn = (format) =>
  tableFiles(format, release, { study, table: { number: 1, timeMs: 0 }, sites: [] })
const textOf = ({ bytes }) => Buffer.from(bytes).toString()

t.test('numbers follow the released columns, under names that are free', async (t) => {
  const files = filesIn('csv')
  t.strictSame(
    [...new Set(textOf(files[0]).trimEnd().split('\r\n'))],
    [
      'age,stroke,Stroke_event,hba1c,age_min,age_max,stroke_time,stroke_event_,Stroke_event_flag',
      '20..24,90,yes,6.5,20,24,90,1,1',
      '50..54,,no,,50,54,,,0',
      '90+,1140+,no,7.0,90,,1140,0,0',
    ],
  )
  const { file, ledger, derived } = JSON.parse(textOf(files[2]))
  t.equal(file.sha256, sha256Hex(files[0].bytes))
  t.equal(ledger.releaseHash, releaseHash(release))
  t.strictSame(derived[3], { name: 'stroke_event_', from: 'stroke', part: 'event' })
  const read = readStudyTable(files)
  t.strictSame([read.columns, ...read.rows], [releaseHeader(release), ...releaseRows(release)])
})

t.test('Parquet types the numbers, and has null for an open bound', async (t) => {
  const rows = await parquetReadObjects({ file: filesIn('parquet')[0].bytes.buffer })
  t.strictSame(Object.values(rows.at(-1)), ['90+', '1140+', 'no', 7, 90n, null, 1140n, 0n, 0n])
})
