/** PIXm's `Patient/$ihe-pix` (ITI-83): a patient's other identifiers and Patient resources. */
import { IDENTITY_LIMITS } from '../../../custodian-api/patients/patient-identity.ts'
import { HOLDERS_MAX } from '../../../custodian-api/patients/patient-keys.ts'
import { identifiersOf } from '../../../interop/fhir/search.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { requireScope } from '../../auth/caller.ts'
import { badRequest, notFound, Refusal } from '../../core/refusal.ts'
import { baseUrlOf } from '../http.ts'
import { isFhirId } from '../ids.ts'
import type { FhirJson } from '../json.ts'
import { ownPatient, readableAmong } from '../patients/namesakes.ts'
import type { RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { urlOf } from './bundle.ts'
import { patientsWith } from './indexes.ts'
import { parseToken } from './matching.ts'
import { allowOnly } from './query.ts'

const TARGETS_MAX = 32

const unknownDomain = (status: number, diagnostics: string): Refusal =>
  new Refusal(status, 'GATEWAY_BAD_REQUEST', diagnostics, {
    issues: [{ severity: 'error', code: 'code-invalid', diagnostics }],
  })

const listIdentifiers = (patients: readonly Served[]) =>
  patients.flatMap(({ json }) => identifiersOf(json['identifier']))

/**
 * Whether an identifier system is known, as far as this caller may learn. A system that few
 * patients have would give them away, so the caller must be able to read one of them.
 */
async function isKnownDomain(
  reading: RequestReading,
  system: string,
  found: Served[],
): Promise<boolean> {
  const hasSystem = (patients: Served[]): boolean =>
    listIdentifiers(patients).some((each) => each.system === system)
  if (system === baseUrlOf(reading.context) || hasSystem(found)) return true
  const tokensPatient = await ownPatient(reading)
  if (tokensPatient !== undefined) return hasSystem(tokensPatient)
  if (system.length > IDENTITY_LIMITS.charactersMax) return false
  const { door: custodian } = reading.context.institution
  const holders = await custodian.findInSystem(system)
  if (holders === undefined || holders.length === HOLDERS_MAX) return true
  for (const account of await readableAmong(reading, holders))
    if (hasSystem(await reading.named([`Patient/${toHex(account)}`]))) return true
  return false
}

export async function crossReference(
  reading: RequestReading,
  params: URLSearchParams,
): Promise<FhirJson> {
  requireScope(reading.caller, 'Patient', 's')
  allowOnly(params, ['sourceIdentifier', 'targetSystem'])
  const [source, ...more] = params.getAll('sourceIdentifier').map(parseToken)
  const { system, code } = source ?? {}
  if (!system || !code || more.length > 0)
    throw badRequest('give one sourceIdentifier, as system|value')
  const targets = params.getAll('targetSystem').flatMap((each) => each.split(','))
  if (targets.length > TARGETS_MAX) throw badRequest(`give at most ${TARGETS_MAX} target systems`)

  const base = baseUrlOf(reading.context)
  const id = code.replace(/^Patient\//, '')
  const isByPatientId = system === base && isFhirId(id)
  const isLocal = false
  const found = await (isByPatientId
    ? reading.named([`Patient/${id}`])
    : patientsWith(reading, [{ system, code }], isLocal))
  if (found.length === 0) reading.requireComplete()
  else reading.requireSettled()
  if (!(await isKnownDomain(reading, system, found)))
    throw unknownDomain(400, 'sourceIdentifier Assigning Authority not found')
  for (const target of targets)
    if (!(await isKnownDomain(reading, target, found)))
      throw unknownDomain(403, 'targetSystem not found')
  if (found.length === 0) throw notFound('sourceIdentifier Patient Identifier not found')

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
