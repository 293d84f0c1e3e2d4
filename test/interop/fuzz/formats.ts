// For each format: how to mutate it, samples of our own, and where the corpus has more.
import { globSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { frameOf } from '../../../gateway/mllp/frames.ts'
import { EDGE_CASES as DOCUMENT } from '../../helpers/inputs/ccda.ts'
import { corpusPath } from '../../helpers/corpus.ts'
import { EDGE_CASES, message, obr, obx } from '../../helpers/inputs/hl7v2.ts'
import { STYLE, workbook } from '../../helpers/inputs/workbook.ts'
import { X12 } from './x12.ts'
import { GENOME_AND_DRUG_FORMATS } from './genomes-and-drugs.ts'

const SAMPLE_BYTES_MAX = 64 * 1024

const MESSAGES = [
  ...Object.values(EDGE_CASES),
  message('ADT^A40', 'MRG|B-99~B-98^^^Elm', 'NK1|1|Aldous^Tom|SPO', 'DG1|1|I10|J45^Asthma'),
  message('ORU^R01', obr(), obx('NM', '1'), 'PID|2||B-101', obr(), 'SPM|1|S1||BLD'),
  `BHS|^~\\&\r${EDGE_CASES.visit}\r${EDGE_CASES.notice}\rBTS|2`,
]

export const bundleOf = (resources, more = {}) => ({
  resourceType: 'Bundle',
  ...more,
  entry: resources.map((resource) => ({ resource, request: { method: 'POST' } })),
})
const RESOURCES = [
  // Longer than the head that the reader collects, so that the splitter gets several chunks.
  {
    resourceType: 'Patient',
    name: Array.from({ length: 150 }, () => ({ text: 'Zoë "}]\\', use: 'old' })),
  },
  { resourceType: 'Observation', status: 'final', valueQuantity: { value: 1.5 } },
  { resourceType: 'OperationOutcome', issue: [{ severity: 'error', code: 'timeout' }] },
]
const NESTED = bundleOf([bundleOf(RESOURCES.slice(1))], { meta: { security: [{ code: 'R' }] } })

const XML = {
  unit: /<\w+[^<>]{0,500}\/>|<(\w+)(?: [^<>]{0,500})?>(?:(?!<\1\b)[^]){0,2000}?<\/\1>/,
  value: /(?<==")[^"]*|(?<=>)[^<\s][^<]*/,
  tokens: '<a/> <!----> <![CDATA[a]]> &amp; &#xD800; &a; < " A A1048576 nullified'.split(' '),
  levels: [
    ['<content>', '</content>'],
    ['<component><section>', '</section></component>'],
    ['<entryRelationship><observation>', '</observation></entryRelationship>'],
  ],
}

export const FORMATS = {
  hl7v2: {
    samples: MESSAGES,
    corpus: ['hl7v2/messages', '**/*.hl7'],
    unit: /[\r\n][^\r\n]+/,
    value: /(?<=[|^])[^|^\r\n]*/,
    tokens: '| ^ ~ & \\ "" \\H\\ \\XFF\\ \\.br\\ ED SN CWE \rMSH| \rPID|||2 \rORC \x1c'.split(' '),
    levels: [['\rBHS|^~\\&', '\rBTS']],
  },
  ...GENOME_AND_DRUG_FORMATS,
  mllp: {
    samples: [Buffer.concat(MESSAGES.map((text) => frameOf(Buffer.from(text))))],
    unit: /\v[^\v]*/,
    value: /[^ -~]+/,
    tokens: ['\x0b', '\x1c', '\x1c\r', '\x1c\x0b'],
    levels: [['\x0b', '\x1c\r']],
  },
  x12: X12,
  ccda: { samples: [DOCUMENT], corpus: ['ccda', '*.xml'], ...XML },
  json: {
    samples: [
      JSON.stringify(NESTED, undefined, 1),
      JSON.stringify([bundleOf(RESOURCES), NESTED]),
      [...RESOURCES.slice(1), NESTED].map((each) => JSON.stringify(each)).join('\n'),
    ],
    corpus: ['ips', '*.json'],
    unit: /\{[^{}]*\},|"\w+": ?"[^"]*",/,
    value: /(?<=": ?)(?:"[^"]*"|\{[^{}]*\}|\[[^[\]]*\])/,
    tokens: '{ } [ ] , " \\ {} [] [null] "\\ud800" "Bundle" {"toString":0}'.split(' '),
    levels: [
      ['[', ']'],
      ['{"resourceType":"Bundle","entry":[{"resource":', '}]}'],
    ],
  },
  csv: {
    samples: [
      'age,zip,born,weight,note\n34,02134,1990-01-31,7.05e1,"a, ""b"""\n>89,10001-1234,3 May 1931,81,5\'4"\n',
      'sep=;\r\nWard 3\r\nname;dose;date\r\n;mg;\r\nZoë;1.234,5;31.01.24\r\nTom;NA;01.02.24\r\nTotal;1234,5;\r\n',
    ],
    corpus: ['adult', '*hierarchy*.csv'],
    unit: /\n[^\n]*/,
    value: /[^,;\r\n]+/,
    tokens: ', ; \t | " "" \' = sep= Total e1 kg / -'.split(' '),
    levels: [['"', '"']],
  },
  xlsx: {
    samples: [
      workbook({
        Blank: [],
        Ward: [
          ['name', 'born', 'zip'],
          ['Zoë', { value: 33000, style: STYLE.date }, { value: 2134, style: STYLE.fiveDigits }],
          [{ value: '#N/A', type: 'e' }, null, 1.5],
        ],
      }),
    ],
    ...XML,
  },
}

/** Undefined if the corpus is absent. */
export function corpusSamples([folder, pattern]: string[]): Buffer[] | undefined {
  const cwd = corpusPath(folder)
  if (cwd === undefined) return undefined
  return globSync(pattern, { cwd })
    .sort()
    .map((name) => join(cwd, name))
    .filter((path) => statSync(path).size <= SAMPLE_BYTES_MAX)
    .map((path) => readFileSync(path))
}
