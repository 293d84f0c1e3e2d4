// What a researcher learns beside a table and from a count, and what stays hidden.
import t from 'tap'
import { totalCount, withNoise } from '../../../add-ons/studies/datasets/count.ts'
import {
  findingsOf,
  noisyMatches,
  siteFindings,
  smallCohortText,
} from '../../../add-ons/studies/datasets/findings.ts'
import { studySections } from '../../../add-ons/studies/datasets/report.ts'
import { parseStudy } from '../../../add-ons/studies/datasets/study-file.ts'
import { flagsOfOutcome, tally } from '../../../add-ons/studies/datasets/tallies.ts'
import { seededBytes, uniformFromBytes } from '../../../privacy/dp/uniform.ts'

const DIABETES = 'http://snomed.info/sct|44054006'
const STROKE = 'http://snomed.info/sct|230690007'
const HBA1C = 'http://loinc.org|4548-4'
const studyOf = (changes = {}) =>
  parseStudy(
    JSON.stringify({
      name: 'sugar',
      title: 'Blood sugar',
      description: 'We compare blood sugar by sex.',
      sites: [1, 2, 3],
      cohort: { ageMin: 18, has: [{ codes: [DIABETES] }] },
      columns: [
        { name: 'sex', kind: 'sex' },
        { name: 'stroke', kind: 'presence', codes: [STROKE] },
        { name: 'hba1c', kind: 'measurement', codes: [HBA1C], unit: '%', min: 4, max: 15, step: 1 },
      ],
      privacy: { k: 5, siteFloor: 3 },
      ...changes,
    }),
  )
const STUDY = studyOf()
const seeded = () => uniformFromBytes(seededBytes(Uint8Array.of(1)).bytes)
const outcome = (patient, removedBy, matched = []) => ({ patient, removedBy, matched, flags: [] })
const site = (cells, epsilon = 0.5) => ({ cells, epsilon, countsLeft: 1 })

t.test('a merged patient is in one cell, and counts once for a code', async (t) => {
  const { removed, matches } = tally([
    outcome('ana', 'cohort.age', [HBA1C]),
    outcome('ben', 'cohort.age'),
    outcome('ana', null, [HBA1C]),
    outcome('ben', 'cohort.has.0'),
  ])
  t.strictSame([[...removed], [...matches]], [[['cohort.age', 1]], [[HBA1C, 1]]])
})

t.test('the margin holds 95 % of the noise of sites that differ in epsilon', async (t) => {
  const uniform = seeded()
  const zeros = Array(2000).fill(0)
  const [first, second] = [0.5, 2].map((epsilon) => withNoise(zeros, epsilon, uniform))
  const { margin } = totalCount(STUDY, [site([0, 0, 0], 0.5), site([0, 0, 0], 2)])
  const outside = first.filter((noise, at) => Math.abs(noise + second[at]) > margin).length
  t.ok(outside > 20 && outside <= 100, `${outside} of 2,000 lie outside ±${margin}`)
})

t.test('small counts are hidden whatever k is, and an empty cohort names its cause', async (t) => {
  const counted = totalCount(STUDY, [site([20, 300, 9]), site([-2, 200, 1]), site([4, 100, 1])])
  t.strictSame(
    [counted.steps.map(({ removed }) => removed), counted.cohort, counted.hiddenBelow],
    [[22, 600], null, 12],
  )
  t.match(counted.warnings, [/Few patients or none are left after cohort.has.0.*44054006/])
  const lax = totalCount(studyOf({ sites: [1], privacy: { k: 2 } }), [site([4, 0, 5], 10)])
  t.strictSame([lax.steps[0].removed, lax.cohort, lax.warnings], [null, 5, []])
})

t.test('a site sends no match count below its floor, and no exact ones', async (t) => {
  const exact = new Map(Array.from({ length: 600 }, (_, at) => [`code ${at}`, 1 + (at % 6)]))
  const sent = noisyMatches(STUDY, exact, seeded())
  t.ok(sent.every(([code, count]) => count >= 3 && exact.get(code) >= 3))
  t.ok(sent.filter(([code, count]) => count !== exact.get(code)).length > 100)
})

