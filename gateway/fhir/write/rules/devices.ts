/** Tells a hospital's equipment, which the catalogue takes, from a patient's own Device (ADR 0178). */
import { textAt, textsAt } from '../../../../clinical/json.ts'
import { summaryKindOf } from '../../../../clinical/lasting-devices.ts'
import { isCopyable } from '../../../../interop/fhir/copyable.ts'
import { valuesAt, type JsonObject } from '../../../../interop/fhir/json.ts'
import { localName } from '../../../../interop/fhir/references.ts'
import { identifiersOf, searchName } from '../../../../interop/fhir/search.ts'
import type { BundleReferences } from '../shared/bundle-references.ts'
import type { UnfiledPlaces } from '../shared/targets.ts'
import type { Write } from '../shared/write.ts'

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

/**
 * Finds the Devices that a request sends and that may be a patient's own. No record can claim a
 * catalogue entry. Only an update of the entry can, which has its scope and holds its alias's lock.
 */
export function findPersonalDevices(
  writes: readonly Write[],
  bundle: BundleReferences,
  places: UnfiledPlaces,
): Set<Write> {
  const claimed = new Set(writes.flatMap(namesClaimedBy).map((name) => bundle.find(name)))
  const isClaimed = (each: Write): boolean =>
    claimed.has(each) && places.get(each)?.text === undefined
  const personal = writes
    .filter(({ type, isCopy }) => type === 'Device' && !isCopy)
    .filter((each) => isClaimed(each) || !isCopyable(each.resource) || mayBeImplant(each.resource))
  return new Set(personal)
}
