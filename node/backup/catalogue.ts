/**
 * The backups in one folder, known by their names. A scheduled one names its owner and its series:
 * a full backup with the incremental ones that follow it.
 */
import { hash } from 'node:crypto'
import { toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { SEAL, type Place } from './place.ts'

const NAME = /^node(\d+)-(\d{8}T\d{6}(?:\.\d{3})?Z)-([0-9a-f]{8})(?:-([0-9a-f]{8})-(?:full|incr))?$/

export interface Listed {
  readonly name: string
  readonly node: number
  readonly timeMs: number
  readonly series: string
  /** Undefined for a backup that a person made. */
  readonly owner: string | undefined
  readonly isComplete: boolean
}

/** It outlasts the node's id, so that a restored institution still deletes its old backups. */
export const ownerOf = (chain: Uint8Array, member: number): string =>
  hash('sha256', `${toHex(chain)} ${member}`).slice(0, 8)

export function nameOf(backup: Omit<Listed, 'name' | 'isComplete'>, isFull: boolean): string {
  const time = new Date(backup.timeMs).toISOString().replaceAll(/[-:]/g, '')
  return `node${backup.node}-${time}-${backup.series}-${backup.owner}-${isFull ? 'full' : 'incr'}`
}

/** Newest first. With `only`, the backups of other owners are not even opened. */
export async function listBackups(folder: Place, only?: string): Promise<Listed[]> {
  const all: Listed[] = []
  for (const name of await folder.folders()) {
    const [, node, time = '', series = '', owner] = NAME.exec(name) ?? []
    const timeMs = Date.parse(time.replace(/(....)(..)(..T..)(..)/, '$1-$2-$3:$4:'))
    if (Number.isNaN(timeMs) || (only !== undefined && owner !== only)) continue
    const isComplete = (await folder.at(name).get(SEAL)) !== undefined
    all.push({ name, node: Number(node), timeMs, series, owner, isComplete })
  }
  return all.sort((a, b) => b.timeMs - a.timeMs)
}

/** `place` itself, unless it is a folder of backups. Throws `USAGE_CHOICE`. */
export async function newestIn(place: Place): Promise<Place> {
  if ((await place.get(SEAL)) !== undefined) return place
  const all = (await listBackups(place)).filter(({ isComplete }) => isComplete)
  const whose = ({ owner, node }: Listed) =>
    owner ?? all.find((each) => each.owner && each.node === node)?.owner ?? node
  const newest = [...new Map(all.toReversed().map((each) => [whose(each), each.name])).values()]
  if (newest.length < 2) return place.at(newest[0] ?? '.')
  const message = 'the folder holds backups of several nodes; name one backup'
  throw new SteleError({ code: 'USAGE_CHOICE', message, details: { newest } })
}

/**
 * What to delete, given a backup that was just read without fault. A series goes as a whole, and in
 * this order, so that an interruption leaves no backup without its base.
 */
export function expired(all: readonly Listed[], good: Listed, keepFromMs: number): Listed[] {
  const own = all.filter(({ owner }) => owner === good.owner)
  const recent = own.filter(({ timeMs }) => timeMs >= keepFromMs)
  const kept = new Set([good, ...recent].map(({ series }) => series))
  return own.filter(({ series }) => !kept.has(series))
}
