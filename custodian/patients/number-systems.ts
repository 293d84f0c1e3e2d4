/** Finds the kinds of number that patients have, so that staff can choose one without typing a URI. */
import type { PatientStore } from './patient-store.ts'

const PATIENTS_MAX = 500
const SYSTEMS_MAX = 20

/** Lists the systems of the first patients' numbers, the commonest first. It reveals no number. */
export async function sampleNumberSystems(
  patients: PatientStore,
): Promise<{ system: string; shape: string }[]> {
  const found = new Map<string, { shape: string; count: number }>()
  let sampled = 0
  for await (const { id } of patients.everyone.all()) {
    const { identifiers } = await patients.identity(id)
    for (const { system, value } of identifiers.filter((each) => each.system !== '')) {
      const shape = value.replaceAll(/\p{L}/gu, 'A').replaceAll(/\p{N}/gu, '0')
      found.set(system, { shape, count: (found.get(system)?.count ?? 0) + 1 })
    }
    sampled++
    if (sampled === PATIENTS_MAX) break
  }
  const commonest = [...found].sort(([, a], [, b]) => b.count - a.count).slice(0, SYSTEMS_MAX)
  return commonest.map(([system, { shape }]) => ({ system, shape }))
}
