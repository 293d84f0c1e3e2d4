// Inputs whose parts multiply, with the outcome of each. A reader that lets them do so runs out of
// heap, stack or time.
import { unzipSync, zipSync } from 'fflate'
import { ccda, problem, result, section, template } from '../../helpers/inputs/ccda.ts'
import { message, msh, obx, segment } from '../../helpers/inputs/hl7v2.ts'
import { workbook } from '../../helpers/inputs/workbook.ts'
import { bundleOf } from './formats.ts'
import { GENOME_AND_DRUG_EXTREMES } from './genomes-and-drugs.ts'

type Extreme = readonly [name: string, outcome: string, input: () => string | Uint8Array]

const many = (length, make) => Array.from({ length }, (_, at) => make(at)).join('')
const LONG = 'a'.repeat(16_000)

const results = (line) => message('ORU^R01', line)
const merge = (facility) =>
  `${msh('ADT^A40', '2024', `EHR|${facility}`)}\rPID|||1` +
  `\rMRG|${many(3000, (at) => `${at}~`)}`.repeat(30)

const hl7v2: Extreme[] = [
  [
    'a long code in each value of many patients',
    'HL7_TOO_LARGE',
    () =>
      msh('ORU^R01') +
      many(
        100,
        (at) => `\rPID|||${at}\r${obx('NM', '1~'.repeat(200), { 3: LONG.slice(0, 2000) })}`,
      ),
  ],
  [
    'a long title on each attachment',
    'HL7_TOO_LARGE',
    () =>
      message(
        'MDM^T02',
        'TXA|1',
        ...Array(10).fill(obx('ED', '^^^A^a~'.repeat(1000), { 3: `^${LONG}` })),
      ),
  ],
  [
    'a long order number in the key of each result',
    'HL7_TOO_LARGE',
    () =>
      message('ORU^R01', segment('OBR', { 3: LONG, 4: LONG })) +
      many(10_000, (at) => `\rOBX|||${at}`),
  ],
  ['a long facility in each identifier', 'HL7_TOO_LARGE', () => merge('%'.repeat(1000))],
  ['an endless facility', 'HL7_TOO_LARGE', () => merge('%'.repeat(8000))],
  [
    'a long envelope for each patient',
    'HL7_MALFORMED',
    () =>
      msh('ORU^R01') + `\rSFT${'|'.repeat(8000)}`.repeat(99) + many(100, (at) => `\rPID|||${at}`),
  ],
  ['an endless OID', 'read', () => results(obx('CWE', `a^^1${'.1'.repeat(4e6)}`))],
  ['endless escapes', 'read', () => results(`ZZZ|^^${'\\F\\'.repeat(3e6)}`)],
  ['endless repetitions', 'read', () => results(obx('TX', 'a~'.repeat(5e5)))],
  ['endless headers', 'HL7_TOO_LARGE', () => 'MSH|\r'.repeat(2e6)],
]

const related = (number, content) =>
  `<entryRelationship><observation>${template(number)}${content}</observation></entryRelationship>`
const panel = (head, member, count) =>
  ccda(
    section('30954-2', [
      `<organizer>${head}${`<component>${member}</component>`.repeat(count)}</organizer>`,
    ]),
  )
const allergy = (severity, count) =>
  ccda(
    section('48765-2', [
      `<observation>${template(7)}<text>Nuts</text>${related(8, severity)}${related(9, '').repeat(count)}</observation>`,
    ]),
  )
const translations = (count) => '<translation code="a"/>'.repeat(count)

const documents: Extreme[] = [
  [
    'a long severity in each reaction',
    'CCDA_TOO_LARGE',
    () => allergy(`<value displayName="${'a'.repeat(2e5)}"/>`, 3000),
  ],
  [
    'references to each level of a blank narrative',
    'CCDA_TOO_LARGE',
    () =>
      ccda(
        section(
          '8716-3',
          Array.from({ length: 100 }, (_, at) =>
            result(`<value><reference value="#n${at}"/></value>`),
          ),
          `<text>${many(100, (at) => `<content ID="n${at}">`)}${' '.repeat(1e6)}${'</content>'.repeat(100)}</text>`,
        ),
      ),
  ],
  [
    'long labels on each entry',
    'CCDA_TOO_LARGE',
    () =>
      ccda(
        section(
          '8716-3',
          ['<substanceAdministration/>'.repeat(3000)],
          many(32, (at) => `<confidentialityCode code="${at}" codeSystem="1${'.1'.repeat(127)}"/>`),
        ),
      ),
  ],
  [
    'endless entries',
    'CCDA_TOO_LARGE',
    () => ccda(section('8716-3', ['<substanceAdministration/>'.repeat(150_000)])),
  ],
]

