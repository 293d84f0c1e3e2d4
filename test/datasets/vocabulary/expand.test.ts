// Concept sets, expanded with made-up Athena files and without any.
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import * as fc from 'fast-check'
import t from 'tap'
import { readCodeSetFile } from '../../../add-ons/studies/client/code-set.ts'
import { parseStudy } from '../../../add-ons/studies/datasets/study-file.ts'
import { codeMatcher, recordTerms } from '../../../add-ons/studies/datasets/terms.ts'
import {
  expandConceptSet,
  expandConceptSets,
} from '../../../add-ons/studies/datasets/vocabulary/expand.ts'
import { athenaFiles, mappedTo } from './athena-files.ts'

t.setTimeout(300_000)
const concepts = Object.entries({
  1: 'SNOMED|73211009',
  2: 'SNOMED|44054006',
  3: 'SNOMED|46635009',
  4: 'ICD10CM|E11',
  5: 'ICD10CM|E11.9',
  6: 'ICD10CM|E11.2',
  7: 'ICD10CM|E10',
  10: 'ATC|A10B',
  11: 'ATC|A10BA02',
  12: 'RxNorm|6809',
  13: 'RxNorm Extension|OMOP1',
  14: 'NDC|00093104801',
  20: 'CPT4|45378',
  21: 'ICD9Proc|36.1',
  22: 'ICD9CM|361.0',
}).map(([id, text]) => ({
  id: Number(id),
  vocabulary: text.split('|')[0],
  code: text.split('|')[1],
}))
const DESCENDANTS = { 1: [1, 2, 3], 3: [3], 10: [10, 11, 12, 13], 12: [12, 13], 20: [20, 99] }
const FILES = athenaFiles({
  concepts,
  ancestors: Object.entries(DESCENDANTS).flatMap(([id, list]) => list.map((each) => [id, each])),
  relationships: [
    ...Object.entries({ 4: 2, 5: 2, 7: 3, 11: 12, 14: 13 }).map((pair) => mappedTo(...pair)),
    [6, 2, 'Maps to', 'D'],
    [6, 2, 'Maps to value', ''],
  ],
})
const tree = (id, more = {}) => ({
  ...concepts.find((each) => each.id === id),
  includeDescendants: true,
  ...more,
})
const DIABETES = [tree(1), tree(3, { isExcluded: true })]
const bare = (codes = []) => codes.map((code) => code.split('|')[1]).join(' ')
const summary = ({ codes, except }) => `${bare(codes)} - ${bare(except)}`.trim()
const EXPECTED = 'E11 E11.9 44054006 73211009 - E11.2'
const expand = async (folder, items) => (await expandConceptSets([{ items }], { folder }))[0]
function matches(set, system, ...codes) {
  const match = codeMatcher({ codeSets: [{ name: 's', ...set }] }, { codes: [], codeSet: 's' })
  return match(recordTerms(codes.map((code) => ({ system, code })))).length > 0
}

t.test('all sets share the passes, and get descendants, exclusions and source codes', async (t) => {
  const lines = []
  const sets = [
    [{ items: DIABETES }, EXPECTED],
    [{ items: [tree(10)] }, '00093104801 6809 A10B A10BA02 -'],
    [{ items: [tree(10), tree(12, { isExcluded: true })] }, 'A10B - A10BA02'],
    [{ items: [tree(4, { includeDescendants: false })] }, 'E11 - E11.2 E11.9'],
    [{ items: [tree(4)] }, 'E11 E11.2 E11.9 -'],
    [{ items: [tree(21)] }, '36.1 -'],
    [{ items: [tree(3)], isSource: true }, '46635009 -'],
    [{ items: [tree(3, { includeMapped: true })], isSource: true }, 'E10 46635009 -'],
    [{ items: [{ id: 20, vocabulary: '', code: '' }] }, '45378 -'],
  ]
  const options = { folder: t.testdir(FILES), onProgress: (line) => lines.push(line) }
  const found = await expandConceptSets(
    sets.map(([set]) => set),
    options,
  )
  t.strictSame(
    found.map(summary),
    sets.map(([, expected]) => expected),
  )
  t.strictSame(found[0].warnings, [])
  t.equal(lines.length, 6, 'only the two files of concepts are read twice')
})

t.test('a concept that is left out is named', async (t) => {
  const unknown = { id: 77, vocabulary: 'SNOMED', code: '84114007' }
  const { warnings } = await expand(t.testdir(FILES), [tree(12), tree(20), tree(2), unknown])
  t.match(warnings, [
    /lacks .* 84114007/,
    /ANCESTOR has no row .* 44054006/,
    /CONCEPT has no row .* 99/,
    /RxNorm Extension OMOP1/,
  ])
  const few = t.testdir({ 'CONCEPT.csv': FILES['CONCEPT.csv'] })
  t.match(await expand(few, DIABETES), { lacking: /73211009 .* CONCEPT_ANCESTOR/ })
  t.match(await expand(undefined, DIABETES), { lacking: /--vocabulary/ })
  t.match(readCodeSetFile('code,vocabulary\nO1,OMOP Extension').listed.warnings, [/OMOP Extension/])
})

