/** Finds out which of a reader's patients have news. It opens nothing, and no trail gets an entry. */
import { toHex } from '../../primitives/bytes.ts'
import type { Purpose } from '../../primitives/calls/purposes.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { invalidResponse } from '../invalid.ts'
import { sinceOf, type Opening } from './openings.ts'

const CHARTS_PER_CALL = 128

/** Of a person's accounts, the one whose status comes first here speaks for all. */
const STATUSES = ['news', 'delayed', 'none', 'closed', 'unopened'] as const

/**
 * `delayed`: there is no news, but a hospital has messages that it has not filed. `closed`: the
 * reader may open none of the accounts now. `unopened`: she never has, so nothing counts as new.
 */
export type NewsStatus = (typeof STATUSES)[number]

export interface WithAccounts {
  readonly accounts: readonly { readonly subject: Uint8Array }[]
}

interface Asked {
  readonly subject: string
  readonly after: number
  readonly purpose: Purpose
}

export const joinedStatus = (statuses: readonly NewsStatus[]): NewsStatus =>
  STATUSES.find((status) => statuses.includes(status)) ?? 'unopened'

/**
 * Gives each patient's status, judged for the purpose of the reader's last opening, and for treatment
 * if she has ever opened the chart for that. It throws unless a node that is up to date answers, so a
 * failure never passes for a lack of news.
 */
export async function markPatients(
  client: Client,
  openings: readonly Opening[],
  patients: readonly WithAccounts[],
  options: SignedOptions = {},
): Promise<NewsStatus[]> {
  const bySubject = Map.groupBy(openings, ({ subject }) => toHex(subject))
  const askedByPatient = patients.map(({ accounts }) => {
    const own = accounts
      .flatMap(({ subject }) => bySubject.get(toHex(subject)) ?? [])
      .sort((a, b) => b.openedMs - a.openedMs)
    const purposes = new Set<Purpose>([own[0]?.purpose ?? 'TREAT', 'TREAT'])
    return [...purposes].flatMap((purpose) => askedFor(own, accounts, purpose))
  })
  return (await markAccounts(client, askedByPatient, options)).map(joinedStatus)
}

/** The question about each of one person's accounts. Empty if she was never opened for the purpose. */
export function askedFor(
  openings: readonly Opening[],
  accounts: WithAccounts['accounts'],
  purpose: Purpose,
): Asked[] {
  return sinceOf(openings, accounts, purpose).map(({ subject, height }) => ({
    subject: toHex(subject),
    after: height,
    purpose,
  }))
}

/** Answers each question about each patient. */
export async function markAccounts(
  client: Client,
  askedByPatient: readonly (readonly Asked[])[],
  options: SignedOptions,
): Promise<NewsStatus[][]> {
  const all = askedByPatient.flat()
  const statuses: NewsStatus[] = []
  for (let at = 0; at < all.length; at += CHARTS_PER_CALL) {
    const charts = all.slice(at, at + CHARTS_PER_CALL)
    const params = { charts, consistency: 'linearizable' } as const
    const { items } = await client.callSigned('chart_news', params, options)
    if (items.length !== charts.length) throw invalidResponse('items', 'must match the charts')
    statuses.push(...items.map(({ status }) => status))
  }
  return askedByPatient.map((asked) => statuses.splice(0, asked.length))
}
