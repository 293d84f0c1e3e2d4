/** Merges patients through the institution's gateway, which records who did it. */
import type { Client } from '../create-client.ts'
import { callPortalSigned, type PortalAddress } from '../gateway/call.ts'

/** Accounts in hex. `into` survives. */
export interface PatientPair {
  readonly from: string
  readonly into: string
}

/** What the institution's patient index holds. It is empty for an erased patient. */
export interface PatientDetails {
  readonly account: string
  readonly names: readonly string[]
  readonly birthDates: readonly string[]
  readonly identifiers: readonly { readonly system: string; readonly value: string }[]
  readonly deceased: boolean
  /** Only from `comparePatients`. Each is empty if it is unknown or restricted. */
  readonly contact?: { readonly sex: string; readonly address: string; readonly phone: string }
}

export interface ComparedPatients {
  readonly from: PatientDetails
  readonly into: PatientDetails
  /** `waiting` for the agreement of two wallets. */
  readonly state: 'separate' | 'waiting' | 'merged'
  /** Refusals that an unmerge has left on the two accounts. */
  readonly keptRefusals: number
}

export interface MergeAction {
  readonly action: 'merge' | 'unmerge'
  readonly by: { readonly account: string; readonly name: string }
  readonly timeMs: number
}

export interface PatientMerge extends ComparedPatients {
  /** Oldest first. */
  readonly actions: readonly MergeAction[]
}

/** For a privacy officer or an administrator. `patient` is null at any other institution. */
export const getPatientDetails = (
  client: Client,
  at: PortalAddress,
  account: string,
): Promise<{ readonly patient: PatientDetails | null }> =>
  callPortalSigned(client, at, 'patientDetails', { account })

type PairCall = (client: Client, at: PortalAddress, pair: PatientPair) => Promise<ComparedPatients>

/** Also takes a record number, or `system|value`, for each patient. */
export const comparePatients: PairCall = (client, at, pair) =>
  callPortalSigned(client, at, 'comparePatients', pair)

export const mergePatients: PairCall = (client, at, pair) =>
  callPortalSigned(client, at, 'mergePatients', pair)

export const unmergePatients: PairCall = (client, at, pair) =>
  callPortalSigned(client, at, 'unmergePatients', pair)

/** The 25 pairs that changed last, newest first. */
export async function listPatientMerges(
  client: Client,
  at: PortalAddress,
): Promise<PatientMerge[]> {
  return (await callPortalSigned<{ items: PatientMerge[] }>(client, at, 'listPatientMerges', {}))
    .items
}

/** `into` is the older account. */
export interface DuplicatePatients extends ComparedPatients {
  /** Name and birth date agree too, and nobody has decided on these accounts before. */
  readonly isClear: boolean
}

export interface DuplicatePage {
  readonly items: readonly DuplicatePatients[]
  /** The `skip` of the next page. A page may be empty without being the last. */
  readonly next: number | null
}

/** Accounts that have one record number and are not merged. */
export const listDuplicatePatients = (
  client: Client,
  at: PortalAddress,
  skip = 0,
): Promise<DuplicatePage> => callPortalSigned(client, at, 'listDuplicatePatients', { skip })

/** Where a page of suggestions starts. They go from the youngest patients to the oldest. */
export interface SuggestionPlace {
  readonly year: number
  readonly skip: number
}

export interface SuggestionPage {
  readonly items: readonly DuplicatePatients[]
  /** A page may be empty without being the last. */
  readonly next: SuggestionPlace | null
}

/** Accounts with a like name and birth date, which nobody has merged or separated. */
export const suggestDuplicatePatients = (
  client: Client,
  at: PortalAddress,
  place: SuggestionPlace = { year: 9999, skip: 0 },
): Promise<SuggestionPage> => callPortalSigned(client, at, 'suggestDuplicatePatients', place)
