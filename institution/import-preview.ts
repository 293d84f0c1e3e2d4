/** Works out what storing resources in one chart would do, and changes nothing. */
import { divideEntries } from '../client/packs/plan-packs.ts'
import type { PlannedResource } from '../interop/fhir/plan.ts'
import { recognise } from '../interop/fhir/record.ts'
import { equalBytes } from '../primitives/bytes.ts'
import { LABEL_KINDS } from '../primitives/calls/pack-labels.ts'
import { requireRoom } from './chart-writes.ts'
import { collectable } from './collection.ts'
import { EarlierLabels } from './earlier-labels.ts'
import type { Institution } from './institution.ts'
import { planVersions, type VersionPlan } from './pack-import.ts'
import type { RecordScope } from './record-lookup.ts'
import { resourceEntry, taggerOf } from './resource-entry.ts'
import type { StoredChart } from './stored-chart.ts'

/** Ledger bytes besides the labels: of a row, of an entry in it, and of the custodian's backup. */
const SPARE_BYTES = { pack: 1024, entry: 8, backup: 2048 } as const
const NOTE = new Uint8Array(128)

export interface ChartPreview extends VersionPlan {
  /** What the patient has forbidden to collect. */
  readonly refused: readonly PlannedResource[]
}

/** For resources that refer to others by `Type/id`. Throws `IMPORT_CHART_FULL` and `…_TOO_LARGE`. */
export async function previewChart(
  parts: Pick<Institution, 'client' | 'door' | 'member'>,
  chart: StoredChart,
  scope: RecordScope,
  given: readonly PlannedResource[],
): Promise<ChartPreview> {
  const { client } = parts
  const resolve = (): undefined => undefined
  const [allowed, resources] = equalBytes(scope.subject, client.signer().id)
    ? [given, given]
    : await Promise.all([
        collectable(parts, scope, given, { format: 2, resolve }),
        new EarlierLabels(scope, parts).preview(given),
      ])
  const plan = await planVersions(chart, scope, recognise(resources), client.nowMs())
  const labelling = { source: scope.source, tagOf: taggerOf(scope.tags), resolve }
  const entries = plan.versions.map((place) => ({
    ...resourceEntry(place.known.resource, labelling),
    ...place,
    note: NOTE,
  }))
  if (entries.length > 0) {
    const packs = divideEntries(entries)
    const { pack, entry, backup } = SPARE_BYTES
    const spare = packs.length * pack + entries.length * entry + backup
    requireRoom(client, chart, packs, LABEL_KINDS, spare)
  }
  const kept = new Set(allowed)
  return { ...plan, refused: given.filter((resource) => !kept.has(resource)) }
}
