/** Keeps an original, a file or a drug out of a chart together with the records that it goes with. */
import type { FhirResource } from '../../interop/fhir/fhir-resource.ts'
import type { KnownResource } from '../../interop/fhir/record.ts'
import { bytesToText } from '../../primitives/bytes.ts'
import { linkTag } from '../../primitives/calls/link-tags.ts'
import { everTagged } from '../charts/log-index.ts'
import type { RecordScope } from '../charts/record-lookup.ts'
import type { ChartRecord, StoredChart } from '../charts/stored-chart.ts'
import type { ClosedVersion } from '../charts/version-rules.ts'
import { ChartLinks } from './chart-links.ts'
import { InputLinks } from './input-links.ts'

/** The versions that an input has of one record, and which of them are to be stored. */
interface Group {
  readonly versions: readonly KnownResource[]
  readonly isNew: boolean[]
  readonly found: ChartRecord
}

interface Closed {
  readonly resource: FhirResource
  readonly state: ClosedVersion['state']
}

/** Takes a plan in which each resource was judged alone. It changes `isNew`, and returns the rest. */
export function applyLinks(
  chart: StoredChart,
  scope: RecordScope,
  groups: readonly Group[],
  closedAlone: readonly Closed[],
): { readonly links: ChartLinks<FhirResource>; readonly closed: Closed[] } {
  const places = new Map(
    groups.flatMap((group) => group.versions.map(({ resource }, at) => [resource, { group, at }])),
  )
  const recordOf = (resource: FhirResource): Uint8Array => places.get(resource)!.group.found.record
  const input = new InputLinks([...places.keys()])
  const links = new ChartLinks(input, chart, scope, recordOf)
  const closed = new Map(closedAlone.map((each) => [each.resource, each]))
  const isWaiting = (record: Uint8Array): boolean =>
    chart.log.chart.waiting.has(bytesToText(record))
  const isNew = (resource: FhirResource): boolean => {
    const { group, at } = places.get(resource)!
    return group.isNew[at]!
  }
  const setNew = (resource: FhirResource, value: boolean): void => {
    const { group, at } = places.get(resource)!
    group.isNew[at] = value
  }
  const keepOut = (resource: FhirResource, state: Closed['state']): void => {
    if (isNew(resource)) closed.set(resource, { resource, state })
    setNew(resource, false)
  }

  const isErased = (record: Uint8Array): boolean =>
    isWaiting(record) || chart.byId(record).packed.at(-1)?.state === 'erased'
  for (const original of input.made.keys())
    if (isNew(original) && links.storedRecordsOf(original).some(isErased))
      keepOut(original, 'erased')
  // A drug that was erased with its last prescription comes back only for a new one.
  for (const drug of places.keys()) {
    if (drug.resourceType !== 'Medication' || !isErased(recordOf(drug))) continue
    const stored = everTagged(chart.log, linkTag('citation', recordOf(drug)))
    if (stored.length > 0 && stored.every(({ state }) => state !== 'live')) keepOut(drug, 'erased')
  }
  const citers = new Set(closed.size === 0 ? [] : [...places.keys()].filter(isNew))
  for (const citer of citers) {
    for (const drug of input.made.has(citer) ? [] : input.citedBy(citer).inside) {
      if (drug.resourceType !== 'Medication' || isWaiting(recordOf(drug))) continue
      if (closed.get(drug)?.state !== 'erased') continue
      closed.delete(drug)
      setNew(drug, true)
      citers.add(drug)
    }
  }
  for (const [resource, cause] of input.following(closed.keys()))
    keepOut(resource, closed.get(cause)!.state)
  return { links, closed: [...closed.values()] }
}
