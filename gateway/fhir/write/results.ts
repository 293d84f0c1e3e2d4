/** Describes each stored write for the caller, without anything that was read from a chart. */
import { latestVersion } from '../../../institution/charts/stored-chart.ts'
import { asObject, asText, type JsonObject } from '../../../interop/fhir/json.ts'
import { findConflicts } from '../../../interop/validation/conflicts.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { Aliases } from '../aliases.ts'
import { referencesIn } from '../../../interop/fhir/record-references.ts'
import type { Committed } from './chart-write-queue.ts'
import { keepStored } from './check/drafts.ts'
import type { DraftedWrites } from './check/draft-types.ts'
import { requireStored } from './check/prepare.ts'
import type { Enrolment } from './patients/find-patient.ts'
import type { AdmittedRequest } from './rules/admit.ts'
import type { WriteTarget } from './shared/targets.ts'
import type { Warning, Write } from './shared/write.ts'
import type { Written } from './shared/written.ts'

export const sourceOf = (resource: JsonObject): string =>
  asText(asObject(resource['meta'])?.['source']) ?? ''

/** Gives the id under which the caller knows a record. */
type ShownId = (type: string, id: string) => Promise<string>

/** Describes the result of each create and update of a committed request. */
export async function describeResults(
  { context, caller, options }: AdmittedRequest,
  { checked, versions, replaced }: Committed,
  enrolments: ReadonlyMap<Write, Enrolment>,
): Promise<Map<Write, Written>> {
  // The report of a bulk import shows no ids.
  const findAlias = options.isImport ? undefined : context.service(Aliases).reader(caller)
  const shownId: ShownId = async (type, id) => (await findAlias?.(type, id)) ?? id
  requireStored(checked, versions)
  const overtaken = checked.changed
    .filter(({ resource }) => replaced.has(resource))
    .map(({ target }) => target)
  const final = keepStored(checked, overtaken, 'a concurrent write has replaced it')
  const warnings = Map.groupBy(
    [...final.warnings, ...conflictWarnings(final)],
    ({ write }) => write,
  )

  const results = new Map<Write, Written>()
  for (const [write, targets] of final.targets) {
    const target = targets[0]!
    const { type, isUpdate } = write
    const draft = final.drafts.get(target)?.resource
    const stored = versions.get(toHex(target.chartRecord.record))
    const version = stored ?? latestVersion(target.chartRecord)
    const isChanged = stored !== undefined && draft !== undefined
    const meta = asObject(draft?.['meta'])
    const lastUpdated = isChanged ? asText(meta?.['lastUpdated']) : await readLastUpdated(target)
    const id = await shownId(type, target.id)
    if (draft) await showAliasesInPlace(draft, shownId)
    const resource = draft && {
      ...draft,
      id,
      meta: { ...meta, versionId: `${version}`, lastUpdated },
    }
    // An account that was there before is not new, even if this is its first Patient resource.
    const isNew = type === 'Patient' && !isUpdate ? enrolments.get(write)?.isNew : version === 1
    results.set(write, {
      status: isChanged && isNew ? 201 : 200,
      isChanged,
      type,
      id,
      version,
      lastUpdated,
      resource: write.patches ? undefined : resource,
      warnings: [...new Set(warnings.get(write)?.map(({ message }) => message))],
    })
  }
  return new Map([...results, ...checked.standaloneResults])
}

async function readLastUpdated({ chart, chartRecord }: WriteTarget): Promise<string | undefined> {
  const changedMs = await chart.readChangedMs(chartRecord)
  return changedMs === undefined ? undefined : new Date(changedMs).toISOString()
}

/** Puts the caller's ids into a draft's references. After the commit, only the response uses the draft. */
async function showAliasesInPlace(draft: JsonObject, shownId: ShownId): Promise<void> {
  for (const each of referencesIn(draft)) {
    const [, type, record] = /^(\w+)\/([0-9a-f]{64})$/.exec(each.reference) ?? []
    if (record !== undefined) each.reference = `${type}/${await shownId(type!, record)}`
  }
}

/** Finds where the request's own resources contradict each other, which costs no read. */
function conflictWarnings({ drafts }: DraftedWrites): Warning[] {
  const warnings: Warning[] = []
  const byChart = Map.groupBy(drafts.values(), ({ account }) => account)
  for (const list of byChart.values()) {
    if (new Set(list.map(({ resource }) => sourceOf(resource))).size < 2) continue
    const named = new Map(list.map((each) => [`${each.write.type}/${each.resource['id']}`, each]))
    const sourced = [...named].map(([reference, { resource }]) => {
      const json: unknown = JSON.parse(JSON.stringify(resource))
      return { reference, source: sourceOf(resource), json }
    })
    for (const { references, message } of findConflicts(sourced))
      for (const reference of references)
        warnings.push({ write: named.get(reference)!.write, message })
  }
  return warnings
}
