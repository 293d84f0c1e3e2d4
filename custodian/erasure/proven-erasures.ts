/**
 * Reads erasures from the ledger for a custodian. Every value comes with a proof, so the node need
 * not be trusted.
 */
import { getStateProof } from '../../client/actions/get-state-proof.ts'
import { getStateProofs } from '../../client/actions/get-state-proofs.ts'
import type { Client, SignedOptions } from '../../client/create-client.ts'
import { erasedPositions, KeptSlots, packAt } from '../../contracts/charts/kept-packs.ts'
import type { KeptPack } from '../../contracts/charts/kept-packs.ts'
import { custodianMember } from '../../contracts/charts/read.ts'
import { heads, rows as logRows } from '../../contracts/charts/tables.ts'
import { accounts } from '../../contracts/identity/accounts.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import type { RemoteState } from '../../datasets/remote-state.ts'
import { toHex } from '../../primitives/bytes.ts'
import { erasureKeys, erasureRow, erasureScope } from '../../primitives/calls/erasures.ts'
import type { ErasureRow, ErasureScope } from '../../primitives/calls/erasures.ts'
import { decode, fixedBytes, struct, u32 } from '../../primitives/codec.ts'
import type { Schema } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { stateKeyOf } from '../../primitives/state-key.ts'

/** A format 1 record, as the `records` contract stores it. */
const recordRow = struct({ subject: fixedBytes(32), latest: u32, current: u32 })

/** Rows of a log that are in memory at once. */
const ROWS_AT_ONCE = 512
const ERASURES_AT_ONCE = 16

export interface ProvenErasure extends ErasureScope {
  readonly id: Uint8Array
  /** The logged packs that it touches, each with the slots that are left. */
  readonly packs: readonly KeptPack[]
}

/** Proven values under state keys, in the order of the keys. Undefined is proven absence. */
export type Prove = (keys: readonly Uint8Array[]) => Promise<(Uint8Array | undefined)[]>

export interface ProvenState {
  readonly values: Prove
  /**
   * Returns a state that the contracts' code can read. No row is older than one that was read
   * before it.
   */
  rows(): RemoteState
  /** The time of a final block at which nothing was under the key. Undefined if something is. */
  absentAtMs(key: Uint8Array): Promise<number | undefined>
}

/** Returns a view of the ledger's state in which the client's node proves every value. */
export function createProvenState(client: Client, options: SignedOptions): ProvenState {
  return {
    async values(keys) {
      const valuesByKey = new Map<string, Uint8Array | undefined>()
      await getStateProofs(
        client,
        keys,
        (key, value) => valuesByKey.set(toHex(key), value),
        options,
      )
      return keys.map((key) => valuesByKey.get(toHex(key)))
    },
    rows: () => remoteState(client, 'rising', options),
    async absentAtMs(key) {
      const { value, timeMs } = await getStateProof(client, { key }, options)
      return value === undefined ? timeMs : undefined
    },
  }
}

/** Proves values that must exist. Throws `CUSTODIAN_ERASURE_UNPROVEN` for an absent one. */
async function proveRequired<T>(prove: Prove, schema: Schema<T>, keys: Uint8Array[]): Promise<T[]> {
  return (await prove(keys)).map((value, i) => {
    if (value !== undefined) return decode(schema, value)
    throw unprovenError(keys[i]!)
  })
}

const unprovenError = (key: Uint8Array): SteleError =>
  new SteleError({
    code: 'CUSTODIAN_ERASURE_UNPROVEN',
    message: 'the node reports an erasure that the state does not have',
    details: { key: toHex(key) },
  })

/**
 * Proves which records and packs an erasure covers. The erasure's row is read first, so all other
 * rows are of a state that has it.
 */
async function proveScope(
  state: RemoteState,
  { subject, position }: ErasureRow,
): Promise<Omit<ProvenErasure, 'id'>> {
  const row = await state.read((reader) => reader.get(logRows, subject, position))
  if (row?.change.kind !== 'erasure') throw unprovenError(erasureKeys.chartRow(subject, position))
  const scope = erasureScope(subject, row)
  const positions = await state.read((reader) =>
    erasedPositions(reader, subject, position, state.map),
  )
  const packs: KeptPack[] = []
  for (let from = 0; from < positions.length; from += ROWS_AT_ONCE) {
    const page = positions.slice(from, from + ROWS_AT_ONCE)
    const packsOfPage = await state.read((reader) => {
      const keptSlots = new KeptSlots(reader, subject)
      return state.map(page, (at) => {
        const pack = packAt(reader, subject, at)?.pack.slice()
        if (pack === undefined) return []
        return [{ pack, slots: scope.all ? [] : keptSlots.logged(at) }]
      })
    })
    packs.push(...packsOfPage.flat())
    for (const at of page) state.forget(erasureKeys.chartRow(subject, at))
  }
  return { ...scope, packs }
}

/** The erasure at a position of the list, if there is one. */
export async function listedAt(prove: Prove, position: number): Promise<Uint8Array | undefined> {
  const [value] = await prove([erasureKeys.listed(position)])
  return value === undefined ? undefined : decode(fixedBytes(32), value)
}

/** Erasures `from` to before `to` of the list. Throws `CUSTODIAN_ERASURE_UNPROVEN`. */
export async function proveErasures(
  state: ProvenState,
  from: number,
  to: number,
): Promise<ProvenErasure[]> {
  const positions = Array.from({ length: to - from }, (_, i) => erasureKeys.listed(from + i))
  const ids = await proveRequired(state.values, fixedBytes(32), positions)
  const rows = await proveRequired(state.values, erasureRow, ids.map(erasureKeys.erasure))
  const proven: ProvenErasure[] = []
  for (const [i, row] of rows.entries())
    proven.push({ ...(await proveScope(state.rows(), row)), id: ids[i]! })
  return proven
}

/** Every patient whose whole chart is erased. It reads the erasures, and no other chart. */
export async function* erasedPatients(state: ProvenState): AsyncGenerator<Uint8Array> {
  for (let from = 0; ; from += ERASURES_AT_ONCE) {
    const keys = Array.from({ length: ERASURES_AT_ONCE }, (_, i) => erasureKeys.listed(from + i))
    const ids = (await state.values(keys)).flatMap((id) => (id ? [decode(fixedBytes(32), id)] : []))
    if (ids.length === 0) return
    const rows = await proveRequired(state.values, erasureRow, ids.map(erasureKeys.erasure))
    const charts = state.rows()
    const chartHeads = await charts.read((reader) =>
      charts.map(rows, ({ subject }) => reader.get(heads, subject)),
    )
    yield* rows.filter((_, i) => chartHeads[i]?.erased).map(({ subject }) => subject)
  }
}

/** The member that keeps a chart now, which may have inherited it. */
export async function proveKeeper(state: ProvenState, subject: Uint8Array): Promise<number> {
  const keeper = await state.rows().read((reader) => {
    const account = reader.get(accounts, subject)
    return account === undefined ? undefined : custodianMember(reader, account.member)
  })
  if (keeper === undefined) throw unprovenError(accounts.keyOf(subject))
  return keeper
}

/** The highest format 1 version of each record; 0 if it has none. */
export async function latestVersions(
  prove: Prove,
  records: readonly Uint8Array[],
): Promise<number[]> {
  const values = await prove(records.map((id) => stateKeyOf({ kind: 'record', id })))
  return values.map((value) => (value === undefined ? 0 : decode(recordRow, value).latest))
}
