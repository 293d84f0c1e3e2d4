/** Applies an institution's change to its staff directory. */
import { toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import type {
  StaffDirectory,
  StaffEntry,
} from '../../primitives/staff-directory/staff-directory.ts'

export interface DirectoryChange {
  /** The institution's display name. A new directory starts with its name on the ledger. */
  readonly name?: string | undefined
  /** Adds people, or replaces their entries. Old audit entries keep a replaced name. */
  readonly add?: readonly {
    readonly account: Uint8Array
    readonly name: string
    readonly title?: string | null | undefined
  }[]
  /** Marks people as having left. Old audit entries keep their names. */
  readonly remove?: readonly Uint8Array[]
  /** Deletes entries, so that old audit entries say that the name was deleted. */
  readonly forget?: readonly Uint8Array[]
}

/** Leaves the sequence number alone. Throws `DIRECTORY_NOT_LISTED`. */
export function changeDirectory(
  directory: StaffDirectory,
  { name = directory.name, add = [], remove = [], forget = [] }: DirectoryChange,
): StaffDirectory {
  const staff = new Map(directory.staff.map((entry) => [toHex(entry.account), entry]))
  for (const { account, name: person, title = null } of add)
    staff.set(toHex(account), { account, name: person, title, left: false })
  for (const id of remove.map(toHex)) staff.set(id, { ...listed(staff, id), left: true })
  for (const id of forget.map(toHex)) staff.delete(id)
  return { ...directory, name, staff: [...staff.values()] }
}

function listed(staff: ReadonlyMap<string, StaffEntry>, account: string): StaffEntry {
  const entry = staff.get(account)
  if (entry !== undefined) return entry
  throw new SteleError({
    code: 'DIRECTORY_NOT_LISTED',
    message: 'the staff directory does not list this account',
    details: { account },
  })
}
