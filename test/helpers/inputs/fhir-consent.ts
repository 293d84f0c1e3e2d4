// Builds FHIR Consents, and compiles them with a resolver that knows every actor.
import { compileFhirConsent, exportFhirConsent } from '../../../client/fhir-consent/index.ts'
import { groupId } from '../../../primitives/calls/directives/directives.ts'
import { sha256 } from '../../../primitives/hash.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'

const HL7 = 'http://terminology.hl7.org/CodeSystem'

export const accountOf = (name) => sha256(new TextEncoder().encode(name))
export const dictionary = () => createTagDictionary(accountOf('tag key'))

export const hl7 = (system, code) => ({ system: `${HL7}/${system}`, code })
export const concept = (...coding) => ({ coding })
export const purpose = (code) => hl7('v3-ActReason', code)
export const level = (code) => hl7('v3-Confidentiality', code)
export const topic = (code) => hl7('v3-ActCode', code)
export const action = (code) => concept(hl7('consentaction', code))
export const type = (code) => ({ system: 'http://hl7.org/fhir/resource-types', code })
export const data = (meaning, reference) => ({ meaning, reference: { reference } })
export const actor = (reference, role = 'IRCP') => ({
  role: concept(hl7('v3-ParticipationType', role)),
  reference: typeof reference === 'string' ? { reference } : reference,
})

export const consentWith = (provision, changes = {}) => ({
  resourceType: 'Consent',
  status: 'active',
  scope: concept(hl7('consentscope', 'patient-privacy')),
  category: [concept({ system: 'http://loinc.org', code: '59284-0' })],
  patient: { reference: 'Patient/p' },
  provision,
  ...changes,
})

/** `Organization/2` is member 2, and any other organisation is the custodian, member 1. */
export function resolveActor(reference) {
  const [kind, id] = reference.split('/')
  if (kind === 'Practitioner') return { kind: 'account', value: accountOf(reference) }
  if (kind === 'Organization') return { kind: 'member', value: Number(id) || 1 }
  if (kind === 'Group') return { kind: 'group', value: { member: 1, group: groupId(reference) } }
  return undefined
}

export const compile = (consent, tags = dictionary()) =>
  compileFhirConsent(consent, { tags, resolveActor, custodian: 1 })

/** The path and rule of the refusal, if there is one. Any other error is thrown. */
export function refusalOf(consent, tags = dictionary()) {
  try {
    compile(consent, tags)
    return undefined
  } catch (error) {
    if (error.code !== 'CLIENT_CONSENT_UNSUPPORTED') throw error
    return error.details
  }
}

/** Exports the terms as JSON text, and compiles that with a new dictionary and no resolver. */
export function roundTrip(terms, tags) {
  const text = JSON.stringify(exportFhirConsent({ patient: accountOf('patient'), terms }, { tags }))
  const exported = JSON.parse(text)
  const options = { tags: dictionary(), resolveActor: () => undefined }
  return { exported, again: compileFhirConsent(exported, options).terms }
}
