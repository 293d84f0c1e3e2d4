/** Fetches the parts of a large staff directory, and joins them with its main document. */
import { toHex } from '../../primitives/bytes.ts'
import { PART_COUNT, partOf } from '../../primitives/staff-directory/staff-directory-parts.ts'
import type { DirectoryPart } from '../../primitives/staff-directory/staff-directory-parts.ts'
import type { StaffDirectory } from '../../primitives/staff-directory/staff-directory.ts'
import type { Client, SignedOptions } from '../create-client.ts'

/** What a node says that it holds. A node of release 0.2.0 names none. */
export type PartHeads = readonly { readonly part: number; readonly sequence: number }[] | undefined

/** The heads of the parts that could list these accounts. Without accounts, all. */
export function headsFor(
  heads: PartHeads,
  accounts: readonly Uint8Array[] | undefined,
): NonNullable<PartHeads> {
  const wanted = new Set(accounts?.map(partOf) ?? Array(PART_COUNT).keys())
  return (heads ?? []).filter(({ part }) => wanted.has(part))
}

/** The signed parts as hex, unverified. An answer covers as many of those asked for as fit it. */
export async function fetchParts(
  node: Client,
  member: number,
  heads: NonNullable<PartHeads>,
  options: SignedOptions,
): Promise<string[]> {
  const copies: string[] = []
  for (let parts = [...new Set(heads.map(({ part }) => part))]; parts.length > 0;) {
    const { items } = await node.callSigned('directory_parts', { member, parts }, options)
    copies.push(...items.flatMap((item) => item ?? []))
    parts = parts.slice(Math.max(1, items.length))
  }
  return copies
}

/** An entry of a part replaces that of the main document. Every change raises the summed sequence. */
export function joinParts(main: StaffDirectory, parts: readonly DirectoryPart[]): StaffDirectory {
  if (parts.length === 0) return main
  const entries = [main, ...parts].flatMap(({ staff }) => staff)
  return {
    ...main,
    sequence: parts.reduce((sum, { sequence }) => sum + sequence, main.sequence),
    staff: [...new Map(entries.map((entry) => [toHex(entry.account), entry])).values()],
  }
}
