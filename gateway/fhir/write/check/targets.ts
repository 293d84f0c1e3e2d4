/**
 * Decides which record each write becomes a version of, and so its id.
 *
 * A record that is new has version 0. A version is lost if it can no longer be opened, and that
 * loss was accepted. An alias is an id that a client chose, and leads to the server's id.
 */
import { everTagged } from '../../../../institution/charts/log-index.ts'
import { taggerOf } from '../../../../institution/charts/resource-entry.ts'
import { latestVersion, type ChartRecord } from '../../../../institution/charts/stored-chart.ts'
import { isCopyable } from '../../../../interop/fhir/copyable.ts'
import { asText } from '../../../../interop/fhir/json.ts'
import { bytesToText, fromHex, toHex } from '../../../../primitives/bytes.ts'
import { newestOf } from '../../../../primitives/calls/charts/chart-log.ts'
import { isIdInChart } from '../../../../primitives/calls/charts/pack-labels.ts'
import type { TagMeaning } from '../../../../privacy/tags.ts'
import { badRequest, type Refusal } from '../../../core/refusal.ts'
import { isLedgerId } from '../../ids.ts'
import type { Patients } from '../patients/find-patient.ts'
import { isShared } from '../placement/linked-charts.ts'
import { conditionIsOwnIdentifier } from '../shared/bundle-references.ts'
import type { OpenChart } from '../shared/chart.ts'
import { deduplicationNames, findNamed } from '../shared/lasting-names.ts'
import type { Lookups } from '../shared/lookups.ts'
import { requireNoneMatch } from '../shared/preconditions.ts'
import { noPatient, staleVersion } from '../shared/refusals.ts'
import {
  stateOfRecord,
  unfiledEntryToDrop,
  type PlacedWrite,
  type WriteTarget,
} from '../shared/targets.ts'
import type { Write } from '../shared/write.ts'

export interface TargetParts {
  readonly lookups: Lookups
  /** An id in the server's format may be a sender's own, as in another gateway's export. */
  readonly takesAnyId: boolean
  readonly patients: Patients
}

const notThisPatients = (type: string): Refusal =>
  noPatient(
    `this patient has no ${type} with this id; a resource cannot move to another patient, ` +
      'and ids of 64 hexadecimal digits are assigned by the server',
  )

/** Finds a write's record in one chart. Throws if its id or a precondition does not fit. */
export async function findTarget(
  placed: PlacedWrite,
  chart: OpenChart,
  parts: TargetParts,
): Promise<WriteTarget> {
  const { write } = placed
  const { type, isUpdate, ifMatch } = write
  const chartRecord = await findRecord(write, chart, parts)
  const id = type === 'Patient' ? chart.account : toHex(chartRecord.record)
  const target = { placed, chart, chartRecord, id }
  if (isForbiddenByErasure(write, chartRecord, chart))
    return { ...target, keepsStored: false, isErased: true }

  const idInBody = asText(write.resource['id']) ?? ''
  const namesAnotherRecord = isLedgerId(idInBody) && idInBody !== id
  if (isUpdate && namesAnotherRecord && !parts.takesAnyId)
    throw badRequest('the id of the resource is not that of the record to update')

  // If the write moves an upload or a catalogue entry into the chart, the preconditions are about
  // that entry.
  const movedEntry = unfiledEntryToDrop(placed)
  const currentVersion = movedEntry?.version ?? latestVersion(chartRecord)
  if (ifMatch !== undefined && ifMatch !== currentVersion) throw staleVersion()
  const isStored = hasLiveContent(chartRecord, chart)
  const movedEntryExists = movedEntry?.text !== undefined
  if (isStored || movedEntryExists) requireNoneMatch(write.ifNoneMatch, currentVersion)
  return { ...target, keepsStored: isStored && yieldsToStored(write, chart, parts) }
}

/** Finds the chart's one Patient, the record that the request names, or an earlier or new one. */
async function findRecord(
  write: Write,
  chart: OpenChart,
  parts: TargetParts,
): Promise<ChartRecord> {
  if (write.type === 'Patient') return chart.stored.byName(chart.scope, `Patient/${chart.account}`)
  return (await findRequested(write, chart, parts)) ?? (await findEarlierOrNew(write, chart, parts))
}

/** Whether an erasure, finished or announced, forbids this write to the record. */
function isForbiddenByErasure(write: Write, chartRecord: ChartRecord, chart: OpenChart): boolean {
  const announcedErasures = chart.stored.log.chart.waiting
  if (announcedErasures.has(bytesToText(chartRecord.record))) return true
  if (stateOfRecord(chartRecord) !== 'erased') return false
  // An erased record stays erased. But a drug is erased with its last prescription, so the next one
  // brings it back, unless it is written by the server's id.
  return write.type !== 'Medication' || isLedgerId(write.id ?? '')
}

