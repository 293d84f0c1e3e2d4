/**
 * Finds the identifier systems (`Identifier.system`) that patients have, so that staff can choose
 * one without typing a URI.
 */
import type { PatientStore } from './patient-store.ts'

const SAMPLED_PATIENTS_MAX = 500
const SYSTEMS_MAX = 20

/**
 * Lists the identifier systems of a sample of patients, the commonest first. `shape` shows what a
 * value looks like without revealing it: each letter becomes `A` and each digit `0`, so `MR-123`
 * gives `AA-000`. It comes from the last value that was sampled for the system.
 */
export async function sampleNumberSystems(
  patients: PatientStore,
): Promise<{ system: string; shape: string }[]> {
  const usageBySystem = new Map<string, { shape: string; count: number }>()
  let sampled = 0
  for await (const { id } of patients.everyone.all()) {
    const { identifiers } = await patients.identity(id)
    // An identifier without a system has the empty string, and is left out.
    for (const { system, value } of identifiers.filter((each) => each.system !== '')) {
      const shape = value.replaceAll(/\p{L}/gu, 'A').replaceAll(/\p{N}/gu, '0')
      usageBySystem.set(system, { shape, count: (usageBySystem.get(system)?.count ?? 0) + 1 })
    }
    sampled++
    if (sampled === SAMPLED_PATIENTS_MAX) break
  }
  const commonest = [...usageBySystem]
    .sort(([, a], [, b]) => b.count - a.count)
    .slice(0, SYSTEMS_MAX)
  return commonest.map(([system, { shape }]) => ({ system, shape }))
}
