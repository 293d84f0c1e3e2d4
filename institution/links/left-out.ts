/**
 * Keeps a resource out of a chart together with the records that it is linked with: an original (a
 * stored message or document) with any record made from it, and a file or a drug with all that cite
 * it. See docs/reference/spec/links.md.
 */
import type { FhirResource } from '../../interop/fhir/fhir-resource.ts'
import type { KnownResource } from '../../interop/fhir/record.ts'
import { bytesToText } from '../../primitives/bytes.ts'
import { linkTag } from '../../primitives/calls/charts/link-tags.ts'
import { everTagged } from '../charts/log-index.ts'
import type { RecordScope } from '../charts/record-lookup.ts'
import type { ChartRecord, StoredChart } from '../charts/stored-chart.ts'
import type { RemovedVersion } from '../charts/version-rules.ts'
import { ChartLinks } from './chart-links.ts'
import { InputLinks } from './input-links.ts'

/** One resource of an input, as judged without regard to its links. */
export interface JudgedVersion {
  readonly known: KnownResource
  readonly found: ChartRecord
  /** It becomes a new version, needs none, or stays out because its record is withdrawn or erased. */
  readonly verdict: 'new' | 'not needed' | RemovedVersion['state']
  /** It is new, but has the content of the version before it. */
  readonly hasSameContent?: boolean
}

type RemovalStates = ReadonlyMap<FhirResource, RemovedVersion['state']>

interface LinkedPlan {
  readonly links: ChartLinks<FhirResource>
  /** The versions to store, in the given order. */
  readonly toStore: readonly JudgedVersion[]
  /** The resources that stay out, each with the reason: withdrawn or erased. */
  readonly closed: RemovalStates
}

/** Revises the verdicts on an input's resources by the links among them and with the chart. */
export function applyLinks(
  chart: StoredChart,
  scope: RecordScope,
  judged: readonly JudgedVersion[],
): LinkedPlan {
  const byResource = new Map(judged.map((each) => [each.known.resource, each]))
  const resources = [...byResource.keys()]
  const recordOf = (resource: FhirResource): Uint8Array => byResource.get(resource)!.found.record
  const input = new InputLinks(resources)
  const links = new ChartLinks(input, chart, scope, recordOf)

  const toStore = new Set<JudgedVersion>()
  const keptOut = new Map<FhirResource, RemovedVersion['state']>()
  for (const each of judged) {
    if (each.verdict === 'new') toStore.add(each)
    else if (each.verdict !== 'not needed') keptOut.set(each.known.resource, each.verdict)
  }
  const isNew = (resource: FhirResource): boolean => toStore.has(byResource.get(resource)!)
  // Takes a resource out of `toStore`. Only one that would have been stored is added to `keptOut`.
  const keepOut = (resource: FhirResource, state: RemovedVersion['state']): void => {
    if (isNew(resource)) keptOut.set(resource, state)
    toStore.delete(byResource.get(resource)!)
  }

  // 1. An original that lists an erased record would bring that record's content back.
  for (const original of input.made.keys()) {
    if (isNew(original) && links.storedRecordsOf(original).some((each) => isErased(chart, each)))
      keepOut(original, 'erased')
  }

  // 2. A drug that was erased with its last prescription comes back only for a new one.
  const drugs = resources.filter(({ resourceType }) => resourceType === 'Medication')
  for (const drug of drugs) if (isErasedWithCiters(chart, recordOf(drug))) keepOut(drug, 'erased')
  const revivable = drugs.filter(
    (drug) => keptOut.get(drug) === 'erased' && !isErasurePending(chart, recordOf(drug)),
  )
  for (const drug of findCitedDrugs(input, resources.filter(isNew), new Set(revivable))) {
    keptOut.delete(drug)
    toStore.add(byResource.get(drug)!)
  }

  // 3. What stays out takes its originals along, and the files and drugs that nothing else cites.
  for (const [resource, cause] of input.following(keptOut.keys()))
    keepOut(resource, keptOut.get(cause)!)
  return { links, toStore: judged.filter((each) => toStore.has(each)), closed: keptOut }
}

const isErasurePending = (chart: StoredChart, record: Uint8Array): boolean =>
  chart.log.chart.waiting.has(bytesToText(record))

const isErased = (chart: StoredChart, record: Uint8Array): boolean =>
  isErasurePending(chart, record) || chart.byId(record).packed.at(-1)?.state === 'erased'

/** Whether a record is erased, was once cited, and is cited by no live record. */
function isErasedWithCiters(chart: StoredChart, record: Uint8Array): boolean {
  if (!isErased(chart, record)) return false
  const citers = everTagged(chart.log, linkTag('citation', record))
  return citers.length > 0 && citers.every(({ state }) => state !== 'live')
}

/** Finds the `drugs` that `citers` cite, directly or through each other. Originals do not count. */
function findCitedDrugs(
  input: InputLinks<FhirResource>,
  citers: readonly FhirResource[],
  drugs: ReadonlySet<FhirResource>,
): Set<FhirResource> {
  const cited = new Set<FhirResource>()
  if (drugs.size === 0) return cited
  const queue = [...citers]
  for (const citer of queue) {
    if (input.made.has(citer)) continue
    for (const drug of input.citedBy(citer).inside) {
      if (!drugs.has(drug) || cited.has(drug)) continue
      cited.add(drug)
      queue.push(drug)
    }
  }
  return cited
}
