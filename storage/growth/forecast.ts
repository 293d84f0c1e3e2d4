/** Says how many days a store has left, from the history that its service keeps. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { freeBytesOf } from '../disk-space.ts'
import { readProgress, writeProgress } from '../progress-file.ts'
import { growthPerDay, wholeDays, type DailyLow } from './estimate.ts'

/** As in the alerts SteleStoreFillsSoon and SteleStoreFillsThisWeek. */
export const DAYS_LEFT = { warn: 30, urgent: 7 } as const
/** A disk counts as full with this much free, because a vault then refuses records. */
const RESERVE_BYTES = 512 * 2 ** 20

export interface Store {
  readonly name: string
  /** Undefined for a store that is on no disk of this machine. */
  readonly folder: string | undefined
  /** The setting that limits its size, if it has one. */
  readonly limit?: { readonly setting: string; readonly bytes: number }
}

/** The stores of one service. Their history lies in `dataDir`. */
export interface ServiceStores {
  readonly service: 'node' | 'custodian' | 'gateway'
  readonly dataDir: string
  readonly stores: readonly Store[]
}

/** The whole data folder of a custodian or a gateway is one store. */
export const singleStore = (service: 'custodian' | 'gateway', dataDir: string): ServiceStores => ({
  service,
  dataDir,
  stores: [{ name: service, folder: dataDir }],
})

export interface StoreHistory {
  /** The store's size when it was last measured. */
  readonly bytes?: number
  /** Its folder is not measured again before this time. */
  readonly nextWalkMs?: number
  readonly sizes: readonly DailyLow[]
  /**
   * The free bytes of its disk, negated so that they grow as it fills. They include what every
   * other store and program writes to that disk.
   */
  readonly disk: readonly DailyLow[]
}

/** By the name of the store. */
export type History = Record<string, StoreHistory>

export const NO_HISTORY: StoreHistory = { sizes: [], disk: [] }

const historyPath = (dataDir: string): string => join(dataDir, 'growth')

/** A missing or damaged file gives an empty history. */
export const readHistory = async (dataDir: string): Promise<History> =>
  (await readProgress<History>(historyPath(dataDir))) ?? {}

export const writeHistory = (dataDir: string, history: History): Promise<void> =>
  writeProgress(historyPath(dataDir), history)

const existing = (path: string): string => (existsSync(path) ? path : existing(dirname(path)))

/** The free bytes of the disk on which a store is or will be. Undefined if it is on none. */
export const freeBytesFor = async ({ folder }: Store): Promise<number | undefined> =>
  folder === undefined ? undefined : Number(await freeBytesOf(existing(folder)))

/** The disk or the setting that a store grows towards. */
export interface Bound {
  /** `disk`, or the name of the setting. */
  readonly name: string
  readonly roomBytes: number
  /** How fast that room shrinks. Undefined while it is not known. */
  readonly bytesPerDay: number | undefined
  /** `Infinity` without growth. Undefined while it is not known. */
  readonly days: number | undefined
  readonly measuredDays: number
}

export interface Forecast {
  readonly bytes: number | undefined
  readonly bytesPerDay: number | undefined
  readonly nearest: Bound
}

function boundOf(name: string, room: number, lows: readonly DailyLow[], nowMs: number): Bound {
  const bytesPerDay = growthPerDay(lows, nowMs)
  const roomBytes = Math.max(0, room)
  const bound = { name, roomBytes, bytesPerDay, measuredDays: wholeDays(lows, nowMs).length }
  if (roomBytes === 0) return { ...bound, days: 0 }
  return { ...bound, days: bytesPerDay === undefined ? undefined : roomBytes / bytesPerDay }
}

/** An unknown bound may be the nearest, so it hides any other that is too far away for an alert. */
const rankOf = ({ days }: Bound): number => days ?? DAYS_LEFT.warn

/** `freeBytes` is the result of `freeBytesFor`. A store must have a disk, a limit or both. */
export function forecastOf(
  { limit }: Store,
  { bytes, sizes, disk }: StoreHistory,
  freeBytes: number | undefined,
  nowMs: number,
): Forecast {
  const bounds: Bound[] = []
  if (freeBytes !== undefined) bounds.push(boundOf('disk', freeBytes - RESERVE_BYTES, disk, nowMs))
  if (limit) bounds.push(boundOf(limit.setting, limit.bytes - (bytes ?? 0), sizes, nowMs))
  const nearest = bounds.reduce((best, each) => (rankOf(each) < rankOf(best) ? each : best))
  return { bytes, bytesPerDay: growthPerDay(sizes, nowMs), nearest }
}
