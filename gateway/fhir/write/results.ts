/** What the caller is told of each stored write. It holds nothing that was read from a chart. */
import { recordIdIn } from '../../../institution/charts/record-names.ts'
import { latestVersion } from '../../../institution/charts/stored-chart.ts'
import { asObject, asText, type JsonObject } from '../../../interop/fhir/json.ts'
import { findConflicts } from '../../../interop/validation/conflicts.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { Refusal } from '../../core/refusal.ts'
import type { Aliases } from '../aliases.ts'
import { referencesIn } from '../read/references.ts'
import type { Preparation } from './prepare.ts'
import type { Write } from './write.ts'

export interface Written {
  readonly status: 200 | 201
  readonly isChanged: boolean
  readonly type: string
  /** As reads show it: the alias, if there is one. */
  readonly id: string
  readonly version: number
  readonly lastUpdated: string | undefined
  /** What the caller sent, as stored. Undefined for a patch, and if a stored resource was kept. */
  readonly resource: JsonObject | undefined
  readonly warnings: readonly string[]
}

export const sourceOf = (resource: JsonObject): string =>
  asText(asObject(resource['meta'])?.['source']) ?? ''

/** Throws a 503 if the importer has left out a version that was checked. */
export function requireStored(
  { changes }: Preparation,
  versions: ReadonlyMap<string, number>,
): void {
  const expected = changes.flatMap(({ changed }) => changed)
  if (expected.some(({ name }) => !versions.has(recordIdIn(name)!))) {
    const message = 'another program changed the chart or its consent meanwhile; try again'
    throw new Refusal(503, 'GATEWAY_UNAVAILABLE', message)
  }
}

/** `aliasOf` gives the id under which the caller knows a record. */
export async function resultsOf(
  aliasOf: ReturnType<Aliases['reader']>,
  writes: readonly Write[],
  preparation: Preparation,
  versions: ReadonlyMap<string, number>,
): Promise<Map<Write, Written>> {
  const { targets, drafts, warnings } = preparation
  requireStored(preparation, versions)
  const shown = async (type: string, id: string): Promise<string> => (await aliasOf(type, id)) ?? id
  warnOfConflicts(preparation)
  const results = new Map<Write, Written>()
  for (const write of writes) {
    const target = targets.get(write)![0]!
    const { type, enrolled, isUpdate } = write
    const draft = drafts.get(target)?.resource
    const stored = versions.get(toHex(target.place.record))
    const version = stored ?? latestVersion(target.place)
    const isChanged = stored !== undefined && draft !== undefined
    const meta = asObject(draft?.['meta'])
    const keptMs = isChanged ? undefined : await target.chart.changedMsOf(target.place)
    const kept = keptMs === undefined ? undefined : new Date(keptMs).toISOString()
    const lastUpdated = isChanged ? asText(meta?.['lastUpdated']) : kept
    const id = await shown(type, target.id)
    for (const each of draft ? referencesIn(draft) : []) {
      const [, to, record] = /^(\w+)\/([0-9a-f]{64})$/.exec(each.reference) ?? []
      if (record !== undefined) each.reference = `${to}/${await shown(to!, record)}`
    }
    // An account that was there before is not new, even if this is its first Patient resource.
    const isNew = type === 'Patient' && !isUpdate ? enrolled?.isNew === true : version === 1
    results.set(write, {
      status: isChanged && isNew ? 201 : 200,
      isChanged,
      type,
      id,
      version,
      lastUpdated,
      resource: write.patches
        ? undefined
        : draft && { ...draft, id, meta: { ...meta, versionId: `${version}`, lastUpdated } },
      warnings: [...(warnings.get(write) ?? [])],
    })
  }
  return results
}

/** Among the resources of the request itself, which costs no read. */
function warnOfConflicts({ drafts, warn }: Preparation): void {
  const byChart = Map.groupBy(drafts.values(), ({ account }) => account)
  for (const list of byChart.values()) {
    if (new Set(list.map(({ resource }) => sourceOf(resource))).size < 2) continue
    const named = new Map(list.map((each) => [`${each.write.type}/${each.resource['id']}`, each]))
    const sourced = [...named].map(([reference, { resource }]) => {
      const json: unknown = JSON.parse(JSON.stringify(resource))
      return { reference, source: sourceOf(resource), json }
    })
    for (const { references, message } of findConflicts(sourced))
      for (const reference of references) warn(named.get(reference)!.write, message)
  }
}
