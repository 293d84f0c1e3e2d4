// Code set files, codes that cannot exist, and what `stele study check` makes of them.
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { readCodeSet } from '../../../add-ons/studies/client/code-set.ts'
import { codeWarnings } from '../../../add-ons/studies/datasets/code-checks.ts'
import { listedCodes } from '../../../add-ons/studies/datasets/criteria.ts'
import { parseStudy } from '../../../add-ons/studies/datasets/study-file.ts'
import { EXAMPLES } from './sources.ts'

t.setTimeout(300_000)
const system = 'http://snomed.info/sct'
const BOTH = [`${system}|44054006`, `${system}|313436004`]
const concepts = (...codes) => ({ system, concept: codes.map((code) => ({ code })) })
const valueSet = (fields) => JSON.stringify({ resourceType: 'ValueSet', ...fields })
const filter = { system, filter: [{ property: 'concept', op: 'is-a', value: '44054006' }] }
const contains = [
  {
    system,
    code: '73211009',
    abstract: true,
    contains: [
      { system, code: '44054006' },
      { system, code: '313436004' },
    ],
  },
]
const FILES = {
  compose: valueSet({
    compose: {
      include: [concepts('44054006', '46635009', '313436004')],
      exclude: [concepts('46635009')],
    },
  }),
  expansion: valueSet({ compose: { include: [filter] }, expansion: { total: 2, contains } }),
  atlas:
    '"Id","Code","Name","Class","Domain","Vocabulary"\r\n"1","44054006","Type 2, ""adult""","x","Condition","SNOMED"\r\n"2","313436004","two\nlines","x","Condition","SNOMED"\r\n',
  expression:
    'Concept ID,Concept Code,Vocabulary,Exclude,Descendants\n1,44054006,SNOMED,false,false\n2,313436004,SNOMED,false,false\n3,46635009,SNOMED,true,false',
  vsac: '\uFEFFValue Set Name;Diabetes\nCode System;SNOMEDCT\n\nCode;Description;Code System;Code System OID\n44054006;a, b;SNOMEDCT;2.16.840.1.113883.6.96\n313436004;c;SNOMEDCT;2.16.840.1.113883.6.96\n;;;\n',
}

t.test('each form of file gives its members', async (t) => {
  for (const [name, text] of Object.entries(FILES)) t.strictSame(readCodeSet(text), BOTH, name)
  t.strictSame(readCodeSet('code\tterm\n44054006\ta\n313436004\tb\n44054006\ta', 'SNOMED CT'), BOTH)
})

t.test('the headings of older OpenCodelists files are known', async (t) => {
  for (const heading of ['CTV3ID', 'CTV3Code', 'snomed_id', 'snomedct_id', 'dmd', 'icd10'])
    t.strictSame(readCodeSet(`id,${heading},term\n1,X1,a`, 'urn:x'), ['urn:x|X1'], heading)
})

t.test("ATLAS's own vocabularies do not spoil a file", async (t) => {
  const rows =
    '7,44054006,SNOMED\n7,OMOP1,RxNorm Extension\n7,313436004,SNOMED\n7,OMOP2,OMOP Extension'
  t.strictSame(readCodeSet(`Concept Set ID,Concept Code,Vocabulary\n${rows}`), BOTH)
  t.strictSame(readCodeSet('Concept Code,Vocabulary\nX1,VA Class'), ['VAClass|X1'])
})

t.test('a file of several sets is not read as one', async (t) => {
  for (const heading of ['Concept Set ID', 'Value Set OID'])
    t.throws(() => readCodeSet(`${heading},Code\n0,44054006\n1,46635009`, 'SNOMED CT'), {
      code: 'STUDY_INVALID',
      message: /row 3 begins a second set/,
    })
})

