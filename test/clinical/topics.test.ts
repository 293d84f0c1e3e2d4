// Checks our codes and names against SNOMED's Global Patient Set and the value sets of the IPS.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import t from 'tap'
import { emergencyKindOf } from '../../clinical/emergency-kind.ts'
import { summarize } from '../../clinical/summary/summarize.ts'
import * as conditions from '../../clinical/terminology/conditions.ts'
import { STATES } from '../../clinical/terminology/lasting-states.ts'
import * as procedures from '../../clinical/terminology/procedures.ts'
import { isAbout, extractTerms } from '../../clinical/terminology/topics.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'

const folder = corpusPath('terminology')
const skip = !folder && CORPUS_ABSENT
const load = (name) => JSON.parse(String(gunzipSync(readFileSync(join(folder, `${name}.json.gz`)))))

t.test('the published name of each code is of its topic', { skip }, async (t) => {
  const concepts = [
    ...load('snomed-gps').compose.include[0].concept,
    ...['problems', 'procedures', 'medical-devices'].flatMap(
      (name) => load(`ips-${name}`).expansion.contains,
    ),
  ]
  const names = new Map(concepts.map(({ code, display }) => [code, display]))
  const ours = Object.values({ ...conditions, ...procedures, STATES })
    .flat()
    .flatMap((topic) => (topic.snomed?.split(/,\s+/) ?? []).map((code) => ({ topic, code })))
  const published = ours.filter(({ code }) => names.has(code))
  t.ok(published.length > ours.length / 2, `${published.length} of ${ours.length} are published`)
  const wrong = published.filter(
    ({ topic, code }) => !isAbout(topic, extractTerms(names.get(code))),
  )
  t.strictSame(
    wrong.map(({ code }) => `${code} ${names.get(code)}`),
    [],
  )
})

t.test('published allergies are allergies, and allergic diseases are not', { skip }, async (t) => {
  const all = load('ips-problems').expansion.contains
  const kinds = (pattern) =>
    new Set(
      all
        .filter(({ display }) => pattern.test(display))
        .map((coding) =>
          emergencyKindOf({ resourceType: 'Condition', code: { coding: [coding] } }),
        ),
    )
  t.strictSame(kinds(/^Allergy to/), new Set(['allergy']))
  t.strictSame(kinds(/allergic (?:rhinitis|asthma|conjunctivitis)/i), new Set([undefined]))
})

t.test('no published implant is taken for equipment', { skip }, async (t) => {
  const implants = load('ips-medical-devices').expansion.contains.filter(({ display }) =>
    /implant|stent|valve|pacemaker|shunt/i.test(display),
  )
  const missed = implants.filter(
    (coding) =>
      !emergencyKindOf({ resourceType: 'Device', patient: {}, type: { coding: [coding] } }),
  )
  t.ok(implants.length > 0)
  t.strictSame(missed, [])
})

t.test("other senders' wordings reach their lists", async (t) => {
  const summaryOf = (json) =>
    summarize([{ json, source: 'City', record: '1' }], { nowMs: Date.parse('2026-12-28') })
  const named = (text, resourceType = 'Condition') => ({ resourceType, code: { text } })
  const coding = [{ system: 'http://hl7.org/fhir/sid/icd-10-cm', code: 'Z88.2' }]
  const provision = { type: 'deny', code: [{ text: 'Blood transfusion' }] }
  const shows = (json, list, text) => t.match(summaryOf(json)[list], [{ text }], text)
  shows(named('Heparin-induced thrombocytopenia'), 'alerts', 'Heparin')
  shows(named('Niet reanimeren'), 'codeStatus', 'Niet')
  shows(named('s/p mechanical AVR'), 'implants', 'AVR')
  shows(named('Splenektomie', 'Procedure'), 'operations', 'Splenektomie')
  shows(
    { ...named('Meropenem', 'Observation'), valueString: 'sensibel' },
    'cultures',
    'Susceptible',
  )
  shows({ resourceType: 'Condition', code: { coding } }, 'allergies', 'sulfonamides')
  shows({ resourceType: 'Consent', status: 'active', provision }, 'codeStatus', 'No Blood')
  const { patient } = summaryOf({
    resourceType: 'Patient',
    deceasedDateTime: '1970-01-01T00:00:00Z',
  })
  t.notMatch(patient.text, 'DIED')
})

t.test('a pacemaker stands above a device of unknown kind', async (t) => {
  const entries = ['Acme 3', 'Rollstuhl', 'Pacemaker'].map((text) => ({
    json: { resourceType: 'Device', patient: {}, type: { text } },
    source: 'City',
    record: text,
  }))
  const { implants } = summarize(entries, { nowMs: Date.parse('2026-12-28') })
  t.strictSame(
    implants.map(({ name }) => name),
    ['Pacemaker', 'Acme 3'],
  )
})
