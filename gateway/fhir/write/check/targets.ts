/**
 * Decides which record each write becomes a version of, and so its id.
 *
 * A `place` is a record in the chart, which has version 0 if it is new. A write that `keepsStored`
 * leaves its record as it is.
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
import { isOwnIdentifier } from '../shared/bundle-references.ts'
import type { OpenChart } from '../shared/chart.ts'
import { lastingNames, findNamed } from '../shared/lasting-names.ts'
import type { Lookups } from '../shared/lookups.ts'
import { requireNoneMatch } from '../shared/preconditions.ts'
import { noPatient, staleVersion } from '../shared/refusals.ts'
import { entryMovedBy, type PlacedWrite, type WriteTarget } from '../shared/targets.ts'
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
  const isPatient = type === 'Patient'
  const place = isPatient
    ? chart.stored.byName(chart.scope, `Patient/${chart.account}`)
    : ((await findRequested(write, chart, parts)) ?? (await findEarlierOrNew(write, chart, parts)))
  const version = latestVersion(place)
  const id = isPatient ? chart.account : toHex(place.record)
  const state = place.packed.at(-1)?.state ?? place.original?.state ?? 'live'
  // An erased record stays erased. But a drug is erased with its last prescription, so the next one
  // brings it back, unless it is written by the server's id.
  const isGone = state === 'erased' && (type !== 'Medication' || isLedgerId(write.id ?? ''))
  if (isGone || chart.stored.log.chart.waiting.has(bytesToText(place.record)))
    return { placed, chart, place, id, keepsStored: false, isErased: true }
  const idInBody = asText(write.resource['id']) ?? ''
  if (isUpdate && isLedgerId(idInBody) && idInBody !== id && !parts.takesAnyId)
    throw badRequest('the id of the resource is not that of the record to update')
  const moved = entryMovedBy(placed)
  const current = moved?.version ?? version
  if (ifMatch !== undefined && ifMatch !== current) throw staleVersion()
  const isStored = version > 0 && state === 'live' && !chart.stored.isLost(place.packed.at(-1))
  if (isStored || moved?.text !== undefined) requireNoneMatch(write.ifNoneMatch, current)
  return { placed, chart, place, id, keepsStored: isStored && yieldsToStored(write, chart, parts) }
}

/** Whether the write leaves its record as it is, if that record exists. */
function yieldsToStored(
  write: Write,
  chart: OpenChart,
  { patients, lookups }: TargetParts,
): boolean {
  if (write.type === 'Patient') return patients.get(write)!.keepsStored
  if (write.isUpdate) return false
  return (
    write.condition !== undefined || (chart.isInstitutionChart && !lookups.mayUpdate(write.type))
  )
}

/** The record that the request names by a condition or an id. */
async function findRequested(
  write: Write,
  chart: OpenChart,
  { lookups, takesAnyId }: TargetParts,
): Promise<ChartRecord | undefined> {
  const { type, id, condition } = write
  const isSearched =
    condition !== undefined && !(chart.isInstitutionChart && isOwnIdentifier(write))
  const match = isSearched ? await lookups.match(type, condition, { chart }) : undefined
  if (match !== undefined) return chart.stored.byId(fromHex(match))
  if (id === undefined) return undefined
  const record = (await lookups.alias(type, id)) ?? (isLedgerId(id) ? id : undefined)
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

/** The record of an earlier write with one of these names, or else the place for a new one. */
async function findEarlierOrNew(
  write: Write,
  chart: OpenChart,
  { lookups }: TargetParts,
): Promise<ChartRecord> {
  const { type, id } = write
  const names = await Promise.all(
    lastingNames(write, chart).map((name) =>
      id !== undefined && name === `${type}/${id}` ? lookups.qualify(type, id, name) : name,
    ),
  )
  for (const name of names) {
    const found = findNamed(chart, name)
    if (found !== undefined) return found
  }
  return lostUnderCondition(write, chart) ?? chart.placeOf(names[0] ?? write.randomName)
}

/** A conditional write is tagged with its condition, because no search can match it once it is lost. */
export const conditionTagsOf = ({ type, condition }: Write): TagMeaning[] =>
  condition === undefined
    ? []
    : [{ kind: 'source', system: 'urn:stele:condition', value: `${type}?${condition}` }]

/** The record whose newest version was written under the same condition, and is lost. */
function lostUnderCondition(write: Write, { stored, scope }: OpenChart): ChartRecord | undefined {
  if (stored.log.lost === undefined) return undefined
  const [tag] = conditionTagsOf(write).map(taggerOf(scope.tags))
  const entry = tag && everTagged(stored.log, tag).at(-1)
  const isLost = entry?.state === 'live' && newestOf(entry) === entry && stored.isLost(entry)
  return isLost ? stored.byKey(entry.key) : undefined
}
