/** Serves the consents on the ledger as FHIR Consent. */
import { storedConsents, type StoredConsent } from '../../../client/directives/stored.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import type { Actor } from '../../../primitives/calls/directives/directives.ts'
import { errorCode } from '../../../primitives/error.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'
import { requireNetworkFor } from '../../core/outage-rules.ts'
import { isLedgerId } from '../ids.ts'
import type { FhirJson } from '../json.ts'
import { patientOfConsent } from '../chart-facts.ts'
import { requestConsentOrAuditAccess } from './oversight.ts'
import type { RequestReading } from './reading.ts'
import { fromLedger, type Served } from './served.ts'

/**
 * Turns "not found" into an empty list. The node refuses another institution's patient as it
 * refuses an account that does not exist.
 */
export function rethrowUnlessNotFound(error: unknown): [] {
  if (errorCode(error) === 'RPC_NOT_FOUND') return []
  throw error
}

/**
 * Whether the consent is a single permit that names only the caller or its institution. Exceptions
 * would reveal what is withheld, and other grantees would reveal whom the patient sees.
 */
function isOnlyFor(
  { terms: { rules } }: StoredConsent,
  account: Uint8Array,
  member: number,
): boolean {
  const isCaller = (actor: Actor): boolean =>
    actor.kind === 'account'
      ? equalBytes(actor.value, account)
      : actor.kind === 'member' && actor.value === member
  const { effect, actors } = rules[0]!
  return rules.length === 1 && effect === 'permit' && actors.length > 0 && actors.every(isCaller)
}

/**
 * Reads the consents of one of this institution's patients. A client that is configured with
 * `readBack` sees them all. Any other sees only the plain permits for itself.
 */
export async function readConsents(
  reading: RequestReading,
  patient: Uint8Array,
): Promise<Served[]> {
  const { context, caller } = reading
  requireNetworkFor(context, 'a list of consents')
  const { client, custodian, member } = context.institution
  if (!(await requestConsentOrAuditAccess(reading, patient, 'Consent'))) return []
  const at = { patient, member, account: client.signer(), tags: undefined }
  const { readBack } = caller.grant.profile
  const consents = (await storedConsents(client, at, context).catch(rethrowUnlessNotFound)).filter(
    (each) => readBack || isOnlyFor(each, caller.client.signer().id, member),
  )
  if (consents.length === 0) return []
  const { consentAsFhir } = await import('../../../client/directives/documents.ts')
  // Consents name categories of records by tags, which only the patient's tag key turns into words.
  const tagKey = await custodian.tagKey(patient)
  const tags = tagKey && createTagDictionary(tagKey)
  return consents.map((consent) => {
    const built = JSON.parse(consentAsFhir(consent, { patient, tags }).text) as FhirJson
    const json = { ...built, patient: { reference: `Patient/${toHex(patient)}` } }
    const { id, version, changedAtMs } = consent
    return fromLedger(json, { subject: patient, id, version, timeMs: changedAtMs })
  })
}

/** Reads the consents with these ids. Unknown and withheld ones are left out. */
export async function readConsentsById(
  reading: RequestReading,
  ids: readonly string[],
): Promise<Served[]> {
  const found: Served[] = []
  for (const id of new Set(ids.filter(isLedgerId))) {
    const patient = await patientOfConsent(reading.context, fromHex(id))
    const all = patient === undefined ? [] : await readConsents(reading, patient)
    found.push(...all.filter((each) => each.id === id))
  }
  return found
}
