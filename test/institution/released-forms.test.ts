// Goal: a converted resource is looked for in each distinct form that a release stored, and only once.
import t from 'tap'
import { describeArrival, withReleasedForms } from '../../institution/tombstones/arrival.ts'
import { FORMER, IDENTITY } from '../../custodian-api/labels/remnants.ts'
import {
  levelOfRemovedPredecessors,
  withPredecessors,
} from '../../institution/updates/predecessors.ts'
import { mainCodings } from '../../interop/fhir/fields.ts'
import { releasedForms } from '../../interop/updates/identity-form.ts'
import { convert, message, obr, obx } from '../helpers/inputs/hl7v2.ts'
import { simulateReduction } from '../helpers/simulated-reduction.ts'

const converted = convert(message('ORU^R01', obr(), obx('NM', '5')))
/** A result that both releases stored alike. */
const stored = releasedForms(converted.one('Observation')).get('0.4.0')
const recoded = { ...stored, code: { coding: [{ system: 'urn:test', code: 'new' }] } }
const codesOf = (resource) => mainCodings('Observation', resource)
const askedCodes = (resource) =>
  withReleasedForms(describeArrival(resource, codesOf(resource))).map(({ codes }) => codes[0].code)
const namesOf = (resource) =>
  withPredecessors([{ entry: 0, codes: codesOf(resource) }], [resource])[0]

t.test('equal forms are asked about once', async (t) => {
  simulateReduction(t, 'Observation', { language: undefined, code: structuredClone(stored.code) })
  t.same(askedCodes(stored), ['2345-7'])
  t.same(namesOf({ ...stored, language: 'en' }), namesOf(stored))
})

t.test('tombstones are asked about each form with its own codes', async (t) => {
  simulateReduction(t, 'Observation', { code: stored.code })
  t.same(askedCodes(recoded), ['new', '2345-7'])
})

t.test('a resource seeks the remnant that its released form left', async (t) => {
  const remnant = namesOf(stored).alsoCitedAs[0].replace(IDENTITY, FORMER)
  const before = namesOf(recoded)
  t.notOk(before.alsoCites.includes(remnant))
  simulateReduction(t, 'Observation', { code: stored.code })
  t.same(namesOf(recoded), { ...before, alsoCites: [...before.alsoCites, remnant] })
})

t.test('the log is searched for a removed record under the code of each form', async (t) => {
  simulateReduction(t, 'Observation', { code: stored.code })
  const searches = []
  const chart = {
    stored: { log: { head: { erased: true } } },
    levelOfRemovedRecords(tags) {
      searches.push(JSON.stringify(tags))
      return 0
    },
  }
  levelOfRemovedPredecessors({ codes: codesOf(recoded) }, recoded, [chart])
  t.match(searches, [/new/, /2345-7/])
  t.equal(searches.length, 2)
})
