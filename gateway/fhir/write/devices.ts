/** Tells a hospital's equipment, which the catalogue takes, from a patient's own Device (ADR 0178). */
import { textAt, textsAt } from '../../../clinical/json.ts'
import { summaryKindOf } from '../../../clinical/lasting-devices.ts'
import { isCopyable } from '../../../interop/fhir/copyable.ts'
import { valuesAt, type JsonObject } from '../../../interop/fhir/json.ts'
import { localName } from '../../../interop/fhir/references.ts'
import { identifiersOf, searchName } from '../../../interop/fhir/search.ts'
import type { Homed } from './homes.ts'
import type { Lookups } from './lookups.ts'
import type { Siblings } from './siblings.ts'
import type { Write } from './write.ts'

/** Where a record says that its patient carries or uses a Device. */
const CLAIMING_PATHS: ReadonlyMap<string, string> = new Map([
  ['DeviceUseStatement', 'device'],
  ['Procedure', 'focalDevice.manipulated'],
])

function mayBeImplant(device: JsonObject): boolean {
  if ('udiCarrier' in device || 'distinctIdentifier' in device) return true
  if (textsAt(device, 'meta.profile').some((url) => /implant/i.test(url))) return true
  // The summary passes over a device that is no longer in use, which is no less personal.
  const { resourceType, type, deviceName } = device
  return summaryKindOf({ resourceType, type, deviceName }) === 'implant'
}

function namesClaimedBy({ type, resource }: Write): string[] {
  const path = CLAIMING_PATHS.get(type)
  if (path === undefined) return []
  return valuesAt(resource, path).flatMap((target) => [
    localName(textAt(target, 'reference')),
    ...identifiersOf(valuesAt(target, 'identifier')).map((each) => searchName('Device', each)),
  ])
}

/** The Devices of a request that are, or may be, a patient's own. */
export function personalDevices(writes: readonly Write[], siblings: Siblings): Write[] {
  const claimed = new Set(writes.flatMap(namesClaimedBy).map((name) => siblings.find(name)))
  return writes
    .filter(({ type }) => type === 'Device')
    .filter(
      (each) => claimed.has(each) || !isCopyable(each.resource) || mayBeImplant(each.resource),
    )
}

/** Whether it is a Device that a second patient cites, in this request or after an earlier one. */
export async function isSharedDevice({ write, homes }: Homed, lookups: Lookups): Promise<boolean> {
  // A version in a precondition is that of a chart's record.
  if (write.type !== 'Device' || write.ifMatch !== undefined) return false
  if (homes.size > 1) return true
  const [home] = homes
  if (home === undefined || write.id === undefined) return false
  return lookups.isOfAnotherPatient('Device', write.id, home)
}
