/** PIXm's `Patient/$ihe-pix` (ITI-83): a patient's other identifiers and Patient resources. */
import { IDENTITY_LIMITS } from '../../../custodian-api/patients/patient-identity.ts'
import { HOLDERS_MAX } from '../../../custodian-api/patients/patient-keys.ts'
import { identifiersOf } from '../../../interop/fhir/search.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { requireScope } from '../../auth/caller.ts'
import { requireNetworkFor } from '../../core/outage-rules.ts'
import { badRequest, notFound, Refusal } from '../../core/refusal.ts'
import { baseUrlOf } from '../http.ts'
import { isFhirId } from '../ids.ts'
import type { FhirJson } from '../json.ts'
import { readTokenPatient, readableAmong } from '../patients/namesakes.ts'
import type { RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { urlOf } from './bundle.ts'
import { findPatientsByIdentifier } from './indexes.ts'
import { parseToken } from './matching.ts'
import { asksOwnHospital, refuseOtherParameters } from './query.ts'

const TARGETS_MAX = 32

const unknownSystem = (status: number, diagnostics: string): Refusal =>
  new Refusal(status, 'GATEWAY_BAD_REQUEST', diagnostics, {
    issues: [{ severity: 'error', code: 'code-invalid', diagnostics }],
  })

const listIdentifiers = (patients: readonly Served[]) =>
  patients.flatMap(({ json }) => identifiersOf(json['identifier']))

/**
 * Whether an identifier system is known, as far as this caller may learn. Admitting to a system
 * that few patients have would give them away, so such a system is known only if the caller may
 * read one of them. `found` are the Patients that the source identifier has found.
 */
async function isKnownSystem(
  reading: RequestReading,
  system: string,
  found: Served[],
): Promise<boolean> {
  const hasSystem = (patients: Served[]): boolean =>
    listIdentifiers(patients).some((each) => each.system === system)
  if (system === baseUrlOf(reading.context) || hasSystem(found)) return true
  // A token for one patient learns only of her systems. Any other token gives undefined here.
  const tokensPatient = await readTokenPatient(reading)
  if (tokensPatient !== undefined) return hasSystem(tokensPatient)
  // The custodian, which indexes this institution's patients, accepts no system this long.
  if (system.length > IDENTITY_LIMITS.charactersMax) return false
  const { custodian } = reading.context.institution
  const accountsInSystem = await custodian.findInSystem(system)
  // The custodian lists at most `HOLDERS_MAX` accounts. A full list means that the system is common
  // and gives nobody away, so it is known. Undefined comes from a custodian that is too old for
  // this request, and every system then counts as known.
  if (accountsInSystem === undefined || accountsInSystem.length === HOLDERS_MAX) return true
  for (const account of await readableAmong(reading, accountsInSystem))
    if (hasSystem(await reading.named([`Patient/${toHex(account)}`]))) return true
  return false
}

/**
 * Answers `$ihe-pix`: finds the readable Patients who have `sourceIdentifier`, and returns their
 * other identifiers and their URLs as a Parameters. This server's base URL is the system of Patient
 * ids. An unknown source system gets a 400, an unknown target system a 403, and no match a 404.
 */
export async function crossReference(
  reading: RequestReading,
  params: URLSearchParams,
): Promise<FhirJson> {
  requireScope(reading.caller, 'Patient', 's')
  requireNetworkFor(reading.context, 'a cross-reference')
  refuseOtherParameters(params, ['sourceIdentifier', 'targetSystem', 'hospitals'])
  const [source, ...more] = params.getAll('sourceIdentifier').map(parseToken)
  const { system, code } = source ?? {}
  if (!system || !code || more.length > 0)
    throw badRequest('give one sourceIdentifier, as system|value')
  const targets = params.getAll('targetSystem').flatMap((each) => each.split(','))
  if (targets.length > TARGETS_MAX) throw badRequest(`give at most ${TARGETS_MAX} target systems`)

  const base = baseUrlOf(reading.context)
  const id = code.replace(/^Patient\//, '')
  const isByPatientId = system === base && isFhirId(id)
  const isLocal = asksOwnHospital(params)
  const found = await (isByPatientId
    ? reading.named([`Patient/${id}`])
    : findPatientsByIdentifier(reading, [{ system, code }], isLocal))
  // A Parameters has no place for a warning, so a list without the other hospitals would look whole.
  reading.requireEveryLookupMade()
  // An outage always fails the request. A record that is lost for good fails it only if nobody was
  // found, because a 404 would then claim that there is no such patient.
  if (found.length === 0) reading.requireNoOutageOrLoss()
  else reading.requireNoOutage()
  if (!(await isKnownSystem(reading, system, found)))
    throw unknownSystem(400, 'sourceIdentifier Assigning Authority not found')
  for (const target of targets)
    if (!(await isKnownSystem(reading, target, found)))
      throw unknownSystem(403, 'targetSystem not found')
  if (found.length === 0) throw notFound('sourceIdentifier Patient Identifier not found')

  // Rewrites each Patient's id to the one that this caller knows, which the URLs need.
  await reading.link(found)
  return toParameters(reading, found, { system, code }, targets)
}

/** Lists the patients' other identifiers and their URLs, within the target systems if any are given. */
function toParameters(
  reading: RequestReading,
  found: readonly Served[],
  { system, code }: { readonly system: string; readonly code: string },
  targets: readonly string[],
): FhirJson {
  const base = baseUrlOf(reading.context)
  const isWanted = (domain: string): boolean => targets.length === 0 || targets.includes(domain)
  const others = new Map(
    listIdentifiers(found).map((each) => [`${each.system}|${each.value}`, each]),
  )
  others.delete(`${system}|${code}`)
  const identifiers = [...others.values()]
    .filter((each) => each.system !== '' && isWanted(each.system))
    .map((valueIdentifier) => ({ name: 'targetIdentifier', valueIdentifier }))
  // A caller who asked by the Patient's id does not get that id back.
  const patients = system === base ? [] : found
  const ids = patients
    .filter((each) => isWanted(base) || listIdentifiers([each]).some((own) => isWanted(own.system)))
    .map((each) => ({ name: 'targetId', valueReference: { reference: urlOf(reading, each) } }))
  const parameter = [...identifiers, ...ids]
  return { resourceType: 'Parameters', ...(parameter.length > 0 && { parameter }) }
}
