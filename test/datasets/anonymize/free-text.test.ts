// Notes raise a warning by their content, and are removed because they are rare.
// All examples are made up and model-labelled.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { formatDeidentifyReport } from '../../../cli/commands/deidentify/deidentify-text.ts'
import { deidentifyFiles } from '../../../datasets/anonymize/deidentify-files.ts'
import { readMapping } from '../../../interop/deidentify/mapping.ts'
import { methodOf } from '../../../interop/deidentify/method.ts'
import { isFreeText } from '../../../interop/free-text/recognise.ts'
import { formatCsvRecord } from '../../../primitives/csv-writer.ts'

const listOf = (text) => text.trim().split(/\s*[;\n]\s*/)
const LABELS = listOf(`
  Type 2 diabetes mellitus without complications; Essential (primary) hypertension; E11.9
  Chronic obstructive pulmonary disease with (acute) exacerbation; Parkinson's disease
  Wolff-Parkinson-White syndrome; Charles Bonnet syndrome; Bundle of His; Hashimoto thyroiditis
  Hemoglobin A1c/Hemoglobin.total in Blood; Glucose [Mass/volume] in Serum or Plasma; E. coli
  24 HR metformin hydrochloride 500 MG Extended Release Oral Tablet [Glumetza]; Insulin Glargine
  Black or African American; Native Hawaiian or Other Pacific Islander; Never Married; Lives alone
  New Hampshire; West Virginia; Sri Lanka; entered-in-error; Married-civ-spouse; mg/dL; Former smoker
  Left against medical advice; Skilled Nursing Facility; Nurse Practitioner; White blood cell count
  Heparin IV 25000 units
  Essentielle Hypertonie; Insuficiencia cardíaca crónica; Diabète de type 2; 2型糖尿病; Астма
`)
const TEMPLATES = listOf(`
  @; Asthma, @; Brought in by her neighbour @; per @; d/w @ re chest pain; @ has fever; @ hip fracture
  cough, wife @ at bedside; Headache (@); Sturz, Tochter @ informiert; Dolor torácico, avisar a @
  Chute, prévenir @; Ból głowy, kontakt @; Kaatui kotona, naapuri @
`)
const NOTES = listOf(`
  Cough for a week; Fell at home; Dr Hollowell; Dr.Brown aware; ask Orla; 14 Tamarind Close; Mark Brown
  Daughter will collect at five; Rash started after new soap; Feels better; f/u w/ Okonkwo
  92F fall; 101 M, chest pain
  chart number 4471902; Stroke on 3 March; 94 yo with chest pain; Transferred from Wexcombe
  Quillfeather,Orla; Упала дома, привезла соседка Ольга; Иван Петров; 邻居王小明送来
  山田さんと来院; 이웃 김민수가 데려옴; أحضرها جارها أحمد
  पड़ोसी राम लेकर आए; Την έφερε η Μαρία
`)
const CASES = [String, (text) => text.toUpperCase(), (text) => text.toLowerCase()]
const NOTE = 'Sent by Dr Hollowell'

async function run(t, files, columns, rows = 'Row') {
  const mapping = readMapping({
    version: 1,
    rows,
    columns: columns.map((column, at) => ({ name: `c${at}`, role: 'sensitive', ...column })),
  })
  let csv = ''
  const input = { sources: [t.testdir(files)], mapping, asOf: { year: 2026, month: 6, day: 1 } }
  const report = await deidentifyFiles(input, { write: async (text) => void (csv += text) })
  const cells = csv.replaceAll('"', '').split('\r\n').slice(1, -1)
  return {
    cells,
    report,
    method: methodOf(mapping, report),
    text: formatDeidentifyReport(report, mapping),
  }
}
const csvOf = (cells) =>
  ['x', ...cells].map((cell, at) => formatCsvRecord([at ? 'f' : 'sex', cell])).join('')
const runColumn = (t, cells, more = {}) =>
  run(t, { 'a.csv': csvOf(cells) }, [{ path: 'x', ...more }])

t.test('labels and notes are told apart in any case', async (t) => {
  t.ok(isFreeText('Asthma - Hansen'), 'a lone surname needs its capital')
  for (const spell of CASES) {
    t.strictSame(LABELS.map(spell).filter(isFreeText), [])
    t.strictSame(
      NOTES.map(spell).filter((note) => !isFreeText(note)),
      [],
    )
  }
})

t.test(
  'a planted name is recognised and removed, and the shared labels around it stay',
  async (t) => {
    const syllables = fc.array(fc.constantFrom('ko', 'zu', 'bra', 'wex', 'dho', 'ñe', 'qui'), {
      minLength: 3,
      maxLength: 4,
    })
    const word = syllables.map((parts) =>
      parts.join('').replace(/^./, (first) => first.toUpperCase()),
    )
    const note = fc
      .tuple(fc.constantFrom(...TEMPLATES), word, word, fc.constantFrom(...CASES))
      .map(([template, given, family, spell]) => spell(template.replace('@', `${given} ${family}`)))
    await t.resolves(fc.assert(fc.property(note, isFreeText), { seed: 1, numRuns: 2_000 }))
    const planted = fc.tuple(note, fc.nat(LABELS.length), fc.integer({ min: 1, max: 9 }))
    for (const [text, at, repeats] of await fc.sample(planted, { seed: 2, numRuns: 10 })) {
      const around = (cell) =>
        Array(10)
          .fill(LABELS)
          .flat()
          .toSpliced(at, 0, ...Array(repeats).fill(cell))
      t.strictSame((await runColumn(t, around(text))).cells, around(''), text)
    }
  },
)