const json: Extreme[] = [
  [
    'an object as the severity of an issue',
    'read',
    () => '{"resourceType":"OperationOutcome","issue":[{"severity":{"toString":0}}]}',
  ],
  [
    'many labels around many bundles',
    'FHIR_TOO_LARGE',
    () =>
      JSON.stringify(
        bundleOf(Array(3000).fill(bundleOf([{ resourceType: 'Basic' }])), {
          meta: { security: Array(30_000).fill('R') },
        }),
      ),
  ],
  [
    'endless empty objects',
    'FHIR_TOO_LARGE',
    () => `{"resourceType":"Basic","a":[${'{},'.repeat(13e6)}{}]}`,
  ],
]

const csv: Extreme[] = [
  [
    'nothing but invalid UTF-8',
    'CSV_NOT_TEXT',
    () => Buffer.concat([Buffer.from('\ufeff'), Buffer.alloc(2e6, 0xff)]),
  ],
]

const cell = (column, row) => `<row r="${row}"><c r="${column}${row}"><v>1</v></c></row>`

function edited(sheets, name, edit) {
  const parts = unzipSync(workbook(sheets))
  return zipSync({ ...parts, [name]: Buffer.from(edit(Buffer.from(parts[name] ?? '').toString())) })
}
const repeatedSheet = (count) =>
  edited({ a: cell('ZZ', 100) }, 'xl/workbook.xml', (xml) =>
    xml.replace(/<sheet .*?>/, '$&'.repeat(count)),
  )

const xlsx: Extreme[] = [
  [
    'a sheet that is a chart',
    'read',
    () =>
      edited({ chart: '', data: [['a'], [1]] }, 'xl/_rels/workbook.xml.rels', (xml) =>
        xml.replace('/worksheet"', '/chartsheet"'),
      ),
  ],
  [
    'an address without an end',
    'CSV_MALFORMED',
    () => workbook({ a: `<row r="${'A'.repeat(2e6)}` }),
  ],
  ['a far column in lower case', 'CSV_MALFORMED', () => workbook({ a: cell('zzzzzz', 1) })],
  ['a far row with a sign', 'CSV_MALFORMED', () => workbook({ a: '<row r="+900000000"></row>' })],
  [
    'a near cell in a far row',
    'CSV_TOO_LARGE',
    () => workbook({ a: cell('ZZ', 1).replace('"1"', '"1000000"') }),
  ],
  ['one sheet under many names', 'CSV_MALFORMED', () => repeatedSheet(1000)],
  ['endless sheets', 'CSV_TOO_LARGE', () => repeatedSheet(1001)],
  [
    'one long text in many cells',
    'CSV_TOO_LARGE',
    () =>
      edited(
        { a: [['a']], b: Array.from({ length: 1100 }, () => [{ value: 0, type: 's' }]) },
        'xl/sharedStrings.xml',
        () => `<sst><si><t>${'a'.repeat(1e6)}</t></si></sst>`,
      ),
  ],
]

export const EXTREMES = { hl7v2, ccda: documents, json, csv, xlsx, ...GENOME_AND_DRUG_EXTREMES }

/** Inputs with two parts of size `n`, which must not cost `n` times `n`. */
export const PAIRS = {
  hl7v2: {
    'values and repetitions of their unit': (n) =>
      results(obx('NM', '1~'.repeat(n), { 6: '~'.repeat(n) })),
    'values and escapes in their unit': (n) =>
      results(obx('NM', '1~'.repeat(n), { 6: '\\H\\'.repeat(n) })),
  },
  ccda: {
    'results and codes of their panel': (n) =>
      panel(`<code>${translations(5 * n)}</code>`, result(''), n),
    'problems and templates of their parent': (n) =>
      panel('<templateId/>'.repeat(5 * n), problem('1'), n),
    'problems and authors of their parent': (n) =>
      panel('<author/>'.repeat(5 * n), problem('1'), n),
    'reactions and codes of their severity': (n) =>
      allergy(`<value>${translations(5 * n)}</value>`, n),
  },
}
