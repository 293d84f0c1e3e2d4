/** Decides which record each write becomes a version of, and so its id. */
import { randomUUID } from 'node:crypto'
import { everTagged } from '../../../institution/charts/log-index.ts'
import { taggerOf } from '../../../institution/charts/resource-entry.ts'
import { latestVersion, type ChartRecord } from '../../../institution/charts/stored-chart.ts'
import { isCopyable } from '../../../interop/fhir/copyable.ts'
import { asText } from '../../../interop/fhir/json.ts'
import { UUID_URN } from '../../../interop/fhir/names.ts'
import { bytesToText, fromHex, toHex } from '../../../primitives/bytes.ts'
import { newestOf } from '../../../primitives/calls/chart-log.ts'
import { isIdInChart } from '../../../primitives/calls/pack-labels.ts'
import type { TagMeaning } from '../../../privacy/tags.ts'
import { badRequest, type Refusal } from '../../core/refusal.ts'
import { isLedgerId } from '../ids.ts'
import type { OpenChart } from './chart.ts'
import { isShared, type Homed } from './homes.ts'
import type { Lookups } from './lookups.ts'
import { requireNoneMatch } from './preconditions.ts'
import { noPatient, staleVersion } from './refusals.ts'
import { identifierNames, isOwnIdentifier } from './siblings.ts'
import { movedBy, uuidOf, type Write } from './write.ts'

/** A write in one chart. */
export interface WriteTarget {
  readonly homed: Homed
  readonly chart: OpenChart
  readonly place: ChartRecord
  /** The resource's id: the account for a Patient, and otherwise the record id. */
  readonly id: string
  /** The stored resource stays as it is, as after a conditional create with a match. */
  readonly keeps: boolean
  /** The write will be refused, once its level is known. */
  readonly isErased?: boolean
}

export interface TargetParts {
  readonly lookups: Lookups
  /** An id in the server's format may be a sender's own, as in another gateway's export. */
  readonly takesAnyId: boolean
  readonly keepsPatient: (write: Write) => boolean
}

const notThisPatients = (type: string): Refusal =>
  noPatient(
    `this patient has no ${type} with this id; a resource cannot move to another patient, ` +
      'and ids of 64 hexadecimal digits are assigned by the server',
  )

export async function findTarget(
  homed: Homed,
  chart: OpenChart,
  parts: TargetParts,
): Promise<WriteTarget> {
  const { write } = homed
  const { type, condition, isUpdate, ifMatch } = write
  const isPatient = type === 'Patient'
  const place = isPatient
    ? chart.stored.byName(chart.scope, `Patient/${chart.account}`)
    : ((await askedFor(write, chart, parts)) ?? (await sentBefore(write, chart, parts)))
  const version = latestVersion(place)
  const id = isPatient ? chart.account : toHex(place.record)
  const state = place.packed.at(-1)?.state ?? place.original?.state ?? 'live'
  // A drug is erased with its last prescription, and the next one brings it back.
  const isGone = state === 'erased' && (type !== 'Medication' || isLedgerId(write.id ?? ''))
  if (isGone || chart.stored.log.chart.waiting.has(bytesToText(place.record)))
    return { homed, chart, place, id, keeps: false, isErased: true }
  const own = asText(write.resource['id']) ?? ''
  if (isUpdate && isLedgerId(own) && own !== id && !parts.takesAnyId)
    throw badRequest('the id of the resource is not that of the record to update')
  const moved = movedBy(write)
  const current = moved?.version ?? version
  if (ifMatch !== undefined && ifMatch !== current) throw staleVersion()
  const keeps = isPatient
    ? parts.keepsPatient(write)
    : !isUpdate &&
      (condition !== undefined || (chart.isInstitutionChart && !parts.lookups.mayUpdate(type)))
  const isStored = version > 0 && state === 'live' && !chart.stored.isLost(place.packed.at(-1))
  if (isStored || moved?.text !== undefined) requireNoneMatch(write.ifNoneMatch, current)
  return { homed, chart, place, id, keeps: keeps && isStored }
}

/** The record that the request names by a condition or an id. */
async function askedFor(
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
  // An alias is recorded before its resource, which a failure may then have kept out.
  const mayBeNew =
    record === id
      ? takesAnyId && (await lookups.chartOf(type, id)) === undefined
      : isIdInChart(chart.scope.subject, fromHex(record)) ||
        (isShared(type) && !chart.isInstitutionChart) ||
        isCopyable(write.resource) ||
        (await lookups.isOrphaned(type, id))
  if (!mayBeNew) throw notThisPatients(type)
  return undefined
}

/** The names under which a write is recognized when it is sent again. */
export function lastingNames(write: Write, { isInstitutionChart }: OpenChart): string[] {
  const ids = [write.id, uuidOf(write)].flatMap((id) => (id ? `${write.type}/${id}` : []))
  return isInstitutionChart
    ? [...identifierNames(write), ...ids]
    : [...ids, ...(write.businessNames ?? [])]
}

/** Other ids than UUIDs may mean something else in the files that `record put` stored. */
export const findNamed = (chart: OpenChart, name: string): ChartRecord | undefined =>
  chart.named(name) ??
  (name.includes('?') || UUID_URN.test(name.replace(/^\w+\//, 'urn:uuid:'))
    ? chart.tagged(name)
    : undefined)

/** The record of an earlier write with one of these names, or else the place for a new one. */
async function sentBefore(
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
  return (
    lostUnderCondition(write, chart) ??
    chart.placeOf(names[0] ?? (write.randomName ??= randomUUID()))
  )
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
