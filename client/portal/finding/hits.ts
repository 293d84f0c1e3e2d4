/** Joins the accounts that a search has found into people. A name and a birth date never join two. */
import { strictWordsOf } from '../../../clinical/names.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { ListedPatient } from '../../actions/list-patients.ts'
import type { ChartSource } from '../../charts/types.ts'
import type { PatientCard } from './terms.ts'

interface HitAccount {
  readonly subject: Uint8Array
  readonly source: ChartSource
  /** The record number at that hospital, or empty. */
  readonly number: string
}

export interface PatientHit {
  /** Empty if the clinician may not read the chart's Patient, or if its hospital did not answer. */
  readonly name: string
  readonly birthDate: string
  readonly accounts: readonly HitAccount[]
  /** Another hit has the same name and birth date, and nothing shows whether it is the same person. */
  readonly hasNamesake: boolean
}

export interface DescribedAccount extends Omit<HitAccount, 'number'> {
  readonly card: PatientCard | undefined
}

type Person = DescribedAccount[]
type LinkedAccounts = readonly Pick<ListedPatient, 'accounts'>[]

/** One hospital may leave out a middle name. */
function areAlike({ card: a }: DescribedAccount, { card: b }: DescribedAccount): boolean {
  if (!a?.name || !b?.name || a.birthDate !== b.birthDate) return false
  const isWithin = (part: string, whole: string): boolean =>
    strictWordsOf(part).every((word) => strictWordsOf(whole).includes(word))
  return isWithin(a.name, b.name) || isWithin(b.name, a.name)
}

/** The accounts that the patient herself has named together with this one, in a consent's note. */
const linkedWith = (linked: LinkedAccounts, { subject }: DescribedAccount) =>
  linked.find(({ accounts }) => accounts.some((each) => toHex(each.subject) === toHex(subject)))

/** Two accounts of one hospital stay apart, because only that hospital can merge them. */
function areOnePerson(a: DescribedAccount, b: DescribedAccount, linked: LinkedAccounts): boolean {
  if (a.source.member === b.source.member) return false
  const note = linkedWith(linked, a)
  const areLinked = note !== undefined && note === linkedWith(linked, b)
  if (a.card === undefined || b.card === undefined) return areLinked
  const { identifierHashes } = b.card
  const shareIdentifier = a.card.identifierHashes.some((each) => identifierHashes.includes(each))
  return areAlike(a, b) && (areLinked || shareIdentifier)
}

/** An account joins a person only if it fits all of her accounts, and nobody else's. */
function peopleOf(accounts: readonly DescribedAccount[], linked: LinkedAccounts): Person[] {
  const partnersOf = (account: DescribedAccount): DescribedAccount[] =>
    accounts.filter((other) => areOnePerson(account, other, linked))
  const isClear = (account: DescribedAccount): boolean => {
    const members = partnersOf(account).map(({ source }) => source.member)
    return new Set(members).size === members.length
  }
  const people: Person[] = []
  for (const account of accounts) {
    const fits = (other: DescribedAccount): boolean =>
      areOnePerson(account, other, linked) && isClear(account) && isClear(other)
    const person = people.find((each) => each.every(fits))
    if (person === undefined) people.push([account])
    else person.push(account)
  }
  return people
}

/**
 * Lists the people by name. `linked` is the clinician's list of patients. It adds the accounts
 * that the search could not find, such as those at a hospital that has another number for her.
 */
export function hitsOf(found: readonly DescribedAccount[], linked: LinkedAccounts): PatientHit[] {
  const people = peopleOf(
    found.toSorted((a, b) => a.source.member - b.source.member),
    linked,
  )
  const listed = new Set(found.map(({ subject }) => toHex(subject)))
  const hits = people.map((person): PatientHit => {
    const { name = '', birthDate = '' } = person.find(({ card }) => card?.name)?.card ?? {}
    const further = person
      .flatMap((account) => linkedWith(linked, account)?.accounts ?? [])
      .filter(({ subject }) => !listed.has(toHex(subject)) && listed.add(toHex(subject)))
    const accounts = [
      ...person.map(({ subject, source, card }) => ({
        subject,
        source,
        number: card?.number ?? '',
      })),
      ...further.map(({ subject, source }) => ({ subject, source, number: '' })),
    ]
    const others = people.filter((other) => other !== person).flat()
    const hasNamesake = person.some((a) => others.some((b) => areAlike(a, b)))
    return { name, birthDate, accounts, hasNamesake }
  })
  return hits.sort((a, b) => a.name.localeCompare(b.name) || a.birthDate.localeCompare(b.birthDate))
}
