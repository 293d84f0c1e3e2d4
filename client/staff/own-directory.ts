/** Reads an institution's staff directory at its own node, and decides where changed entries go. */
import { toHex } from '../../primitives/bytes.ts'
import { encode } from '../../primitives/codec.ts'
import { openPart, partOf } from '../../primitives/staff-directory/staff-directory-parts.ts'
import type {
  DirectoryPart,
  SignedPart,
} from '../../primitives/staff-directory/staff-directory-parts.ts'
import {
  DIRECTORY_LIMITS,
  openDirectory,
  staffEntry,
} from '../../primitives/staff-directory/staff-directory.ts'
import type {
  SignedDirectory,
  StaffEntry,
} from '../../primitives/staff-directory/staff-directory.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { bytesOf } from '../hex.ts'
import { fetchParts, headsFor } from './fetch-parts.ts'

export interface OwnDirectory {
  readonly main: SignedDirectory | undefined
  readonly parts: readonly SignedPart[]
  /** False at a node of release 0.2.0. */
  readonly hasParts: boolean
  /** The sum of the sequence numbers of the parts that were left out. */
  readonly otherSequences: number
}

/** The documents that could list `accounts`, or all. They may be signed with a former operator key. */
export async function readOwnDirectory(
  node: Client,
  member: number,
  accounts: readonly Uint8Array[] | undefined,
  options: SignedOptions = {},
): Promise<OwnDirectory> {
  const { directory, parts } = await node.callSigned('directory_get', { member }, options)
  const wanted = headsFor(parts, accounts)
  const copies = await fetchParts(node, member, wanted, options)
  const others = (parts ?? []).filter((head) => !wanted.includes(head))
  const chain = node.chain.id
  return {
    main: directory === null ? undefined : openDirectory(chain, bytesOf('directory', directory)),
    parts: copies.map((copy) => openPart(chain, bytesOf('directory', copy))),
    hasParts: parts !== undefined,
    otherSequences: others.reduce((sum, { sequence }) => sum + sequence, 0),
  }
}

/** What the main document's name, key and signature leave for its entries. */
const ENTRY_BYTES_MAX = DIRECTORY_LIMITS.bytesMax - 1024

/**
 * Splits the entries between the main document and the parts. An entry that is not in `touched`
 * stays where it is. Any other goes into the main document while that has room, because clients of
 * release 0.2.0 read only that.
 */
export function placeEntries(
  staff: readonly StaffEntry[],
  touched: readonly Uint8Array[],
  held: readonly DirectoryPart[],
): { readonly main: StaffEntry[]; readonly parts: Map<number, StaffEntry[]> } {
  const changed = new Set(touched.map(toHex))
  const inParts = new Set(held.flatMap((part) => part.staff.map(({ account }) => toHex(account))))
  const candidates = staff.filter(({ account }) => !inParts.has(toHex(account)))
  const sizeOf = (entry: StaffEntry): number => encode(staffEntry, entry).length
  const main = new Set(candidates.filter(({ account }) => !changed.has(toHex(account))))
  let bytes = [...main].reduce((sum, entry) => sum + sizeOf(entry), 0)
  for (const entry of candidates) {
    if (main.size >= DIRECTORY_LIMITS.staffMax) break
    if (main.has(entry) || bytes + sizeOf(entry) > ENTRY_BYTES_MAX) continue
    main.add(entry)
    bytes += sizeOf(entry)
  }
  const rest = staff.filter((entry) => !main.has(entry))
  return {
    main: staff.filter((entry) => main.has(entry)),
    parts: Map.groupBy(rest, ({ account }) => partOf(account)),
  }
}
