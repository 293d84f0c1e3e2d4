/** The two kinds of document of a staff directory. A node stores and spreads each kind apart. */
import { openPart, PART_COUNT } from '../../primitives/staff-directory/staff-directory-parts.ts'
import type { FormerName } from '../../primitives/staff-directory/staff-directory-parts.ts'
import { openDirectory } from '../../primitives/staff-directory/staff-directory.ts'
import type { StaffEntry } from '../../primitives/staff-directory/staff-directory.ts'

export interface SignedDocument {
  readonly key: Uint8Array
  readonly directory: {
    readonly member: number
    readonly part?: number
    readonly sequence: number
    readonly name?: string
    readonly staff: readonly StaffEntry[]
    readonly former?: readonly FormerName[]
  }
}

export interface DirectoryFormat {
  /** Of the peer request, and of the folder. */
  readonly name: string
  /** The most documents that one member has. */
  readonly perMember: number
  open(chain: Uint8Array, bytes: Uint8Array): SignedDocument
}

export const MAIN: DirectoryFormat = { name: 'directories', perMember: 1, open: openDirectory }
export const PARTS: DirectoryFormat = {
  name: 'directory-parts',
  perMember: PART_COUNT,
  open: openPart,
}

/** The number of a document among those of its kind. For a main document, it is the member. */
export const slotOf = (
  { perMember }: DirectoryFormat,
  { member, part = 0 }: { readonly member: number; readonly part?: number },
): number => member * perMember + part
