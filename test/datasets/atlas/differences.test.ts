// Where a study differs from ATLAS, a note of the import or a doubt of the report says so.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { importDefinition } from '../../../add-ons/studies/datasets/atlas/import.ts'
import { dataWarnings } from '../../../add-ons/studies/datasets/findings.ts'
import { flagsOfOutcome } from '../../../add-ons/studies/datasets/tallies.ts'
import { expandConceptSets } from '../../../add-ons/studies/datasets/vocabulary/expand.ts'
import { concept, diagnosis, HBA1C, ONSET, outcomes } from '../studies/one-patient.ts'
import { record, result, stay, STROKE, studyOf } from '../studies/one-patient.ts'

const CASES = join(import.meta.dirname, 'cases')
const SEX = { kind: 'sex' }
const read = (name) => readFileSync(join(CASES, `${name}.json`), 'utf8')

async function differences(text, files = { folder: join(CASES, 'athena') }) {
  const expand = (sets) => expandConceptSets(sets, files)
  const { notes } = await importDefinition(text, { name: 's', sites: [1], expand })
  return notes.filter((note) => note.includes('ATLAS'))
}

t.test('a note names exactly the codes that ATLAS treats differently', async (t) => {
  for (const [name, { absent, present }] of Object.entries(JSON.parse(read('atlas-finds')))) {
    const notes = await differences(read(name))
    t.strictSame(notes.join().match(/(?<= )[A-Z]?\d[\d.]*\d/g), absent ?? present, name)
    t.match(notes, [absent ? /counts .* does not find/ : /leaves out .* still finds/])
    const flat = read(name).replaceAll(/"includeDescendants":\s*true/g, '"includeMapped": false')
    t.match(await differences(flat, {}), [(absent ?? present)[0]], 'also without a vocabulary')
  }
})

t.test('a source code gets no note if ATLAS finds its records too', async (t) => {
  t.strictSame(
    await differences(read('excluded-source').replace('isExcluded', 'includeMapped')),
    [],
  )
  t.strictSame(
    await differences(read('non-standard').replace('CodesetId', 'ProcedureSourceConcept')),
    [],
  )
})

const reasonsOf = ({ doubts = [] }) => doubts.map(({ reason }) => reason).join()
const TESTED = { event: 'result', codes: [HBA1C] }
const DETECTED = 'http://snomed.info/sct|260373001'
const answered = (value) => result('2020-01-01', 0, '', { valueQuantity: undefined, ...value })
const local = (display) => ({ coding: [{ system: 'urn:lab', code: '1', display }] })

t.test('an answer that nearly matches raises a doubt, and its opposite does not', async (t) => {
  const outcomeOf = await outcomes(SEX, { has: [{ ...TESTED, answers: [DETECTED] }] })
  for (const [value, expected] of [
    [{ valueString: 'Detected' }, 'near-match'],
    [{ valueString: 'nachgewiesen' }, 'near-match'],
    [{ valueBoolean: true }, 'near-match'],
    [{ valueCodeableConcept: { text: 'POSITIVE' } }, 'near-match'],
    [{ valueCodeableConcept: local('Detected') }, 'near-match'],
    [{ valueCodeableConcept: concept('http://snomed.info/sct|10828004') }, 'near-match'],
    [{ valueString: 'Not detected' }, ''],
    [{ valueCodeableConcept: local('Negative') }, ''],
    [{ valueCodeableConcept: concept(STROKE) }, ''],
    [{ valueString: 'Detected', code: concept('http://loinc.org|2345-7') }, ''],
  ]) {
    const outcome = outcomeOf(answered(value))
    t.strictSame([outcome.row, reasonsOf(outcome)], [undefined, expected], JSON.stringify(value))
  }
  const coded = answered({ valueCodeableConcept: concept(DETECTED) })
  t.equal(reasonsOf(outcomeOf(coded, answered({ valueString: 'Detected' }))), '')
})

t.test('a unit that nearly matches raises a doubt if the number would count', async (t) => {
  const rule = (unit) => ({ ...TESTED, value: { min: 6.5, writtenIn: [unit] } })
  for (const [listed, number, unit, expected] of [
    ['%', 7, '%{HbA1c}', 'near-match'],
    ['%', 7, 'Prozent', 'near-match'],
    ['10*3/uL', 7, '10*9/L', 'near-match'],
    ['%', 5, '%{HbA1c}', ''],
    ['%', 40, 'mmol/mol', ''],
  ]) {
    const outcomeOf = await outcomes(SEX, { has: [rule(listed)] })
    t.equal(reasonsOf(outcomeOf(result('2020-01-01', number, unit))), expected, `${number} ${unit}`)
  }
  const cohort = { has: [rule('%'), { ...TESTED, answers: [DETECTED] }] }
  const outcomeOf = await outcomes(SEX, cohort)
  const both = outcomeOf(result('2020-01-01', 7, '%{HbA1c}'), answered({ valueString: 'Detected' }))
  t.match(
    dataWarnings(studyOf(SEX, cohort), flagsOfOutcome(both)).join(),
    /has.0, .*answer or unit/,
  )
})

t.test('observation begins at the first visit, and not with reported history', async (t) => {
  const cohort = { ...ONSET, has: [{ observed: { before: 365 } }] }
  const outcomeOf = await outcomes(SEX, cohort)
  const done = { status: 'completed' }
  const history = [
    diagnosis('2022-01-01'),
    record('Procedure', done, { code: concept(STROKE), performedDateTime: '1975' }),
    record('Immunization', done, {
      vaccineCode: concept(STROKE),
      occurrenceDateTime: '1971-05-01',
    }),
  ]
  for (const day of ['2022-01-01', '2021-01-02'])
    t.match(outcomeOf(...history, stay(day)), { removedBy: 'cohort.has.0', isUndecided: false })
  t.ok(outcomeOf(...history, stay('2021-01-01')).row)
  const unvisited = outcomeOf(...history)
  t.equal(unvisited.row, undefined)
  t.match(dataWarnings(studyOf(SEX, cohort), flagsOfOutcome(unvisited)).join(), /no dated visit/)
})
