/** Proves which hospitals have an index, and what it consists of now. */
import { successorKey, successorRow } from '../../primitives/rows/audit-rows.ts'
import { concatBytes, toHex, u32Bytes } from '../../primitives/bytes.ts'
import { memberRow } from '../../primitives/calls/membership.ts'
import { indexGap, indexRow, nameKeyRow, withNameKey } from '../../primitives/calls/search.ts'
import type { IndexGap, SearchIndex } from '../../primitives/calls/search.ts'
import { decode } from '../../primitives/codec.ts'
import {
  LARGE_INDEX_PROTOCOL,
  NAME_SEARCH_PROTOCOL,
  POLICY_PROTOCOL,
} from '../../primitives/protocol.ts'
import { stateKeyOf } from '../../primitives/state-key.ts'
import type { ChartSource } from '../charts/types.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { invalidCall } from '../invalid.ts'
import { provenPolicyRows, type RowReader } from '../policy-rows.ts'
import { proveEach, type OnProven } from '../proven-rows.ts'

export interface Hospital {
  readonly source: ChartSource
  readonly index: SearchIndex | undefined
  readonly gap: IndexGap | undefined
}

const keyIn =
  (table: number) =>
  (member: number): Uint8Array =>
    concatBytes(Uint8Array.of(0x0b, table), u32Bytes(member))
const indexKey = keyIn(1)
const gapKey = keyIn(11)
const nameKey = keyIn(12)
const memberKey = (id: number): Uint8Array => stateKeyOf({ kind: 'member', id })

const ascending = (members: readonly number[]): number[] =>
  [...new Set(members)].sort((a, b) => a - b)

/** Proves the rows without asking a quorum. Undefined unless every proof has reached `minHeight`. */
async function provenSince(
  client: Client,
  keys: (protocol: number) => Uint8Array[],
  minHeight: number,
  options: SignedOptions,
): Promise<RowReader | undefined> {
  if (minHeight === Infinity) return undefined
  const { protocol = 1, asOf } = await client.call('node_info', {}, options)
  if (protocol < POLICY_PROTOCOL || asOf.height < Math.max(1, minHeight)) return undefined
  const values = new Map<string, Uint8Array | undefined>()
  let isStale = false
  const onProven: OnProven = (key, value, { height }) => {
    values.set(toHex(key), value)
    if (height < minHeight) isStale = true
  }
  await proveEach(client, keys(protocol), onProven, options)
  if (isStale) return undefined
  return (schema, key) => {
    const value = values.get(toHex(key))
    return value && decode(schema, value)
  }
}

/** Ascending by member. A departed member is listed only if it was asked for, or left an index and no successor. */
export async function provenHospitals(
  client: Client,
  wanted: readonly number[] | undefined,
  options: SignedOptions,
  isByName = false,
  minHeight = Infinity,
): Promise<Hospital[]> {
  const refuse = (rule: string): Error => invalidCall('hospitals', rule)
  if (wanted?.length === 0 || wanted?.some((id) => id !== id >>> 0))
    throw refuse('must be one or more member numbers')
  const { chain } = client
  const known = (): number[] =>
    ascending(wanted ?? chain.periods.flatMap(({ set }) => set.voters.map(({ member }) => member)))
  const members = known()
  const keys = (protocol: number): Uint8Array[] => [
    ...members.flatMap((member) => [indexKey(member), memberKey(member), successorKey(member)]),
    ...(protocol >= LARGE_INDEX_PROTOCOL ? members.map(gapKey) : []),
    ...(isByName && protocol >= NAME_SEARCH_PROTOCOL ? members.map(nameKey) : []),
  ]
  const read =
    (await provenSince(client, keys, minHeight, options)) ??
    (await provenPolicyRows(client, keys, options))
  // Verifying the proof may have brought news of further members.
  if (known().length > members.length) return provenHospitals(client, wanted, options, isByName)
  return members.flatMap((member): Hospital[] => {
    const named =
      read(memberRow, memberKey(member)) ??
      chain.genesis.members.find((each) => each.member === member)
    if (named === undefined && wanted !== undefined) throw refuse(`there is no member ${member}`)
    const index = read(indexRow, indexKey(member))
    const gap = read(indexGap, gapKey(member))
    const isPresent = chain.members.voters.some((voter) => voter.member === member)
    const source = { member, name: named?.name ?? `member ${member}` }
    // The successor's index has these patients, and the nodes delete the old one.
    if (read(successorRow, successorKey(member)) !== undefined)
      return wanted === undefined ? [] : [{ source, index: undefined, gap: undefined }]
    if (isByName && index !== undefined) {
      const dealing = withNameKey(index.dealing, read(nameKeyRow, nameKey(member)))
      // Until it has dealt the key of names, a hospital counts as not searched.
      if (dealing === index.dealing)
        return [{ source, index: { ...index, segments: [] }, gap: 'backlog' }]
      return [{ source, index: { ...index, dealing }, gap }]
    }
    return isPresent || index !== undefined || wanted !== undefined ? [{ source, index, gap }] : []
  })
}
