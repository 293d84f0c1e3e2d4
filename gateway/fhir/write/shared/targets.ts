/**
 * Where a write goes. `placement/` finds its charts, and `check/` finds its record in each of them.
 * A write outside any chart has a place in the catalogue or among the uploads.
 */
import type { ChartRecord } from '../../../../institution/charts/stored-chart.ts'
import type { JsonObject } from '../../../../interop/fhir/json.ts'
import type { Link } from '../../../../interop/fhir/links.ts'
import type { UnfiledPlace } from '../../unfiled.ts'
import type { OpenChart } from './chart.ts'
import type { Write } from './write.ts'

/** The place of each write that has one in the catalogue or among the uploads. */
export type UnfiledPlaces = ReadonlyMap<Write, UnfiledPlace | undefined>

/** A write with the charts that it goes to. */
export interface PlacedWrite {
  readonly write: Write
  readonly links: readonly Link[]
  /** The account that each reference to a patient means. */
  readonly patients: ReadonlyMap<JsonObject, string>
  /** The accounts of its charts, in hex. A Medication that two patients cite is copied to both. */
  readonly chartAccounts: ReadonlySet<string>
  /** Its place in the catalogue or among the uploads, if it has one. */
  readonly unfiled: UnfiledPlace | undefined
}

/** A write in one chart. */
export interface WriteTarget {
  readonly placed: PlacedWrite
  readonly chart: OpenChart
  /** The record with its stored versions. A new record has none. */
  readonly chartRecord: ChartRecord
  /** The resource's id: the account for a Patient, and otherwise the record id. */
  readonly id: string
  /** The stored resource stays as it is, as after a conditional create with a match. */
  readonly keepsStored: boolean
  /** The record is erased or about to be. The write will be refused, once its level is known. */
  readonly isErased?: boolean
  /** The resource with its writer's marks, if `checkReplaced` has checked it as an order. */
  readonly attributed?: JsonObject | undefined
}

/** The targets of each write, in the order of the request. */
export type WriteTargets = ReadonlyMap<Write, readonly WriteTarget[]>

export const allTargets = (targets: WriteTargets): WriteTarget[] => [...targets.values()].flat()

/** The state of a record's newest version, in either format. Nothing has closed a new record. */
export function stateOfRecord({ packed, original }: ChartRecord) {
  const newest = packed.at(-1) ?? original
  return newest === undefined ? 'live' : newest.state
}

export const resourceToStore = ({ attributed, placed }: WriteTarget): JsonObject =>
  attributed ?? placed.write.resource

/** The upload or catalogue entry that is dropped once a chart has this write. */
export const unfiledEntryToDrop = ({ write, unfiled }: PlacedWrite): UnfiledPlace | undefined =>
  write.type === 'Binary' || write.isPersonal ? unfiled : undefined
