// Generates bulk exports whose resources cite each other across charts, in the forms that exporters
// use, and tells what `record put` stores of them.
import { createHash } from 'node:crypto'
import * as fc from 'fast-check'
import { resourceSelector } from '../../../institution/identity/import-routing.ts'
import { planImport } from '../../../interop/fhir/import/plan.ts'
import { memorySpool } from '../../../interop/fhir/import/resource-store.ts'
import { loadValidator } from '../../../interop/validation/validate.ts'

const SERVER = 'https://ehr.example/fhir'
const HIV = { coding: [{ system: 'http://snomed.info/sct', code: '86406008' }] }
const CONFIDENTIALITY = 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality'
const FAMILIES = ['Okafor', 'Lindqvist', 'Tanaka']
const RESOURCES = 24

const labelled = (code) => ({ meta: { security: [{ system: CONFIDENTIALITY, code }] } })

/** `cite` refers to a resource of one of some types, and `link` does so by `Type/id` alone. */
const FIELDS = {
  Condition: ({ subject, code, cite }) => ({
    subject,
    code,
    evidence: [{ detail: [cite('Observation', 'Condition', 'DocumentReference')] }],
  }),
  Observation: ({ subject, code, cite }) => ({
    subject,
    code,
    status: 'final',
    encounter: cite('Encounter'),
    performer: [cite('Practitioner', 'PractitionerRole')],
  }),
  Encounter: ({ subject, cite }) => ({
    subject,
    status: 'finished',
    class: { code: 'AMB' },
    reasonReference: [cite('Condition')],
  }),
  DiagnosticReport: ({ subject, code, cite }) => ({
    subject,
    code,
    status: 'final',
    result: [cite('Observation')],
  }),
  DocumentReference: ({ subject, link }) => ({
    subject,
    status: 'current',
    content: [{ attachment: { url: link('Binary').reference } }],
  }),
  MedicationStatement: ({ subject, cite }) => ({
    subject,
    status: 'active',
    medicationReference: cite('Medication'),
  }),
  Binary: () => ({ identifier: undefined, contentType: 'text/plain', data: 'U2Vlbg==' }),
  Provenance: ({ link }) => ({
    identifier: undefined,
    recorded: '2024-03-09T08:00:00Z',
    agent: [{ who: { display: 'Desk' } }],
    target: [link('Condition'), link('Condition', 'Encounter')],
  }),
  Medication: ({ code }) => ({ code }),
  Practitioner: () => ({}),
  PractitionerRole: ({ cite }) => ({ practitioner: cite('Practitioner') }),
}

const DRAW = fc.record({
  type: fc.constantFrom(...Object.keys(FIELDS)),
  owner: fc.nat(FAMILIES.length - 1),
  subjectForm: fc.nat(7),
  citingForm: fc.nat(5),
  cited: fc.nat(1000),
  secret: fc.nat(11),
})

/** Three patients and their resources. All ids and numbers follow from `name`. */
function familyOf(draws, name) {
  const idOf = (n) =>
    createHash('sha256')
      .update(`${name} ${n}`)
      .digest('hex')
      .replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/, '$1-$2-$3-$4-$5')
  const numberOf = (n) => ({ system: `${SERVER}/numbers`, value: `N${idOf(n)}` })
  const patients = FAMILIES.map((family, n) => ({
    resourceType: 'Patient',
    id: idOf(family),
    // A placeholder puts strangers into one part.
    identifier: [
      numberOf(family),
      ...(draws[n].cited % 2 ? [{ system: `urn:uuid:${idOf('insurer')}`, value: '000000' }] : []),
    ],
    name: [{ family }],
    birthDate: `19${5 + n}0-0${n + 1}-1${n}`,
    ...(draws[n].cited % 9 === 0 && labelled('R')),
  }))
  const others = draws.map(({ type, owner, subjectForm, citingForm, cited, secret }, n) => {
    const referTo = (resourceType, key, form) =>
      [
        { reference: `urn:uuid:${idOf(key)}` },
        { reference: `${SERVER}/${resourceType}/${idOf(key)}` },
        { identifier: numberOf(key) },
      ][form] ?? { reference: `${resourceType}/${idOf(key)}` }
    const pick = (types, form) => {
      const fitting = [...draws.keys()].filter((at) => types.includes(draws[at].type))
      const at = fitting[cited % fitting.length]
      return referTo(draws[at]?.type ?? types[0], at ?? 'missing', form)
    }
    const fields = FIELDS[type]({
      subject:
        subjectForm === 3
          ? { identifier: { value: numberOf(FAMILIES[owner]).value } }
          : referTo('Patient', FAMILIES[owner], subjectForm),
      code: secret === 0 ? HIV : { text: 'Knee' },
      cite: (...types) => pick(types, citingForm),
      link: (...types) => pick(types),
    })
    const label = [undefined, labelled('R'), labelled('V')][secret]
    return { resourceType: type, id: idOf(n), identifier: [numberOf(n)], ...label, ...fields }
  })
  return [...patients, ...others]
}

/** The resources stand in no useful order. */
export async function tangledExport(seed, families) {
  const draws = fc.array(DRAW, { minLength: RESOURCES, maxLength: RESOURCES })
  const drawn = await fc.sample(draws, { seed, numRuns: families, plugins: [fc.unbiased()] })
  const resources = drawn
    .flatMap((each, n) => familyOf(each, `${seed} ${n}`))
    .sort((a, b) => a.id.localeCompare(b.id))
  return { resources, body: Buffer.from(resources.map((each) => JSON.stringify(each)).join('\n')) }
}

/** What `record put` stores in each chart, by the id of its Patient. */
export async function chartsOfCommand(body, labeller) {
  const file = {
    name: 'export.ndjson',
    async *open() {
      yield body
    },
  }
  const plan = await planImport([file], {
    labeller,
    validator: await loadValidator(),
    spool: memorySpool(),
  })
  const select = resourceSelector(plan, true)
  return new Map(plan.patients.map((patient) => [patient.sourceIds[0], select({ patient })]))
}
