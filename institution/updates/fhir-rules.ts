/** The update rules for input in FHIR, which otherwise replaces a resource as a whole. */
import { isDeepStrictEqual } from 'node:util'
import { asObject } from '../../interop/fhir/json.ts'
import type { PlannedResource } from '../../interop/fhir/import/plan.ts'
import { identifiersOf, searchName } from '../../interop/fhir/search.ts'
import { packLevel } from '../../interop/fhir/import/spread.ts'
import { mergePatient } from '../../interop/updates/patient.ts'
import { isStale } from '../../interop/updates/versions.ts'
import type { Resource } from '../../interop/updates/view.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { Overtaken, untilStored } from '../writes/chart-writes.ts'
import { instanceOf } from '../charts/resource-entry.ts'
import { findBlockingVersion, type StoredVersion } from '../charts/version-rules.ts'
import { openChart, type UpdateContext } from './apply-updates.ts'
import type { CurrentChart } from './current-chart.ts'
import { atLeast, jsonOf, keyTagsOf } from '../charts/tagged-chart.ts'
import type { ResourceDraft } from '../writes/pack-import.ts'

/** For each result, whether it would replace a newer one. */
export async function findLate(
  { run, subject }: UpdateContext,
  results: readonly Readonly<Record<'record' | 'bytes', Uint8Array>>[],
): Promise<boolean[]> {
  const { chart } = await openChart(run, subject)
  const found = await chart.read(
    results.flatMap(({ record }) => chart.stored.byId(record).packed.slice(-1)),
  )
  const current = new Map(found.map(({ record, resource }) => [toHex(record), resource]))
  return results.map((each) => {
    const stored = current.get(toHex(each.record))
    return stored !== undefined && isStale(jsonOf(each), stored)
  })
}

/**
 * Stores the resources of a FHIR request, with its Patient merged into the stored one. Returns
 * false if another writer came between.
 */
export async function storeJoined(
  { run, subject }: UpdateContext,
  sent: readonly ResourceDraft[],
): Promise<boolean> {
  const { parts, route, chart } = await openChart(run, subject)
  const resources = await Promise.all(sent.map((each) => mergeWrittenPatient(chart, each)))
  return run.storePacks(route, resources, { parts }).then(
    () => true,
    (error: unknown) => (error instanceof Overtaken ? false : Promise.reject(error)),
  )
}

/**
 * Merges a request's Patient into the stored one. The draft keeps the digest of what was sent, so
 * that the writer cannot learn what is stored from whether it makes a version.
 */
async function mergeWrittenPatient(
  chart: CurrentChart,
  sent: ResourceDraft,
): Promise<ResourceDraft> {
  if (sent.joins === undefined) return sent
  const [current] = await chart.read(chart.stored.find(chart.scope, sent).packed.slice(-1))
  if (current?.resource['resourceType'] !== 'Patient') return sent
  const incoming = jsonOf(sent)
  const merged = mergePatient(current.resource, incoming, { fhir: sent.joins })
  const { versionId: _version, ...meta } = asObject(merged['meta']) ?? {}
  const { lastUpdated } = asObject(incoming['meta']) ?? {}
  const patient = { ...merged, id: incoming['id'], meta: { ...meta, lastUpdated } }
  if (isDeepStrictEqual(patient, incoming)) return sent
  return {
    ...atLeast(sent, chart.levelOf(current.entry)),
    bytes: Buffer.from(JSON.stringify(patient)),
  }
}

/** Merges a file's Patient into the stored one. False if the importer is to store it as it is. */
export function joinPatient(
  { run, subject }: UpdateContext,
  sent: PlannedResource,
): Promise<boolean> {
  return untilStored(run.parts.client, async () => {
    const { parts, route, chart } = await openChart(run, subject)
    const patient = await mergeImportedPatient(chart, sent, parts.client.nowMs())
    if (patient === 'as sent') return false
    const atRevision = chart.stored.log.head.revision
    if (patient === 'unchanged') run.countOffered(subject, [sent])
    else await run.storePacks(route, [patient], { parts, atRevision })
    return true
  })
}

/** Whether the sender changed it before the newest stored version. One without a time never is. */
async function predatesNewest(
  { changedMs }: PlannedResource,
  versions: readonly StoredVersion[],
): Promise<boolean> {
  const senderTime = await versions.at(-1)?.findKeys()
  const storedMs = senderTime?.changedMs ?? 0
  return changedMs !== undefined && changedMs < storedMs
}

/** Whether one of the stored versions has the content with which they were compared. */
async function hasSameVersion(versions: readonly StoredVersion[]): Promise<boolean> {
  for (const version of versions) if (await version.isSame()) return true
  return false
}

/**
 * Drafts the merge of a file's Patient, if the chart would lose something by storing it as it was
 * sent.
 */
async function mergeImportedPatient(
  chart: CurrentChart,
  sent: PlannedResource,
  nowMs: number,
): Promise<ResourceDraft | 'as sent' | 'unchanged'> {
  const { stored, scope } = chart
  const target = stored.find(scope, sent)
  const incoming = jsonOf(sent)
  const [current] = await chart.read(chart.ofType('Patient'))
  if (current === undefined) return 'as sent'
  const numbersOf = (patient: Resource): string[] =>
    identifiersOf(patient['identifier']).map((each) => searchName('Patient', each))
  // The stored Patient may be this source's own record, or have come by another route.
  const isSameRecord = equalBytes(target.record, current.record)
  const losesNumber = numbersOf(current.resource).some(
    (each) => !numbersOf(incoming).includes(each),
  )
  const losesElement =
    !isSameRecord &&
    Object.keys(current.resource).some((key) => !(key in incoming || key === 'meta'))
  // A Patient that the update rules made is always merged.
  const needsMerge = chart.isMerged(current.entry) || losesNumber || losesElement
  const { live, closed: removedVersions } = stored.compare(scope, target, sent)
  // If a withdrawn or erased version keeps it out, the importer finds that too.
  if (!needsMerge || (await findBlockingVersion(sent, removedVersions, nowMs))) return 'as sent'

  const storedLevel = chart.levelOf(current.entry)
  // Levels are sets of bits, so the sent one is stricter if it adds any.
  const isStricter = (packLevel(sent) | storedLevel) !== storedLevel
  // A Patient that is older than the stored one, or was stored before, can only raise the level.
  const isEarlier = await predatesNewest(sent, live)
  const versions = [...live, ...stored.compare(scope, stored.byId(current.record), sent).live]
  const isOld = isEarlier || (await hasSameVersion(versions))
  const merged = isOld
    ? current.resource
    : mergePatient(current.resource, incoming, { fhir: isSameRecord ? 'update' : 'create' })
  if (merged === current.resource && !isStricter) return 'unchanged'

  const { former: _former, ...raised } = atLeast(sent, storedLevel)
  const id = String(current.resource['id'] ?? toHex(scope.subject))
  return {
    ...raised,
    id,
    reference: current.fullUrl ?? `Patient/${id}`,
    name: `Patient/${toHex(current.record)}`,
    bytes: Buffer.from(JSON.stringify({ ...merged, id })),
    moreTags: [...keyTagsOf(merged), instanceOf(`Patient/${sent.id ?? id}`)],
    isChange: true,
  }
}
