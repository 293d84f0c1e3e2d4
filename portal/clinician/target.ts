/** The patient whose chart a clinician asks for. */
import { toHex } from 'stele'
import type { ChartSource, ListedPatient, MergedChart, SearchHit } from 'stele'
import type { Purpose } from 'stele/portal'
import { dateWords, joined } from 'stele/summary'
import { withAdded } from '../chart/accounts.ts'
import type { ShownChart } from '../chart/gaps.tsx'
import { text } from '../text/staff/clinician.ts'
import { joinWords } from '../ui/format.ts'

export interface PatientAccount {
  readonly subject: Uint8Array
  readonly source: ChartSource
}

export interface RequestedPatient {
  readonly accounts: readonly PatientAccount[]
  /** What the patient wrote in their note. Nobody has verified it. */
  readonly note?: Pick<ListedPatient, 'name' | 'birthDate'> | undefined
  /** Only these records are wanted. */
  readonly hits?: readonly Pick<SearchHit, 'subject' | 'record' | 'source'>[]
  /** Set if a link named the patient. Until it is checked, the accounts may be of different people. */
  readonly link?: { readonly number: string; readonly isChecked: boolean } | undefined
}

export interface Use {
  readonly purpose: Purpose
  readonly reason: string
}

export const REASON_MAX = 500

export const isOf =
  (subject: Uint8Array) =>
  (other: { readonly subject: Uint8Array }): boolean =>
    toHex(other.subject) === toHex(subject)

export const idsOf = ({ accounts }: RequestedPatient): string =>
  accounts.map(({ subject }) => toHex(subject)).join()

/** Leaves out what the browser must not store: the descriptors of hits, and all else that a lookup adds. */
export function storable({ accounts, note, hits, link }: RequestedPatient): RequestedPatient {
  return {
    accounts: accounts.map(({ subject, source }) => ({ subject, source })),
    note,
    link,
    ...(hits && { hits: hits.map(({ subject, record, source }) => ({ subject, record, source })) }),
  }
}

export const placesOf = (accounts: readonly Pick<PatientAccount, 'source'>[]): string =>
  joinWords([...new Set(accounts.map(({ source }) => source.name))])

export const bornWords = (birthDate = ''): string => birthDate && text.born(dateWords(birthDate))
export const personWords = (person?: RequestedPatient['note']): string =>
  joined([person?.name || text.noName, bornWords(person?.birthDate)], ' · ')

export function shownOf(
  { accounts, hits }: RequestedPatient,
  { resources, missing, unapplied, failed, added }: Omit<MergedChart, 'faults' | 'requests'>,
): ShownChart {
  const unread = failed.map(({ subject, error }) => ({
    place: withAdded(accounts, added).find(isOf(subject))!.source.name,
    code: error.code,
  }))
  return {
    resources,
    missing,
    unapplied,
    failed: unread,
    loadedMs: Date.now(),
    isSelection: hits !== undefined,
  }
}
