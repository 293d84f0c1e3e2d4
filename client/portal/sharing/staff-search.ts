/** Searches the staff directories as someone types. What is typed never leaves the device. */
import { wordsOf } from '../../../clinical/names.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { Role } from '../../../primitives/calls/attributes.ts'
import { isStaffOf } from '../../../primitives/staff-directory/staff-directory.ts'
import type { Client } from '../../create-client.ts'
import { provenMembers } from '../../proven-rows.ts'
import { fetchDirectory } from '../../staff/fetch-directory.ts'
import { entryOfPerson, mainAccount, provenPeople } from '../../staff/people.ts'
import { provenStanding } from '../standing.ts'

const MATCHES_MAX = 8

export interface StaffFound {
  readonly account: Uint8Array
  readonly name: string
  readonly member: number
  readonly institution: string
  readonly role: Role | undefined
}

export interface StaffSearch {
  readonly institutions: readonly { readonly member: number; readonly name: string }[]
  /** Each word must begin a word of the name or institution. The ledger proves every match. */
  find(typed: string): Promise<{
    readonly people: readonly StaffFound[]
    readonly institutions: StaffSearch['institutions']
    readonly hasMore: boolean
  }>
}

/** Fetches each present member's signed directory once. */
export async function openStaffSearch(client: Client, signal: AbortSignal): Promise<StaffSearch> {
  const { items } = await client.call('identity_members', {}, { signal })
  const numbers = items.map(({ member }) => member)
  const rows = await provenMembers(client, numbers, { signal })
  const directories = await Promise.all(
    [...rows].map(async ([member, { name, operatorKey }]) => {
      const { directory } = await fetchDirectory(client, { member, operatorKey }, { signal })
      return { member, name: directory?.name ?? name, staff: directory?.staff ?? [] }
    }),
  )
  const institutions = directories.map(({ member, name }) => ({ member, name }))
  const listed = directories.flatMap(({ member, name: institution, staff }) =>
    staff
      .filter(({ left }) => !left)
      .map(({ account, name }) => {
        return { account, name, member, institution, words: wordsOf(`${name} ${institution}`) }
      }),
  )
  const entries = new Map(
    directories.map(({ member, staff }) => [
      member,
      new Map(staff.map((entry) => [toHex(entry.account), entry])),
    ]),
  )
  const proven = new Map<string, StaffFound[]>()
  /** Linked accounts give one and the same result. */
  async function prove({
    account: id,
    member,
    institution,
  }: (typeof listed)[number]): Promise<StaffFound[]> {
    const known = proven.get(`${member} ${toHex(id)}`)
    if (known !== undefined) return known
    const person = (await provenPeople(client, [id], { signal }))(id)
    const main = mainAccount(person)
    const found: StaffFound[] = []
    if (main?.suspended === false && isStaffOf(member, main)) {
      const { account } = main
      const { name } = entryOfPerson(
        person.map((each) => each.account),
        entries.get(member),
      )!
      const role = (await provenStanding(client, account, { signal }))?.role
      // An application's account gets its consent when the patient connects it.
      if (main.kind !== 'service' || role !== 'clerk')
        found.push({ account, name, member, institution, role })
    }
    proven.set(`${member} ${toHex(id)}`, found)
    return found
  }
  return {
    institutions,
    async find(typed) {
      const wanted = wordsOf(typed)
      const fits = (words: readonly string[]): boolean =>
        wanted.every((start) => words.some((word) => word.startsWith(start)))
      const matches = wanted.length === 0 ? [] : listed.filter(({ words }) => fits(words))
      const found = (await Promise.all(matches.slice(0, MATCHES_MAX).map(prove))).flat()
      return {
        people: [...new Map(found.map((each) => [toHex(each.account), each])).values()],
        institutions: institutions.filter(({ name }) => fits(wordsOf(name))),
        hasMore: matches.length > MATCHES_MAX,
      }
    },
  }
}
