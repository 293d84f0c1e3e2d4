// What a study on the ordinary consent leaves out, and how it says so.
import * as fc from 'fast-check'
import t from 'tap'
import { listedCodes } from '../../../add-ons/studies/datasets/criteria.ts'
import { findingsOf, smallCohortText } from '../../../add-ons/studies/datasets/findings.ts'
import { demandLevelFits, textWithout } from '../../../add-ons/studies/datasets/level.ts'
import { parseStudy } from '../../../add-ons/studies/datasets/study-file.ts'
import { codeMatcher, recordTerms } from '../../../add-ons/studies/datasets/terms.ts'
import { unreadFlag } from '../../../add-ons/studies/datasets/tallies.ts'
import { unreadWarnings } from '../../../add-ons/studies/datasets/unread.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { stayCopyOf } from '../../../interop/labels/stay-copy.ts'
import { coding, concept, DIABETES, stay, studyOf } from './one-patient.ts'

const labeller = createLabeller()
const DEPRESSION = 'http://hl7.org/fhir/sid/icd-10-cm|F32.9'
const uncited = () => ({ cites: new Map(), labelledAs: [] })
const mixed = { event: 'diagnosis', codes: [DIABETES, DEPRESSION] }
const withCohort = (cohort, more) =>
  parseStudy(JSON.stringify({ ...studyOf({ kind: 'sex' }), cohort, ...more }))

t.test('a study runs without its sensitive codes', async (t) => {
  const inSet = (codes, own) =>
    withCohort({ has: [{ codeSet: 'set', codes: own }] }, { codeSets: [{ name: 'set', codes }] })
  for (const study of [
    withCohort({ has: [mixed] }),
    inSet(mixed.codes),
    inSet([DEPRESSION], [DIABETES]),
  ]) {
    const unread = demandLevelFits(study, labeller)
    t.strictSame(unread, [DEPRESSION])
    t.strictSame(listedCodes(parseStudy(textWithout(study, unread))), [DIABETES])
    const site = { day: '2026-01-01', counts: [], flags: unread.map(unreadFlag) }
    const { warnings, matches } = findingsOf(study, [site], [])
    t.match(warnings[0], /runs without these sensitive codes of cohort.has.0: .*F32.9/)
    t.strictSame(matches, [{ code: DIABETES, patients: null }], 'an unread code has no count')
  }
})

t.test('every negative position is warned of', async (t) => {
  for (const [cohort, isExclusion] of [
    [{ has: [mixed] }, false],
    [{ lacks: [mixed] }, true],
    [{ has: [{ none: [mixed] }] }, true],
    [{ has: [{ ...mixed, atMost: 1 }] }, true],
    [{ lacks: [{ none: [mixed] }] }, false],
  ]) {
    const [first] = unreadWarnings(withCohort(cohort), [DEPRESSION])
    t.equal(first.startsWith('The exclusion'), isExclusion, JSON.stringify(cohort))
  }
})

t.test('a criterion that loses most of its codes is warned of', async (t) => {
  const study = withCohort({ has: [{ codes: [...mixed.codes, 'ICD-10-CM|F33.1'] }] })
  t.match(unreadWarnings(study, demandLevelFits(study, labeller))[0], 'Most codes of cohort.has.0')
})

t.test('a small cohort at level R is put down to the consent', async (t) => {
  const study = withCohort({ has: [mixed] }, { privacy: { confidentiality: 'R' } })
  const tallies = { removed: new Map([['cohort.has.0', 5]]), flags: [] }
  const text = smallCohortText(study, tallies, { cohort: 0, needed: 2 })
  t.match(text, 'needs a consent to sensitive records')
  t.notMatch(text, 'cohort.has.0')
})

t.test('the copy of a stay holds no sensitive code and no text in any shape', async (t) => {
  const planted = fc.constantFrom(concept(DEPRESSION), { text: 'MARK' }, concept(DIABETES))
  const item = fc.oneof(
    planted,
    planted.map((code) => ({ resourceType: 'Condition', id: 'c', code, note: [{ text: 'MARK' }] })),
    fc.nat(3).map((rank) => ({ rank, condition: { reference: '#c', display: 'MARK' } })),
    fc.jsonValue({ maxDepth: 2 }),
  )
  const field = fc.constantFrom(
    'reasonCode',
    'diagnosis',
    'contained',
    'type',
    'extension',
    'partOf',
  )
  const fields = fc.dictionary(field, fc.oneof(item, fc.array(item, { maxLength: 3 })))
  const copies = (await fc.sample(fields, { seed: 64, numRuns: 1000 })).flatMap(
    (each) => stayCopyOf({ ...stay('2020-01-01'), ...each }, labeller, uncited) ?? [],
  )
  t.ok(copies.length > 100)
  t.notMatch(JSON.stringify(copies), /MARK|F32/)
})

t.test('a prefix does not bring back a code that the study runs without', async (t) => {
  const codes = ['ICD-10-CM|Z11', 'ICD-10-CM|Z11.4']
  const study = withCohort({ has: [{ codeSet: 'set' }] }, { codeSets: [{ name: 'set', codes }] })
  const rest = parseStudy(textWithout(study, demandLevelFits(study, labeller)))
  const matches = (code) => codeMatcher(rest, rest.cohort.has[0])(recordTerms([coding(code)]))
  t.strictSame([codes[1], 'ICD-10-CM|Z11.1'].map(matches), [[], [codes[0]]])
})

t.test('the copy of a stay does not name a diagnosis that it leaves out', async (t) => {
  const contained = Object.entries({ kept: DIABETES, depression: DEPRESSION }).map(
    ([id, code]) => ({ resourceType: 'Condition', id, code: concept(code) }),
  )
  const reasonReference = contained.map(({ id }) => ({ reference: `#${id}` }))
  const diagnosis = reasonReference.map((condition) => ({ condition }))
  const { json } = stayCopyOf(
    { ...stay('2020-01-01'), contained, diagnosis, reasonReference },
    labeller,
    uncited,
  )
  t.strictSame([json.diagnosis, json.reasonReference], [[diagnosis[0]], [reasonReference[0]]])
})

t.test('a stay gets no copy that would crowd its descriptor', async (t) => {
  const copyWith = (length) => {
    const diagnosis = Array.from({ length }, (_, at) => ({
      condition: { reference: `Condition/${String(at).padStart(36, '0')}` },
    }))
    return stayCopyOf({ ...stay('2020-01-01'), diagnosis }, labeller, uncited)
  }
  t.ok(copyWith(100))
  t.equal(copyWith(500), undefined)
})
