/** Reads a patient's guardians at all hospitals as one list of people, and saves such a list. */
import { getAccount, toHex, type Client, type Wallet } from 'stele'
import { getFamilyEverywhere, nameGuardiansEverywhere, type FamilyView } from 'stele/family'

export const CONTACTS_MAX = 8

type Accounts = readonly Uint8Array[]

export interface Contacts {
  /** `member` enrolled the first account. */
  readonly people: readonly { readonly accounts: Accounts; readonly member: number }[]
  /** The settings at the hospital with the longest list. */
  readonly circle: FamilyView['circle']
  readonly hospitals: number
  /** Every hospital has as many contacts, and needs as many to agree. */
  readonly isSame: boolean
}

export const shareAccount = (a: Accounts, b: Accounts): boolean =>
  a.some((one) => b.some((other) => toHex(one) === toHex(other)))

/** The SDK names guardians in the same order everywhere, so a position is one person. */
export async function loadContacts(
  client: Client,
  wallet: Wallet,
  signal: AbortSignal,
): Promise<Contacts> {
  const circles = (await getFamilyEverywhere(client, wallet, { signal })).map((each) => {
    // A list that lacks a hospital's contacts would remove them when it is saved.
    if (each.error) throw each.error
    return each.value.circle
  })
  const sizeOf = (circle: FamilyView['circle']): number => circle?.guardians.length ?? 0
  const [circle = null] = circles.toSorted((a, b) => sizeOf(b) - sizeOf(a))
  const whole = circles.filter((each) => sizeOf(each) === sizeOf(circle))
  const people = (circle?.guardians ?? []).map(async (first, at) => {
    const accounts = new Map(
      whole.map((each) => [toHex(each!.guardians[at]!), each!.guardians[at]!]),
    )
    const { member } = await getAccount(client, first, { signal })
    return { accounts: [...accounts.values()], member }
  })
  return {
    people: await Promise.all(people),
    circle,
    hospitals: circles.length,
    isSame:
      whole.length === circles.length &&
      whole.every((each) => each?.threshold === circle?.threshold),
  }
}

export interface ContactsChange {
  readonly guardians: readonly Accounts[]
  readonly threshold: number
}

/** Whether the change could link the patient's accounts in a way that the present list does not. */
export const mayLinkAnew = (
  { people, hospitals, isSame }: Contacts,
  { guardians }: ContactsChange,
): boolean =>
  guardians.some(
    (accounts) =>
      accounts.length < hospitals &&
      !(isSame && people.some((each) => shareAccount(each.accounts, accounts))),
  )

/** It keeps the delays and the level. Throws `CLIENT_ACCOUNTS_LINKED` before it sends anything. */
export function saveContacts(
  client: Client,
  wallet: Wallet,
  { circle }: Contacts,
  { allowLinking, ...change }: ContactsChange & { readonly allowLinking: boolean },
): ReturnType<typeof nameGuardiansEverywhere> {
  const kept = circle && {
    accessDelayMs: Number(circle.accessDelayMs),
    recoveryDelayMs: Number(circle.recoveryDelayMs),
    confidentialityMax: circle.confidentialityMax,
  }
  const choices = change.guardians.length === 0 ? null : { ...kept, ...change }
  return nameGuardiansEverywhere(client, wallet, choices, { allowLinking })
}
