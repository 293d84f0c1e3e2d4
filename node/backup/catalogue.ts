/**
 * The backups in one folder, known by their names and the readable part of `backup.json`. A
 * scheduled one names its owner and its series: a full backup with the incremental ones that follow
 * it. Dates rise within a series. Between series they prove nothing, since a clock can be wrong.
 */
import { hash } from 'node:crypto'
import { parseKeystore } from '../../keystore/format.ts'
import { toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { SEAL, unless, type BackupStorage } from './backup-storage.ts'

const NAME = /^node(\d+)-(\d{8}T\d{6}(?:\.\d{3})?Z)-([0-9a-f]{8})(?:-([0-9a-f]{8})-(?:full|incr))?$/

/** A reading of the machine's two clocks. */
export interface Moment {
  readonly timeMs: number
  /** Names the start of the machine from which `uptimeMs` counts. Empty if that is unknown. */
  readonly boot: string
  readonly uptimeMs: number
}

/** What `backup.json` shows of a backup's place in time. Release 0.3.0 wrote none of it. */
export interface Stamp extends Omit<Moment, 'timeMs'> {
  /** Counts an institution's backups in one folder; 0 if it is unknown. */
  readonly sequence: number
}

interface Readable extends Stamp {
  readonly height: number
  /** The size of its own parts and of those of the backups that it needs; 0 if it is unknown. */
  readonly seriesBytes: number
}

interface Named {
  readonly node: number
  readonly timeMs: number
  readonly series: string
  /** Undefined for a backup that a person made. */
  readonly owner: string | undefined
}

export interface Listed extends Named, Readable {
  readonly name: string
  /** Whether it has a `backup.json`. */
  readonly isComplete: boolean
  /** Whether that file can be parsed. */
  readonly isReadable: boolean
}

/** It outlasts the node's id, so that a restored institution still deletes its old backups. */
export const ownerOf = (chain: Uint8Array, member: number): string =>
  hash('sha256', `${toHex(chain)} ${member}`).slice(0, 8)

export function nameOf(backup: Named, isFull: boolean): string {
  const time = new Date(backup.timeMs).toISOString().replaceAll(/[-:]/g, '')
  return `node${backup.node}-${time}-${backup.series}-${backup.owner}-${isFull ? 'full' : 'incr'}`
}

/** Undefined for a damaged file. Opening the backup reports the damage. */
function readableIn(seal: Uint8Array): Readable | undefined {
  try {
    const shown = parseKeystore(new TextDecoder().decode(seal)).public
    const count = (key: keyof Readable): number => Number(shown[key]) || 0
    return {
      height: count('height'),
      sequence: count('sequence'),
      seriesBytes: count('seriesBytes'),
      boot: shown['boot'] ?? '',
      uptimeMs: count('uptimeMs'),
    }
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    return undefined
  }
}

async function namesIn(folder: BackupStorage): Promise<(Named & { name: string })[]> {
  return (await folder.folders()).flatMap((name) => {
    const [, node, time = '', series = '', owner] = NAME.exec(name) ?? []
    const timeMs = Date.parse(time.replace(/(....)(..)(..T..)(..)/, '$1-$2-$3:$4:'))
    return Number.isNaN(timeMs) ? [] : { name, node: Number(node), timeMs, series, owner }
  })
}

/** The last written comes first. With `only`, other institutions' backups are not even opened. */
export async function listBackups(
  folder: BackupStorage,
  only?: Pick<Named, 'node' | 'owner'>,
): Promise<Listed[]> {
  const isWanted = ({ node, owner }: Named): boolean =>
    only === undefined || (owner && only.owner ? owner === only.owner : node === only.node)
  const wanted = (await namesIn(folder)).filter(isWanted).sort((a, b) => a.timeMs - b.timeMs)
  const all: Listed[] = []
  for (const named of wanted) {
    const reading = folder.at(named.name).get(SEAL)
    // Another user's backup by hand must not stop the schedule.
    const seal = await (only?.owner && !named.owner ? reading.catch(unless('EACCES')) : reading)
    const readable = seal && readableIn(seal)
    // A damaged backup keeps its place by date, so that no command passes over it in silence.
    const { height = 0, sequence = 0 } = all.findLast(({ node }) => node === named.node) ?? {}
    const shown = readable ?? { height, sequence, seriesBytes: 0, boot: '', uptimeMs: 0 }
    all.push({ ...named, ...shown, isComplete: Boolean(seal), isReadable: Boolean(readable) })
  }
  return all.sort((a, b) => b.sequence - a.sequence || b.height - a.height || b.timeMs - a.timeMs)
}

/** `all` is the result of `listBackups`. */
export const nextStamp = (all: readonly Listed[], { boot, uptimeMs }: Moment): Stamp => ({
  sequence: (all[0]?.sequence ?? 0) + 1,
  boot,
  uptimeMs,
})

/** The newest data first. At one height, the later backup has the gateway's later data. */
export const byData = (a: Listed, b: Listed): number =>
  b.height - a.height || b.sequence - a.sequence

/** `place` itself, unless it is a folder of backups. Throws `USAGE_CHOICE`. */
export async function newestIn(place: BackupStorage): Promise<BackupStorage> {
  if ((await place.get(SEAL)) !== undefined) return place
  // Backups of release 0.3.0 can tie. The latest date then wins, unless it lies in the future.
  const future = ({ timeMs }: Listed): number => Number(timeMs > Date.now())
  const all = (await listBackups(place))
    .filter(({ isComplete }) => isComplete)
    .sort((a, b) => byData(a, b) || future(a) - future(b))
  const [best] = all
  if (best === undefined) return place
  const choose = (why: string, newest: string[]): SteleError =>
    new SteleError({
      code: 'USAGE_CHOICE',
      message: `${why}; name one backup`,
      details: { newest },
    })
  const whose = ({ owner, node }: Listed) =>
    owner ?? all.find((each) => each.owner && each.node === node)?.owner ?? node
  const newest = [...new Map(all.toReversed().map((each) => [whose(each), each.name])).values()]
  if (newest.length > 1) throw choose('the folder holds backups of several nodes', newest)
  // A backup by hand does not name its network, so its height may be that of an earlier one.
  const later = all.find(({ sequence, timeMs }) => sequence > best.sequence && timeMs > best.timeMs)
  if (later && !(best.owner && later.owner))
    throw choose('a later backup has fewer blocks than an earlier one', [best.name, later.name])
  return place.at(best.name)
}

/** Whether all files that a restore of `backup` reads are there, by their names and sizes. */
export async function isWhole(
  folder: BackupStorage,
  backup: Listed,
  all: readonly Listed[],
): Promise<boolean> {
  const needed = all.filter(
    ({ series, timeMs }) => series === backup.series && timeMs <= backup.timeMs,
  )
  if (!backup.isReadable || needed.every(({ name }) => name.endsWith('-incr'))) return false
  let bytes = 0
  for (const { name, isComplete } of needed) {
    const parts = await folder.at(name).parts()
    const hasGap = parts.size === 0 || [...parts.keys()].some((part) => parseInt(part) > parts.size)
    // The remains of an interrupted run belong to no backup.
    if (hasGap && (isComplete || name.endsWith('-full'))) return false
    for (const size of parts.values()) bytes += size
  }
  return bytes >= backup.seriesBytes
}
