// Where the reading of clinical data decides who sees a record.
import t from 'tap'
import { differsFrom } from '../../client/summary/people.ts'
import { emergencyKindOf } from '../../clinical/emergency-kind.ts'
import { isInSummary } from '../../clinical/emergency-summary.ts'
import { DIFFERS } from '../../clinical/patient.ts'
import * as topics from '../../clinical/terminology/conditions.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'

const labeller = createLabeller()
const coded = (system, code) => ({ coding: [{ system, code }] })
const levelOf = (resourceType, code) => labeller.judge(resourceType, { code }).confidentiality
const PROCEDURES = 'https://hospital.example/CodeSystem/procedure-icd10'

t.test('a pregnancy or its end that the summary knows is restricted by default', async (t) => {
  const { PREGNANT, PREGNANCY_END, PREGNANCY_STATUS, DUE_DATE } = topics
  const codes = [PREGNANT, PREGNANCY_END, PREGNANCY_STATUS, DUE_DATE].flatMap((topic) => [
    ...(topic.snomed?.split(/,\s+/) ?? []).map((code) => coded('http://snomed.info/sct', code)),
    ...topic.loinc.split(/,\s+/).map((code) => coded('http://loinc.org', code)),
  ])
  const names = `Miscarriage, Abortion, Pregnancy test, Live birth, Livebirth, Birth of newborn,
    Parto normal, Operación cesárea,
    Estimated due date, Expected delivery date, Expected date of delivery`
    .split(/,\s+/)
    .map((text) => ({ text }))
  for (const code of [...codes, ...names, coded(PROCEDURES, '10A07ZZ')]) {
    const type = ['Procedure', 'Observation'].find(
      (resourceType) => emergencyKindOf({ resourceType, code }) === 'pregnancy',
    )
    t.equal(type && levelOf(type, code), 'R', JSON.stringify(code))
  }
  t.equal(levelOf('Procedure', coded(PROCEDURES, 'B2111ZZ')), 'N', 'an angiography is not HIV')
})

t.test('twins whose names differ in vowel or voicing signs are two people', async (t) => {
  const birthDate = '1990-01-01'
  const patient = (text) => ({ name: [{ text }], birthDate })
  for (const [a, b, differ] of [
    ['रीना शर्मा', 'रानी शर्मा', true],
    ['มาลี สุข', 'มาลิ สุข', true],
    ['サトウ ケン', 'サトウ ゲン', true],
    ['ｻﾄｳ ｹﾞﾝ', 'サトウ ゲン', false],
    ['Søren Müller', 'SOREN MUELLER', false],
    ['José O’Neil', 'Jose ONeil', false],
  ]) {
    t.equal(DIFFERS.name(patient(a), patient(b)), differ, `${a} and ${b}`)
    t.equal(differsFrom({ names: [a], birthDate }, { name: b, birthDate }), differ)
  }
})

t.test('a long value is judged by its start', async (t) => {
  const isOpen = (text, valueString) =>
    isInSummary({ resourceType: 'Observation', code: { text }, valueString })
  for (const unit of ['ACTT', 'JVBERi0x', '====', '\r\n'])
    t.notOk(isOpen('Report', `x${unit.repeat(250_000)}x`))
  t.ok(isOpen('Meropenem', `Resistant. ${'Ask the laboratory. '.repeat(100)}`))
  t.ok(isOpen('Meropenem', `>=32${' '.repeat(500)}R`))
})

t.test("an id in a record's update state closes nothing, and words there still do", async (t) => {
  const levelOf = (valueString) =>
    createLabeller({}).judge('Observation', {
      meta: { extension: [{ url: 'urn:stele:update', valueString }] },
    }).confidentiality
  t.equal(levelOf('{"report":"cd4d406c-6cfc-5685-85b7-a7887ac1377f"}'), 'N')
  t.equal(levelOf('{"report":"CD4 count"}'), 'V')
})
