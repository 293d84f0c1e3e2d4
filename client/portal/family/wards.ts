/** Finds the people whom a wallet helps, by name, and keeps `wallet.wards` in step with the ledger. */
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { NOTE_LIMITS } from '../../../privacy/patient-note.ts'
import { listWards } from '../../actions/family/get-family.ts'
import type { WalletWard } from '../../actions/family/list-wallet-wards.ts'
import { isDate } from '../../charts/filter.ts'
import { attempt } from '../../charts/own-accounts.ts'
import type { PortalAddress } from '../../gateway/call.ts'
import type { Holder } from '../../wallet-holder.ts'
import { WARD_LIMITS, type Ward, type Wards } from '../../wallet-wards.ts'
import type { Sharer } from '../sharing/accounts.ts'
import { getFamilyNames } from './names.ts'

/** Leaves room for the number that tells namesakes apart. */
const LABEL_MAX = WARD_LIMITS.labelMax - ' (1024)'.length

export interface HelpedPerson extends Holder {
  /** Differs between two people of one name. */
  readonly key: string
  readonly accounts: readonly WalletWard[]
}

export interface Helped {
  readonly people: readonly HelpedPerson[]
  /** The accounts that the wallet has represented, and represents no longer. */
  readonly ended: readonly Ward[]
  /** The node could not read all of its archive. People may be missing, so none counts as ended. */
  readonly isIncomplete: boolean
}

export interface WardLookup {
  readonly institution: (member: number) => PortalAddress
  /** What to call a patient whose hospital gives no name. */
  readonly unnamed: (member: number) => string
}

interface NamedAccount {
  readonly subject: Uint8Array
  readonly member: number
  readonly holder: Holder | undefined
}

const oneLine = (name: string, max: number): string =>
  name
    .replaceAll(/\p{Cc}/gu, ' ')
    .trim()
    .slice(0, max)
    .toWellFormed()
    .trim()

/** A hospital's register may hold what a wallet file may not. */
function storable({ name: given, birthDate }: Holder): Holder | undefined {
  const name = oneLine(given, NOTE_LIMITS.nameMax)
  if (name === '') return undefined
  return birthDate !== undefined && isDate(birthDate) ? { name, birthDate } : { name }
}

const savedWard = (wards: Wards, subject: Uint8Array): Ward | undefined =>
  wards.list().find(({ account }) => equalBytes(account, subject))

/** A label that no other person in the wallet has. */
export function unusedLabel(wards: Wards, name: string): string {
  const base = oneLine(name, LABEL_MAX)
  let label = base
  for (let count = 2; wards.named(label).length > 0; count++) label = `${base} (${count})`
  return label
}

/**
 * The accounts among `all` that are taken for the same person: those with her name and birth date.
 * If one hospital has two of them, as for newborn twins, none is, so that no two charts are mixed.
 */
export function findSamePerson<T extends NamedAccount>({ holder }: T, all: readonly T[]): T[] {
  if (holder?.birthDate === undefined) return []
  const alike = all.filter(
    (each) =>
      each.holder?.birthDate === holder.birthDate &&
      each.holder?.name.toLowerCase() === holder.name.toLowerCase(),
  )
  const accounts = new Set(alike.map(({ subject }) => toHex(subject)))
  const hospitals = new Set(alike.map(({ member }) => member))
  return accounts.size === hospitals.size ? alike : []
}

/** Adds new wards to the wallet, which the caller then saves. A hospital that is down hides nobody. */
export async function syncWards(
  { client, wallet, relations }: Sharer,
  { institution, unnamed }: WardLookup,
): Promise<Helped> {
  const { wards } = wallet
  let isIncomplete = false
  const onIncomplete = (): void => {
    isIncomplete = true
  }
  const lists = relations.map(async (relation) => {
    const signed = { account: wallet.account(relation) }
    const named = (await listWards(client, { ...signed, onIncomplete })).map(async (view) => {
      const { subject, member } = view
      const names = await attempt(
        () => getFamilyNames(client, institution(member), subject, signed),
        { attempts: 1 },
      )
      const hasAnswered = !(names instanceof SteleError)
      const told = hasAnswered && names.patient ? storable(names.patient) : undefined
      return { ...view, relation, hasAnswered, holder: told ?? savedWard(wards, subject)?.holder }
    })
    return Promise.all(named)
  })
  const all = (await Promise.all(lists)).flat()
  // Nodes list the newest event first, which would move a row while it is being used.
  all.sort((a, b) => a.member - b.member || toHex(a.subject).localeCompare(toHex(b.subject)))

  for (const ward of all) {
    const { subject: account, member, relation, holder, isRepresentative } = ward
    const saved = savedWard(wards, account)
    if (saved === undefined ? !ward.hasAnswered : !isRepresentative) continue
    const [known] = findSamePerson(ward, all).flatMap(
      ({ subject }) => savedWard(wards, subject) ?? [],
    )
    const label = (saved ?? known)?.label ?? unusedLabel(wards, holder?.name ?? unnamed(member))
    wards.set({
      label,
      account,
      member,
      relation,
      ...(isRepresentative && { holder: holder ?? { name: label } }),
    })
  }

  const labelled = all.map((each) => ({
    ...each,
    label: savedWard(wards, each.subject)?.label ?? null,
  }))
  const byPerson = Map.groupBy(
    labelled,
    ({ label, subject }) => label?.toLowerCase() ?? toHex(subject),
  )
  const people = [...byPerson].map(([key, accounts]): HelpedPerson => {
    const { label, member } = accounts[0]!
    const holder = accounts.find((each) => each.holder)?.holder
    return { key, accounts, name: label ?? unnamed(member), ...holder }
  })
  const isRepresented = ({ account }: Ward): boolean =>
    all.some(({ subject, isRepresentative }) => isRepresentative && equalBytes(subject, account))
  const unlisted = wards.list().filter((each) => each.holder && !isRepresented(each))
  return { people, ended: isIncomplete ? [] : unlisted, isIncomplete }
}

/** Drops the tag key and the birth date. The label stays, or a recovery copy would bring all back. */
export function forgetWard(wards: Wards, { label, account, member, relation }: Ward): void {
  wards.remove(account)
  wards.set({ label, account, member, relation })
}
