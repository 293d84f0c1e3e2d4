// Codes as published lists write them, against records that write them in another way.
import { readFileSync } from 'node:fs'
import t from 'tap'
import { codeFaults } from '../../../add-ons/studies/client/code-checks.ts'
import { readCodeSet } from '../../../add-ons/studies/client/code-set.ts'
import {
  codeWarnings,
  isSameRequest,
  withCodeRules,
} from '../../../add-ons/studies/datasets/code-checks.ts'
import { loadEngine } from '../../../add-ons/studies/datasets/row.ts'
import { parseStudy } from '../../../add-ons/studies/datasets/study-file.ts'
import { codeSystemUri } from '../../../primitives/terminology/code-systems.ts'
import { diagnosis, presence } from '../studies/one-patient.ts'
import { EXAMPLES, factsOfBundle, TODAY } from '../studies/sources.ts'

const read = (name) => readFileSync(new URL(`../../cases/studies/${name}`, import.meta.url), 'utf8')
const studyOf = (name) => parseStudy(read(`${name}.study.json`))
async function cellsOf(study, name) {
  const evaluate = await loadEngine(study)
  return evaluate(factsOfBundle(read(`${name}.json`)), { until: TODAY }).row.slice(1)
}

t.test('other spellings of a system, and a class of drugs, match', async (t) => {
  t.strictSame(await cellsOf(studyOf('system-spelling'), 'system-spelling'), ['yes', 'yes'])
  t.strictSame(await cellsOf(studyOf('drug-class'), 'drug-class'), ['yes'])
  t.equal(codeSystemUri('HCPCS'), undefined, 'stored search terms keep their spelling')
  const mimic = 'http://mimic.mit.edu/fhir/mimic/CodeSystem/mimic-diagnosis-icd10'
  for (const [listed, recorded, cell] of [
    ['ICD-10|J46X', 'ICD-10|J46', 'yes'],
    ['ICD-10|J46.X', 'ICD-10|J46', 'yes'],
    ['ICD-10|J46', 'ICD-10|J46X', 'yes'],
    ['ICD-10|A17.0†', 'ICD-10|A170', 'yes'],
    ['ICD-10-CM|T36.0X', 'ICD-10-CM|T36.01', 'no'],
    ['ICD-10-CM|W19.XXXA', 'ICD-10-CM|W19.XXXD', 'no'],
    ['ICD-10-CM|I50', `${mimic}|I5033`, 'yes'],
    ['ICD-10|I50', 'ICD-10-CM|I50', 'no'],
    ['HCPCS|G0121', 'urn:oid:2.16.840.1.113883.6.285|G0121', 'yes'],
    ['CPT4|45378', 'HCPCS|45378', 'yes'],
  ]) {
    const cellOf = await presence({ codes: [listed] })
    t.equal(cellOf(diagnosis('2020', recorded)), cell, `${listed} and ${recorded}`)
    t.strictSame(codeFaults([listed]), [], listed)
  }
})

t.test('the engine keeps to the exceptions of a code set', async (t) => {
  const study = studyOf('drug-class')
  const columns = study.columns.with(1, { ...study.columns[1], codes: [], codeSet: 's' })
  const without = (code) => {
    const codeSets = [{ name: 's', codes: ['ATC|A10'], except: [code] }]
    return parseStudy(JSON.stringify({ ...study, columns, codeSets }))
  }
  t.strictSame(await cellsOf(without('ATC|A10BA'), 'drug-class'), ['no'])
  t.strictSame(await cellsOf(without('ATC|A10A'), 'drug-class'), ['yes'])
  t.throws(() => without('ATC|A10'), { message: /also among the codes/ })
})

t.test('only a study that an earlier release would misread is marked', async (t) => {
  for (const name of ['system-spelling', 'drug-class']) {
    const text = JSON.stringify(withCodeRules(studyOf(name)))
    t.match(text, '"codeRules":2', name)
    t.equal(JSON.stringify(parseStudy(text)), text, name)
    t.ok(isSameRequest(JSON.stringify(studyOf(name)), text), `the stored ${name} keeps its id`)
  }
  t.strictSame(EXAMPLES.map(withCodeRules), EXAMPLES)
})

t.test("VSAC's downloads are read, one set at a time", async (t) => {
  const codes = ['http://snomed.info/sct|84114007', 'http://hl7.org/fhir/sid/icd-10-cm|I50.9']
  t.strictSame(readCodeSet(read('vsac-text.txt')), codes)
  t.strictSame(readCodeSet(read('vsac-text.txt').replace('9|Heart', '9|"Weak" heart')), codes)
  const two = read('vsac-two-sets.csv')
  for (const text of [two, two.replaceAll(/^[^,]*,/gm, '')])
    t.throws(() => readCodeSet(text), { message: /row 4 begins a second set/ })
})

t.test('a class that no visit has is named', async (t) => {
  t.match(codeWarnings(studyOf('impossible-class')), [/INPATIENT cannot exist.* IMP/])
})