/** Whether the record exists, and its newest version is live and not lost. */
function hasLiveContent(chartRecord: ChartRecord, chart: OpenChart): boolean {
  if (latestVersion(chartRecord) === 0 || stateOfRecord(chartRecord) !== 'live') return false
  return !chart.stored.isLost(chartRecord.packed.at(-1))
}

/** Whether the write leaves its record as it is, if that record exists. */
function yieldsToStored(
  write: Write,
  chart: OpenChart,
  { patients, lookups }: TargetParts,
): boolean {
  if (write.type === 'Patient') return patients.get(write)!.keepsStored
  if (write.isUpdate) return false
  const isConditionalCreate = write.condition !== undefined
  return isConditionalCreate || (chart.isInstitutionChart && !lookups.mayUpdate(write.type))
}

/** The record that the request names by a condition or an id. */
async function findRequested(
  write: Write,
  chart: OpenChart,
  { lookups, takesAnyId }: TargetParts,
): Promise<ChartRecord | undefined> {
  const { type, id, condition } = write
  const isSearched =
    condition !== undefined && !(chart.isInstitutionChart && conditionIsOwnIdentifier(write))
  const match = isSearched ? await lookups.match(type, condition, { chart }) : undefined
  if (match !== undefined) return chart.stored.byId(fromHex(match))
  if (id === undefined) return undefined
  const record = await serverIdOf(type, id, lookups)
  if (record === undefined) return undefined
  const found = await chart.ofType(type, record)
  if (found !== undefined) return found
  // This chart lacks the record. It may be created, unless the id is that of another patient's.
  const isAlias = record !== id
  const mayBeNew = isAlias
    ? await mayCreateUnderAlias(write, { alias: id, record }, chart, lookups)
    : takesAnyId && (await lookups.chartOf(type, id)) === undefined
  if (!mayBeNew) throw notThisPatients(type)
  return undefined
}

/** The server's id that an alias leads to, or else the id itself if it has the server's format. */
async function serverIdOf(type: string, id: string, lookups: Lookups): Promise<string | undefined> {
  const aliasTarget = await lookups.alias(type, id)
  if (aliasTarget !== undefined) return aliasTarget
  return isLedgerId(id) ? id : undefined
}

/** Whether a write may create a record, although its alias leads to one that this chart lacks. */
async function mayCreateUnderAlias(
  { type, resource }: Write,
  { alias, record }: { readonly alias: string; readonly record: string },
  chart: OpenChart,
  lookups: Lookups,
): Promise<boolean> {
  // An alias is recorded before its resource, which a failure may then have kept out of this chart.
  if (isIdInChart(chart.scope.subject, fromHex(record))) return true
  // Several charts may each have a copy of such a resource.
  if ((isShared(type) && !chart.isInstitutionChart) || isCopyable(resource)) return true
  return lookups.isOrphaned(type, alias)
}

/** Finds the record that this write made when it was sent before, or else derives a new one. */
async function findEarlierOrNew(
  write: Write,
  chart: OpenChart,
  { lookups }: TargetParts,
): Promise<ChartRecord> {
  const { type, id } = write
  // Two callers may choose the same id, so that name is qualified with the caller's namespace.
  const names = await Promise.all(
    deduplicationNames(write, chart).map((name) =>
      id !== undefined && name === `${type}/${id}` ? lookups.qualify(type, id, name) : name,
    ),
  )
  for (const name of names) {
    const found = findNamed(chart, name)
    if (found !== undefined) return found
  }
  const lostRecord = findLostByCondition(write, chart)
  if (lostRecord !== undefined) return lostRecord
  const [preferredName = write.randomName] = names
  return chart.deriveRecord(preferredName)
}

const conditionTag = (type: string, condition: string): TagMeaning => ({
  kind: 'source',
  system: 'urn:stele:condition',
  value: `${type}?${condition}`,
})

/**
 * Returns the tags that record a write's condition, if it has one. They find the record once its
 * content is lost, when no search can match it.
 */
export const conditionTagsOf = ({ type, condition }: Write): TagMeaning[] =>
  condition === undefined ? [] : [conditionTag(type, condition)]

/** Finds the record whose newest version was written under the same condition, and is lost. */
function findLostByCondition(
  { type, condition }: Write,
  { stored, scope }: OpenChart,
): ChartRecord | undefined {
  const hasLostVersions = stored.log.lost !== undefined
  if (!hasLostVersions || condition === undefined) return undefined
  const tag = taggerOf(scope.tags)(conditionTag(type, condition))
  const lastTagged = everTagged(stored.log, tag).at(-1)
  if (lastTagged?.state !== 'live' || newestOf(lastTagged) !== lastTagged) return undefined
  return stored.isLost(lastTagged) ? stored.byKey(lastTagged.key) : undefined
}
