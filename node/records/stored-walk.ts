/** Walks over everything in the state that names a blob, in small steps, from any place. */
import { setImmediate } from 'node:timers/promises'
import { keptPages } from '../../contracts/charts/kept-packs.ts'
import type { KeptPack } from '../../contracts/charts/kept-packs.ts'
import { subjectCounts, subjects } from '../../contracts/charts/tables.ts'
import { directives } from '../../contracts/consent/directives.ts'
import { consents } from '../../contracts/consent/tables.ts'
import { readerOf } from '../../contracts/index.ts'
import type { Reader } from '../../contracts/index.ts'
import { governanceTable } from '../../contracts/membership/tables.ts'
import { versions } from '../../contracts/records/tables.ts'
import { segments } from '../../contracts/search/tables.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import type { BuildPlace, WalkPlace } from './pack-database.ts'
import type { BlobUser } from './blob-uses.ts'
import { tableKeys } from './table-keys.ts'

export const WALK_START: WalkPlace = { kind: 'pack', member: 1, position: 0 }
const TABLES = {
  version: versions,
  segment: segments,
  grant: consents,
  directive: directives,
} as const

export interface WalkStep {
  /** A walk from here repeats this step. */
  readonly place: WalkPlace
  readonly users: readonly BlobUser[]
  /** What is left of them, if they are packs. */
  readonly kept?: readonly KeptPack[]
}

/** Every chart, then every version of format 1, then the segments of the search index. */
export async function* walkStored(
  world: Pick<WorldState, 'read' | 'view'>,
  from: WalkPlace,
  signal: AbortSignal,
): AsyncGenerator<WalkStep> {
  if (from.kind === 'pack') yield* chartSteps(() => readerOf(world.view()), from)
  for (const kind of ['version', 'segment'] as const) {
    if (kind === 'version' && from.kind === 'segment') continue
    const first = fromHex(from.kind === kind ? from.key : '')
    for await (const key of tableKeys(world, TABLES[kind], signal, setImmediate, first))
      yield { place: { kind, key: toHex(key) }, users: [{ kind, key }] }
  }
}

export interface BuildStep extends Omit<WalkStep, 'place'> {
  readonly place: BuildPlace
  /** The id of a grant or a directive. */
  readonly consent?: Uint8Array
}

/** As `walkStored`, and then every grant and every directive. */
export async function* walkForBuild(
  world: Pick<WorldState, 'read' | 'view'>,
  from: BuildPlace,
  signal: AbortSignal,
): AsyncGenerator<BuildStep> {
  if (from.kind !== 'grant' && from.kind !== 'directive')
    yield* walkStored(world, from as WalkPlace, signal)
  for (const kind of ['grant', 'directive'] as const) {
    if (kind === 'grant' && from.kind === 'directive') continue
    const first = fromHex(from.kind === kind ? from.key : '')
    for await (const consent of tableKeys(world, TABLES[kind], signal, setImmediate, first))
      yield { place: { kind, key: toHex(consent) }, users: [], consent }
  }
}

/** From 0 to 1, by the number of charts. */
export function partWalked(reader: Reader, place: WalkPlace): number {
  if (place.kind !== 'pack') return 1
  const before = (member: number): number =>
    member === 1 ? 0 : before(member - 1) + (reader.get(subjectCounts, member - 1) ?? 0)
  return (before(place.member) + place.position) / before(reader.get(governanceTable)!.nextMember)
}

function* chartSteps(
  state: () => Reader,
  { kind, member, position }: WalkPlace & { kind: 'pack' },
): Generator<WalkStep> {
  for (; member < (state().get(governanceTable)?.nextMember ?? 0); member++, position = 0) {
    for (; position < (state().get(subjectCounts, member) ?? 0); position++) {
      for (const kept of keptPages(state, state().get(subjects, member, position)!)) {
        const users = kept.map(({ pack }) => ({ kind, key: pack }))
        yield { place: { kind, member, position }, users, kept }
      }
    }
  }
}