t.test("a database's export gives the same codes", async (t) => {
  const exported = Object.entries(FILES).map(([name, text]) => {
    const csv = text.replaceAll('"Made up, 5', '"two\n""lines"", 5"').replaceAll('\t', ',')
    return [`my-${name.toLowerCase()}.gz`, gzipSync(`\uFEFF${csv.replaceAll('\n', '\r\n')}`)]
  })
  const folder = t.testdir(Object.fromEntries(exported))
  t.equal(summary(await expand(folder, DIABETES)), EXPECTED)
  writeFileSync(join(folder, exported[0][0]), exported[0][1].subarray(0, -20))
  await t.rejects(expand(folder, DIABETES), { message: /my-concept.csv.gz is cut off/ })
})

t.test('a file that is cut within a line is named', async (t) => {
  const folder = t.testdir(FILES)
  const names = fc.constantFrom(...Object.keys(FILES))
  for (const [name, at] of await fc.sample(fc.tuple(names, fc.nat()), { seed: 5, numRuns: 40 })) {
    const cut = FILES[name].slice(0, at % FILES[name].length).replace(/\n$/, '')
    writeFileSync(join(folder, name), cut)
    const said = await expand(folder, DIABETES).then(({ warnings }) => warnings.join(), String)
    t.match(said, name, `${name} after ${cut.length} characters`)
    writeFileSync(join(folder, name), FILES[name])
  }
})

t.test('ICD needs no files, and no code below an excluded one matches', async (t) => {
  const code = fc.stringMatching(/^E1[01][12]{0,3}$/)
  const codes = fc.array(code, { maxLength: 4 })
  const item = (isExcluded) => (each) => ({
    vocabulary: 'ICD10CM',
    code: each,
    isExcluded,
    includeDescendants: true,
  })
  const property = fc.property(codes, codes, codes, (included, excluded, record) => {
    const items = [...included.map(item(false)), ...excluded.map(item(true))]
    const isUnder = (each, list) => list.some((prefix) => each.startsWith(prefix))
    const isWanted = record.some((each) => isUnder(each, included) && !isUnder(each, excluded))
    return matches(expandConceptSet({ items }), 'ICD-10-CM', ...record) === isWanted
  })
  await t.resolves(fc.assert(property, { seed: 7, numRuns: 500 }))
  const items = ['ER', 'IP', 'ERIP'].map((each) => ({ ...item(false)(each), vocabulary: 'Visit' }))
  t.equal(summary(expandConceptSet({ items })), 'ACUTE EMER IMP NONAC -')
})

t.test('a large set lists products in place of their packages', async (t) => {
  const products = Array.from({ length: 700 }, (_, at) => String(500_000_000 + at))
  const codes = products.flatMap((each) => [each, `${each}01`, `${each}02`])
  const set = expandConceptSet({ items: codes.map((code) => ({ vocabulary: 'NDC', code })) })
  t.equal(set.codes.length, 700)
  t.ok(matches(set, 'NDC', '50000-007-02'))
})

t.test("ATLAS's JSON and CSV give the same items", async (t) => {
  const concept = { CONCEPT_ID: 1, VOCABULARY_ID: 'SNOMED', CONCEPT_CODE: '73211009' }
  const csv = 'Concept ID,Concept Code,Vocabulary,Exclude,Descendants\n1,73211009,SNOMED,,TRUE'
  for (const text of [csv, JSON.stringify({ items: [{ concept, includeDescendants: true }] })])
    t.match(readCodeSetFile(text).items, [tree(1)])
  t.throws(() => readCodeSetFile(csv.replace('TRUE', 'WAHR')), { message: /row 2 has "WAHR"/ })
})

t.test("the guide's example runs as printed", async (t) => {
  const root = join(import.meta.dirname, '../../..')
  const guide = readFileSync(join(root, 'docs/researchers/vocabularies.md'), 'utf8')
  const block = (kind) => guide.split(`\`\`\`${kind}\n`)[1].split('```')[0]
  const cwd = t.testdir({
    athena: FILES,
    'diabetes.csv': block('csv'),
    'study.yaml': block('yaml'),
  })
  const env = { ...process.env, PATH: `${join(root, 'node')}:${process.env['PATH']}` }
  const ran = spawnSync('sh', ['-ec', block('sh')], { cwd, env, encoding: 'utf8' })
  t.match(ran, { status: 0, stderr: /reading CONCEPT_ANCESTOR.csv/ })
  const study = parseStudy(readFileSync(join(cwd, 'expanded.json'), 'utf8'))
  t.equal(summary(study.codeSets[0]), EXPECTED)
})
