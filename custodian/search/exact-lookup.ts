/**
 * Finds patients as the emergency lookup does, but without the network's search index, which an
 * outage stops. The patient files give the candidates, and the index's own terms decide among them,
 * so a part of a name or of a number finds nobody.
 */
import { nameTerms } from '../../client/search/name-term.ts'
import type { NamedPerson } from '../../client/search/types.ts'
import { wordsOf } from '../../clinical/names.ts'
import type { Identifier } from '../../custodian-api/patients/patient-identity.ts'
import { distinctAccounts } from '../../custodian-api/patients/patient-keys.ts'
import type { Term } from '../../privacy/search/segment.ts'
import { identifierTerms, OWN_NUMBER_SYSTEM } from '../../privacy/search/terms.ts'
import { patientTerms } from './patient-terms.ts'
import { sampleNumberSystems } from '../patients/number-systems.ts'
import type { PatientStore } from '../patients/patient-store.ts'

/** Keeps the candidates whom the search index would list under the term. */
async function havingTerm(
  patients: PatientStore,
  term: Term,
  candidates: readonly Uint8Array[],
): Promise<Uint8Array[]> {
  const found: Uint8Array[] = []
  for (const account of candidates) {
    const { terms } = patientTerms(await patients.identity(account), true)
    if (terms.some(({ field, value }) => field === term.field && value === term.value))
      found.push(account)
  }
  return distinctAccounts(found)
}

/** Lists the systems in which a number is sought. The hospital's own may be in any that it uses. */
async function systemsOf(patients: PatientStore, system: string): Promise<string[]> {
  if (system !== OWN_NUMBER_SYSTEM) return [system]
  return (await sampleNumberSystems(patients)).map((each) => each.system)
}

export async function findByNumber(
  patients: PatientStore,
  { system, value }: Identifier,
): Promise<Uint8Array[]> {
  const [term] = identifierTerms(system, value)
  if (term === undefined) return []
  const systems = await systemsOf(patients, system)
  const inAnySpelling = await patients.holdersOfTerms(
    systems.flatMap((each) => identifierTerms(each, value)),
  )
  // A number without a system, or in a rare one, is listed only as it is written.
  const asWritten = await patients.everyone.findByNumber(value.trim())
  return havingTerm(patients, term, [...inAnySpelling, ...asWritten])
}

export async function findByNameAndBirth(
  patients: PatientStore,
  { name, birthDate }: NamedPerson,
): Promise<Uint8Array[]> {
  const [term] = nameTerms(wordsOf(name), birthDate)
  if (term === undefined) return []
  const born = [[{ from: birthDate, to: birthDate }]]
  return havingTerm(patients, term, await patients.everyone.findByName({ names: [], born }))
}
