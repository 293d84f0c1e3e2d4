/** Finds and names the hospital's own patients and staff, in ways that work in an outage. */
import { findStaff, fromHex, getDirectories, toHex } from 'stele'
import type { listOutageRestrictions } from 'stele'
import { lookUpPatients, type DeskPatient } from 'stele/portal'
import { dateWords, joined } from 'stele/summary'
import type { useStaff } from '../institution/use-staff.ts'
import { text as desk } from '../text/desk.ts'

export type Officer = ReturnType<typeof useStaff>
export type Restriction = Awaited<ReturnType<typeof listOutageRestrictions>>[number]

export interface Person extends Pick<Restriction, 'kind' | 'account'> {
  readonly name: string
  /** What tells a patient from her namesakes. */
  readonly detail?: string
}

export interface FoundPeople {
  readonly people: readonly Person[]
  readonly hasMore: boolean
}

const personOf = ({ account, name, birthDate, numbers }: DeskPatient): Person => ({
  kind: 'chart',
  account: fromHex(account),
  name,
  detail: joined([birthDate && desk.born(dateWords(birthDate)), ...numbers], ' · '),
})

export async function findPeople(
  { client, at, member }: Officer,
  kind: Person['kind'],
  words: string,
): Promise<FoundPeople> {
  if (kind === 'chart') {
    const { patients, hasMore } = await lookUpPatients(client, at, words)
    return { people: patients.map(personOf), hasMore }
  }
  const staff = await findStaff(client, words, { members: [member] })
  return { people: staff.map(({ account, name }) => ({ kind, account, name })), hasMore: false }
}

/** Undefined for an erased patient, and for an account that the staff directory does not list. */
export async function findRestricted(
  officer: Officer,
  { kind, account }: Restriction,
): Promise<Person | undefined> {
  if (kind === 'chart') {
    const [found] = (await findPeople(officer, kind, toHex(account))).people
    // She is found under the account that has survived a merge, but the entry names this one.
    return found && { ...found, account }
  }
  const { client, member } = officer
  const [directory] = await getDirectories(client, { members: [member], accounts: [account] })
  const [listed] = directory?.staff ?? []
  return listed && { kind, account, name: listed.name }
}
