// What ATLAS definitions become, what is refused, and the guide's example.
import { spawnSync } from 'node:child_process'
import { readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { importDefinition } from '../../../add-ons/studies/datasets/atlas/import.ts'
import { parseStudy } from '../../../add-ons/studies/datasets/study-file.ts'
import { expandConceptSets } from '../../../add-ons/studies/datasets/vocabulary/expand.ts'
import { parseSentStudy } from '../../../add-ons/studies/gateway/sent-study.ts'
import { countImports } from '../../conformance/phenotypes/count.ts'

const ROOT = join(import.meta.dirname, '../../..')
const TEXT = readFileSync(join(ROOT, 'examples/study/atlas/confirmed-diabetes.json'), 'utf8')
const imported = (text, expand = expandConceptSets) =>
  importDefinition(text, { name: 's', sites: [1], expand })

/** The example with other values at these dotted paths. */
function edited(changes) {
  const definition = JSON.parse(TEXT)
  for (const [path, value] of Object.entries(changes)) {
    const keys = path.split('.')
    keys.slice(0, -1).reduce((inner, key) => inner[key], definition)[keys.at(-1)] = value
  }
  return JSON.stringify(definition)
}
const cohortOf = async (changes) => (await imported(edited(changes))).study.cohort
const refusalsOf = (changes) =>
  cohortOf(changes).then(
    () => [],
    (error) => error.details?.refusals ?? Promise.reject(error),
  )

const ENTRY = 'PrimaryCriteria.CriteriaList.0.ConditionOccurrence'
const GROUP = 'InclusionRules.1.expression'
const STAY = `${GROUP}.CriteriaList.0`

t.test("the guide's commands write the study that the guide shows", async (t) => {
  const guide = readFileSync(join(ROOT, 'docs/researchers/published-definitions.md'), 'utf8')
  const block = (language) => guide.split(`\`\`\`${language}\n`)[1].split('```')[0]
  const cwd = t.testdir()
  symlinkSync(join(ROOT, 'examples'), join(cwd, 'examples'))
  const [written, checked, outcome, covariate] = guide
    .match(/^stele .*/gm)
    .map((line) =>
      spawnSync(join(ROOT, 'node/stele'), line.split(' ').slice(1), { cwd, encoding: 'utf8' }),
    )
  t.match(written, { status: 0, stderr: /note: .*does not use CollapseSettings/ })
  t.match(checked, { status: 0, stdout: /at least 6.5 as written in %/ })
  t.match(outcome, { status: 0, stdout: /first new episode from day 1 up to day 1800/ })
  t.match(covariate, { status: 0, stdout: /an episode is under way up to day 0/ })
  t.equal(parseStudy(readFileSync(join(cwd, 'diabetes.yaml'), 'utf8')).columns.length, 4)
  t.match(readFileSync(join(cwd, 'diabetes.yaml'), 'utf8'), block('yaml'))
})

t.test("WebAPI's wrappers and a byte order mark change nothing", async (t) => {
  const { study, yaml } = await imported(TEXT)
  t.strictSame(parseStudy(yaml), study)
  for (const expression of [TEXT, JSON.parse(TEXT)]) {
    const wrapped = await imported(
      `\uFEFF${JSON.stringify({ id: 7, name: 'A\u001b\nB', expression })}`,
    )
    t.strictSame([wrapped.study.title, wrapped.study.cohort], ['A B', study.cohort])
  }
})

t.test('the earliest limit decides which rules choose the index event', async (t) => {
  const additional = { Type: 'ALL', DemographicCriteriaList: [{ Gender: [{ CONCEPT_ID: 8532 }] }] }
  for (const [changes, expected] of [
    [{ 'PrimaryCriteria.PrimaryCriteriaLimit.Type': 'Last' }, ['last', 2, 2]],
    [{}, ['first', 3, 1]],
    [{ 'QualifiedLimit.Type': 'All', 'ExpressionLimit.Type': 'Last' }, ['last-qualifying', 2, 2]],
    [{ AdditionalCriteria: null }, ['first-qualifying', 2, 1]],
  ]) {
    const { index, has } = await cohortOf({ AdditionalCriteria: additional, ...changes })
    t.strictSame([index.pick, index.where.length, has.length], expected)
  }
})

t.test('counts, windows, dates and groups keep their meaning', async (t) => {
  const stay = {
    event: 'visit',
    codeSet: 'hospital-stay',
    window: { from: -30, to: -1 },
    codes: [],
  }
  const some = { Type: 2, Count: 1 }
  const ruleOf = async (occurrence, more) =>
    (await cohortOf({ [`${STAY}.Occurrence`]: occurrence, ...more })).has[1]
  t.strictSame(await ruleOf({ Type: 0, Count: '2' }), {
    ...stay,
    atLeast: 2,
    atMost: 2,
    count: 'records',
  })
  t.strictSame(await ruleOf({ Type: 2, Count: 2, IsDistinct: true, CountColumn: 'START_DATE' }), {
    ...stay,
    atLeast: 2,
  })
  const end = { Start: { Days: 0, Coeff: -1 }, End: { Coeff: 1 } }
  t.strictSame(await ruleOf(some, { [`${STAY}.EndWindow`]: end }), {
    ...stay,
    timing: [{ of: 'end', from: 0 }],
  })
  const atMost = {
    [`${GROUP}.Type`]: 'AT_MOST',
    [`${GROUP}.Count`]: 1,
    [`${GROUP}.Groups`]: [{ Type: 'ANY' }],
  }
  t.strictSame(await ruleOf(some, atMost), { none: [stay], codes: [] }, 'an empty group is met')
  const later = await cohortOf({
    [`${ENTRY}.OccurrenceStartDate`]: { Op: 'gt', Value: '2019-12-31' },
  })
  t.equal(later.index.since, '2020-01-01')
})

t.test('all that cannot be translated is refused at once, by name and place', async (t) => {
  const changes = { [`${ENTRY}.ProviderSpecialty`]: [{}], [`${STAY}.Criteria`]: { DrugEra: {} } }
  t.strictSame(await refusalsOf(changes), [
    { place: ENTRY, reason: 'ProviderSpecialty cannot be translated' },
    { place: `${STAY}.Criteria`, reason: 'DrugEra cannot be translated' },
  ])
  const counts = await countImports([{ text: TEXT }, { text: edited(changes) }])
  t.strictSame([counts.withRules, counts.reasons.length], [{ imported: 1, refused: 1 }, 2])
  const concept = { CONCEPT_ID: 1, VOCABULARY_ID: 'SNOMED', CONCEPT_CODE: '44054006' }
  const [{ reason }] = await refusalsOf({ 'ConceptSets.0.expression.items.0.concept': concept })
  t.match(reason, /"Type 2 diabetes": .*--vocabulary/)
})

t.test('sensitive codes are named, and raise the level only if a set has no others', async (t) => {
  const item = { concept: { VOCABULARY_ID: 'ICD10CM', CONCEPT_CODE: 'B20' } }
  for (const [at, level] of ['V', 'N'].entries()) {
    const { yaml, notes } = await imported(
      edited({ [`ConceptSets.0.expression.items.${at}`]: item }),
    )
    t.equal(parseStudy(yaml).privacy.confidentiality, level)
    t.match(notes.at(-1), /B20/)
  }
})

const nodesOf = (value, prefix = '') =>
  Object.entries(typeof value === 'object' ? value : {}).flatMap(([key, inner]) => [
    { path: prefix + key, isObject: inner.constructor === Object },
    ...nodesOf(inner, `${prefix}${key}.`),
  ])
const NODES = nodesOf(JSON.parse(TEXT))

t.test('an unknown field is refused in every object that holds a rule', async (t) => {
  for (const { path, isObject } of NODES) {
    if (!isObject || /concept$|Unit|Collapse/.test(path)) continue
    const expected = [{ place: path, reason: 'Novel cannot be translated' }]
    t.strictSame(await refusalsOf({ [`${path}.Novel`]: false }), expected, path)
  }
})

t.test('a damaged definition is imported or refused, and never crashes', async (t) => {
  const damage = fc.oneof(fc.jsonValue({ maxDepth: 2 }), fc.integer())
  const property = fc.property(fc.constantFrom(...NODES), damage, async ({ path }, value) =>
    Array.isArray(await refusalsOf({ [path]: value })),
  )
  await t.resolves(fc.assert(property, { seed: 64, numRuns: 300 }))
})

t.test('a gateway reads a study with 60,000 codes, and refuses a larger one', async (t) => {
  const withCodes = (length, ...more) => {
    const codes = Array.from({ length }, (_, at) => `http://hl7.org/fhir/sid/ndc|${1e10 + at}`)
    const cohort = { has: [{ event: 'medicine', codeSet: 'drugs' }] }
    const head = {
      name: 's',
      title: 's',
      description: 's',
      sites: [1],
      columns: [{ name: 'sex', kind: 'sex' }],
    }
    return parseSentStudy(
      JSON.stringify({
        ...head,
        cohort,
        codeSets: [{ name: 'drugs', codes: [...codes, ...more] }],
      }),
    )
  }
  t.equal(withCodes(60_000).codeSets[0].codes.length, 60_000)
  for (const faulty of [7, null, '', 'no system', 'a|\uFFFD'])
    t.throws(() => withCodes(3_000, faulty), { code: 'STUDY_INVALID' })
  t.throws(() => withCodes(60_001), { code: 'STUDY_INVALID' })
})