t.test('a column of complaints is removed, and the summary names it', async (t) => {
  const file = readFileSync(join(import.meta.dirname, '../../cases/free-text/free-text.csv'))
  const { cells, text } = await run(t, { 'a.csv': file }, [{ path: 'chief_complaint' }])
  t.strictSame(cells, ['', '', '', ''])
  t.match(text, /narratives and free text +4 +4\n[^]*c0: 4 values were removed as rare/)
})

t.test('one note is found alone, and after thousands of codes', async (t) => {
  t.strictSame((await runColumn(t, [NOTE])).cells, [''])
  const codes = Array.from({ length: 2_500 }, (_, row) => `J45.${row % 3}`)
  const { cells, method } = await runColumn(t, [...codes, NOTE], { system: 'icd-10' })
  t.strictSame([cells.join(), method], [[...codes, ''].join(), 'safe-harbor'])
})

t.test('people are counted across files', async (t) => {
  const usual = Array(5).fill('Chest pain')
  const files = {
    'a.csv': csvOf([...usual, '4471902', 'the mayor']),
    'b.csv': csvOf([NOTE, ...usual]),
  }
  const { cells, report } = await run(t, files, [{ path: 'x' }])
  t.strictSame(cells.filter(Boolean), [...usual, ...usual])
  t.hasStrict(report.columns[0], { freeText: 3, missing: 3 })
})

t.test('a table that keeps free text never claims Safe Harbor', async (t) => {
  const { cells, text, method } = await runColumn(t, [NOTE, 'call 555-175-3568'], {
    freeText: 'keep',
  })
  t.strictSame([cells, method], [[NOTE, ''], 'needs-expert-determination'])
  t.match(text, /c0: 1 value was kept as free text/)
  t.notMatch(text, /Safe Harbor/)
})

t.test('a note is removed from any FHIR element, and no older value takes its place', async (t) => {
  const observation = (text, at) => ({
    resourceType: 'Observation',
    id: `o${at}`,
    status: 'final',
    subject: { reference: 'Patient/p' },
    effectiveDateTime: `202${at}-01-01`,
    code: { coding: [{ code: text, display: text }] },
    valueQuantity: { value: 1, unit: text },
    extension: [{ url: 'https://ward.example/why', valueCode: text }],
  })
  const resources = [
    { resourceType: 'Patient', id: 'p' },
    ...['Body weight', NOTE].map(observation),
  ]
  const paths = [
    'code.coding.display',
    'code.coding.code',
    'valueQuantity.unit',
    'extension.valueCode',
  ]
  const columns = paths.flatMap((path) =>
    ['all', 'last'].map((pick) => ({ from: 'Observation', path, pick, values: ['Body weight'] })),
  )
  const files = { 'a.ndjson': resources.map((each) => JSON.stringify(each)).join('\n') }
  t.strictSame((await run(t, files, columns, 'Patient')).cells, [
    paths.map(() => 'Body weight,').join(),
  ])
})

const TERSE = listOf(`
  Unable to weight bear after football; Known to social services; Cut finger slicing bread
  Police in attendance; Interpreter needed for next visit; Not seen, left before triage
`)

t.test('a name or a street is found with any mark between its words', async (t) => {
  const joined = [
    'Smith John',
    'john smith',
    'JOHN SMITH',
    '14 tamarind close',
    'Asthma Orla Quillfeather',
  ].flatMap((text) => [';', '; ', '|', '_', '-'].map((mark) => text.replaceAll(' ', mark)))
  t.strictSame(
    [...joined, 'John Smith test positive', 'Springfield IL 62704', 'Bath BA1 2QT'].filter(
      (text) => !isFreeText(text),
    ),
    [],
  )
  t.notOk(['White;Black', 'Asthma; Gout', 'Self-emp-not-inc', 'J45|E11'].some(isFreeText))
})

t.test('a column of terse notes or of surnames is removed as a whole', async (t) => {
  const surnames = listOf('Quillfeather; Okonkwo; HOLLOWELL; Smith; Adeyemi; Baker')
  for (const values of [TERSE, surnames, Array(9).fill(surnames).flat()]) {
    t.notOk(values.some(isFreeText))
    t.strictSame((await runColumn(t, values)).cells.filter(Boolean), [])
  }
})

t.test('a shared value that the mapping does not list rules out Safe Harbor', async (t) => {
  const values = listOf('Chest pain; Asthma; Some college')
  t.equal((await runColumn(t, values, { values })).method, 'safe-harbor')
  for (const value of [...TERSE, NOTE, 'Quillfeather', 'Chest pain 95M']) {
    const all = [...values, ...Array(10).fill(value)]
    const { cells, method, text } = await runColumn(t, all, { values })
    t.strictSame([cells, method], [all, 'needs-review'], value)
    t.match(text, /method: none yet.*c0/)
    t.notMatch(text, /Safe Harbor/)
  }
})