t.test('a file that does not list all its members is refused with the cause', async (t) => {
  for (const [text, message] of [
    [
      valueSet({ compose: { include: [filter] } }),
      /include.0 has a filter and there is no expansion/,
    ],
    [
      valueSet({ compose: { include: [concepts('1')], exclude: [filter] } }),
      /exclude.0 has a filter/,
    ],
    [valueSet({ compose: { include: [{ system }] } }), /whole code system/],
    [valueSet({ compose: { include: [{ valueSet: ['urn:other'] }] } }), /has a valueSet/],
    [valueSet({ expansion: { total: 900, contains } }), /incomplete/],
    [valueSet({}), /lists no code/],
    ['code,system,exclude\nO24,ICD10CM,\nO24.41,ICD10CM,yes', /O24.41 is excluded, but/],
    ['{"items":[]}', /not a FHIR ValueSet/],
    ['<ValueSet/>', /XML/],
    ['code,term\n44054006,a', /give `system`/],
    ['term\na', /no column headed "code"/],
    ['code,system\n"44054006,SNOMED\n1,SNOMED', /quote is not closed/],
    ['code,system\n3.68581E+14,SNOMED', /row 2 .* a spreadsheet has rounded/],
    ['code,system\n,SNOMED', /row 2 lacks a code/],
    [
      FILES.expression.replace('false,false', 'false,true'),
      /row 2 stands for codes that it does not list/,
    ],
  ])
    t.throws(() => readCodeSet(text), { code: 'STUDY_INVALID', message }, String(message))
})

t.test('a damaged file gives codes or is refused', async (t) => {
  const put = fc.string({ unit: fc.constantFrom(...'",;\n{}[]:1a |'), maxLength: 3 })
  const property = fc.property(
    fc.constantFrom(...Object.values(FILES)),
    fc.nat(300),
    fc.nat(9),
    put,
    (text, at, length, piece) => {
      try {
        return readCodeSet(text.slice(0, at) + piece + text.slice(at + length)).every((code) =>
          /^[^|\s]+\|\S+$/.test(code),
        )
      } catch (error) {
        return error.code === 'STUDY_INVALID'
      }
    },
  )
  await t.resolves(fc.assert(property, { seed: 3, numRuns: 1000 }))
})

const fileOf = (fields) =>
  JSON.stringify({
    name: 's',
    title: 's',
    description: 's',
    sites: [1],
    columns: [{ name: 'age', kind: 'age' }],
    ...fields,
  })
const warningsOf = (...codes) => codeWarnings(parseStudy(fileOf({ cohort: { has: [{ codes }] } })))

t.test('a code that cannot exist is named', async (t) => {
  const real = [
    'LOINC|4548-4',
    'LN|59261-8',
    'LOINC|LA6576-8',
    'SCT|368581000119106',
    'CVX|08',
    'ICD-10|I63',
    'ICD-10-CM|S72.001A',
    'ATC|A10BA02',
  ]
  t.strictSame(warningsOf(...real, ...EXAMPLES.flatMap(listedCodes)), [])
  for (const code of [
    'LOINC|45484',
    'LOINC|4548-5',
    'SCT|44054007',
    'SCT|40454006',
    'SCT|E11',
    'RxNorm|metformin',
    'CVX|8',
    'ICD-10|250.00',
    'ICD-10|E11.*',
  ])
    t.match(warningsOf(code), [`${code} cannot exist`], code)
  t.match(warningsOf('http://lonic.org|4548-4'), [
    /lonic.org is not .* Did you mean http:..loinc.org/,
  ])
  t.match(warningsOf('urn:example:lab|7'), [/must spell it exactly/])
})

t.test('a set of thousands of codes travels in the study', async (t) => {
  const codes = Array.from(
    { length: 15_000 },
    (_, at) => `http://www.nlm.nih.gov/research/umls/rxnorm|${at + 1}`,
  )
  const text = fileOf({
    codeSets: [{ name: 'all', file: 'all.csv' }],
    cohort: { has: [{ codeSet: 'all' }] },
  })
  t.strictSame(parseStudy(text, () => ({ codes })).codeSets, [{ name: 'all', codes }])
  t.throws(() => parseStudy(text), { message: /codeSets.0.file is read only by/ })
})

t.test('`stele study check` reads the files beside the study, and warns', async (t) => {
  const study = (file) =>
    fileOf({
      codeSets: [{ name: 'set', file, system: 'LOINC' }],
      cohort: { has: [{ event: 'result', codeSet: 'set' }] },
    })
  const folder = t.testdir({
    'a.yaml': study('set.csv'),
    'b.yaml': study('lost.csv'),
    'set.csv': 'code\n4548-4\n45484\n',
  })
  const check = (name) =>
    spawnSync(
      join(import.meta.dirname, '../../../node/stele'),
      ['study', 'check', join(folder, name)],
      { encoding: 'utf8' },
    )
  t.match(check('a.yaml'), {
    status: 0,
    stdout: /code set set +2 codes: http:..loinc.org 4548-4 45484/,
    stderr: /warning: http:..loinc.org\|45484 cannot exist/,
  })
  t.match(check('b.yaml').stderr, /codeSets.0 \(lost.csv\): there is no file/)
})