t.test('spellings of one code share their noise', async (t) => {
  const spelt = (_, dots) => [`http://hl7.org/fhir/sid/icd-10-cm|E11${'.'.repeat(dots)}9`, 50]
  const sent = noisyMatches(STUDY, new Map(Array.from({ length: 100 }, spelt)), seeded())
  t.equal(sent.length, 100)
  t.equal(new Set(sent.map(([, count]) => count)).size, 1)
})

t.test("a site does not tell that one patient's record meets a criterion", async (t) => {
  const flagsOf = (...patients) =>
    tally(
      patients.map((patient) => ({ ...outcome(patient, null), flags: ['met a', 'value unit b'] })),
      2,
    ).flags
  t.strictSame(flagsOf('ana'), ['value unit b'])
  t.strictSame(flagsOf('ana', 'ana'), ['value unit b'], 'nor if she has two accounts')
  t.strictSame(flagsOf('ana', 'ben'), ['met a', 'value unit b'])

  const first = { day: '2026-01-01', counts: [], flags: ['met a', 'value unit b'] }
  const later = siteFindings(first, ['met c', 'value conflict b'])
  t.strictSame(later.flags, ['met a', 'value conflict b'], 'a further table shows no change')
})

t.test('the report names what matched nobody and what could not be used', async (t) => {
  const flags = flagsOfOutcome({
    met: ['cohort.has.0', 'columns.2'],
    warnings: [{ column: 'hba1c', reason: 'comparator', isEmpty: true }],
  })
  const sites = [
    { day: '2026-01-02', flags, counts: [[DIABETES, 30]] },
    { day: '2026-01-01', flags: [], counts: Object.entries({ [DIABETES]: 12, [HBA1C]: 4 }) },
  ]
  const findings = findingsOf(STUDY, sites, ['stroke'])
  t.strictSame(
    findings.matches.map(({ patients }) => patients),
    [42, null, null],
  )
  t.equal(findings.warnings.length, 3)
  t.match(findings.warnings, [
    /Every row says "no" in the column stroke/,
    /Counted per site, few or no consenting patients had a record for the column stroke.*230690007/,
    /The column hba1c is empty where the result is a limit/,
  ])
  const { text } = studySections(STUDY, findings)
  t.match(text, '&#34;&#62;14&#34;', 'text is escaped')
  t.match(text, /no record above confidentiality N/)
  t.match(text, /as few as 2 of them. To guarantee 5 people, set k to 13/)
  t.notMatch(studySections(studyOf({ sites: [1] }), undefined).text, /two rows/)
})

t.test('a code that cannot exist is named in the findings and in a count', async (t) => {
  const study = studyOf({ cohort: { has: [{ codes: ['http://loinc.org|45484'] }] } })
  const { warnings } = findingsOf(study, [{ day: '2026-01-01', flags: [], counts: [] }], [])
  t.match(warnings.at(-1), /45484/)
  t.match(totalCount(study, [site([50, 50])]).warnings, [/45484/])
})

t.test('a small cohort is explained by its step, without a count', async (t) => {
  const textOf = (removed, flags) =>
    smallCohortText(STUDY, { removed: new Map(Object.entries(removed)), flags }, SMALL)
  const SMALL = { cohort: 0, needed: 3 }
  t.match(
    textOf({ 'cohort.age': 9, 'cohort.has.0': 7 }, []),
    /few or none have a record for cohort.has.0/,
  )
  t.match(
    textOf({ 'cohort.has.0': 7 }, ['met cohort.has.0']),
    /too few are left after cohort.has.0/,
  )
  t.match(textOf({ 'cohort.age': 9, 'cohort.has.0': 2 }, []), /too few are left after cohort.age/)
  t.equal(textOf({ 'cohort.age': 2 }, []), 'fewer than 3 consenting patients are in the cohort')
})
