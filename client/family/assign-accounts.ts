/** Picks, for each of a patient's hospitals, which account of a guardian or representative serves. */
import { equalBytes } from '../../primitives/bytes.ts'

export interface PlacedAccount {
  readonly account: Uint8Array
  /** The institution that enrolled it. */
  readonly member: number
}

export interface Hospital {
  readonly member: number
  /** The patient's guardians and representatives there, so far. */
  readonly serving: readonly Uint8Array[]
}

export interface Assignment {
  /** One for each hospital, in order. */
  readonly accounts: readonly Uint8Array[]
  /** An account serves twice, which shows the members that two pseudonyms are one patient. */
  readonly links: boolean
}

const has = (list: readonly Uint8Array[], account: Uint8Array): boolean =>
  list.some((each) => equalBytes(each, account))

/**
 * Keeps an account that serves at a hospital already. Next it prefers the person's account at the
 * same hospital, then any that is free. `taken` serve at the patient's other hospitals.
 */
export function assignAccounts(
  hospitals: readonly Hospital[],
  person: readonly PlacedAccount[],
  taken: readonly Uint8Array[],
): Assignment {
  const used = [...taken]
  const chosen = hospitals.map((): Uint8Array | undefined => undefined)
  const preferences: ((each: PlacedAccount, at: Hospital) => boolean)[] = [
    ({ account }, { serving }) => has(serving, account),
    ({ member }, at) => member === at.member,
    () => true,
  ]
  for (const fits of preferences) {
    hospitals.forEach((at, i) => {
      chosen[i] ??= person.find((each) => !has(used, each.account) && fits(each, at))?.account
      if (chosen[i] !== undefined) used.push(chosen[i])
    })
  }
  return {
    accounts: chosen.map((account) => account ?? person[0]!.account),
    links: chosen.includes(undefined),
  }
}
