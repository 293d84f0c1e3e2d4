// Goal: published sample messages convert with the patients, dates, codes and values that they hold.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { CommandLine } from '../helpers/command-lines.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'
import { convert, WITH_TRAINING } from '../helpers/inputs/hl7v2.ts'

const folder = corpusPath('hl7v2/messages')
const skip = folder === undefined && CORPUS_ABSENT

/**
 * Codes that the converters treat differently. The other maps PDA, ACC and FT1, makes reports of
 * pointers (RP), and moves vaccine funding into the Immunization.
 */
const DIFFERENT = {
  Observation: ['autopsy', 'coroner', 'death-certificate', 'injury-incident', '30963-3', '64994-7'],
  Condition: ['I21'],
  Procedure: ['autopsy-performed', 'death-certification', '71045'],
  DiagnosticReport: ['1063-7', '8867-4'],
}
const isCompared = ({ resourceType, code }) =>
  !(resourceType in DIFFERENT) ||
  (code?.coding !== undefined && !DIFFERENT[resourceType].includes(code.coding[0].code))

/** What must agree with the other converter's output, for each type of resource. */
const FACTS = {
  Patient: (one) => [one.name[0].family, one.name[0].given[0], one.birthDate, one.gender],
  Observation: (one) => [
    one.code?.coding?.[0].code,
    one.valueQuantity?.value ?? one.valueCodeableConcept?.coding?.[0].code,
  ],
  DiagnosticReport: (one) => [
    one.code.coding[0].code,
    one.status,
    Date.parse(one.effectiveDateTime ?? one.effectivePeriod?.start),
  ],
  Immunization: (one) => [one.vaccineCode.coding[0].code, one.occurrenceDateTime, one.lotNumber],
  Condition: (one) => [one.code?.coding[0].code],
  Procedure: (one) => [one.code.coding[0].code, Date.parse(one.performedDateTime)],
  AllergyIntolerance: (one) => [one.code.coding[0].code],
}

t.test(
  'each message agrees with its PID and with its published conversion',
  { skip },
  async (t) => {
    for (const name of readdirSync(folder)) {
      const bytes = readFileSync(join(folder, name))
      const { one, all } = convert(bytes, WITH_TRAINING)
      const pid = /^PID\|.*/m.exec(bytes.toString())[0].split('|')
      const {
        identifier,
        name: [{ family }],
        birthDate,
      } = one('Patient')
      t.same(
        [identifier[0].value, family, birthDate.replaceAll('-', '')],
        [pid[3].split(/[\^~]/)[0], pid[5].split(/[\^&]/)[0], pid[7].slice(0, 8)],
        name,
      )
      const path = join(folder, '../as-fhir', name.replace('.hl7', '-expected.json'))
      // The published conversion of the merge has no Patient.
      if (!existsSync(path) || name.startsWith('ADT-A40')) continue
      const published = JSON.parse(readFileSync(path, 'utf8').trim())
      const expected = (published.fhirResource ?? published).entry.map(({ resource }) => resource)
      for (const [type, factsOf] of Object.entries(FACTS)) {
        const facts = (list) =>
          [...new Set(list.filter(isCompared).map((each) => factsOf(each).join()))].sort()
        t.same(
          facts(all(type)),
          facts(expected.filter(({ resourceType }) => resourceType === type)),
          `${name}: ${type}`,
        )
      }
    }
  },
)

t.test('`record check` reads the whole folder', { skip }, async (t) => {
  const shell = new CommandLine(t.testdir())
  t.teardown(() => shell.stop())
  const { stdout } = await shell.run('record', 'check', folder, '--json')
  const { patients, resources } = JSON.parse(stdout)
  t.equal(patients.length, 13)
  const report = convert(readFileSync(join(folder, 'LAB-ORU-2.hl7')), WITH_TRAINING)
  const result = report.one('Observation')
  t.strictSame(resources.find(({ id }) => id === result.id).resource, result)
  t.same(
    resources.filter(({ patient }) => patient === null),
    [],
  )
  const jones = patients.findIndex(({ names }) => names.includes('William A Jones'))
  const levels = resources
    .filter(({ patient }) => patient === jones)
    .map((each) => each.confidentiality)
  t.equal(levels.join(''), 'N'.repeat(32))
})
