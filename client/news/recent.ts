/** Lists the charts that a reader opened last, and may still open. */
import { toHex } from '../../primitives/bytes.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { callPortalSigned, type PortalAddress } from '../gateway/call.ts'
import { askedFor, joinedStatus, markAccounts, type NewsStatus } from './marks.ts'
import { parseOpening, RECENT_CHARTS_MAX, type ListedOpening, type Opening } from './openings.ts'
import { openName, type NamedAccounts } from './sealed-name.ts'

export interface RecentChart extends NamedAccounts, Pick<Opening, 'purpose' | 'openedMs'> {
  readonly status: NewsStatus
}

interface Answer {
  readonly items: readonly ListedOpening[]
  readonly boxes: readonly { readonly subject: string; readonly box: string }[]
}

/**
 * Lists up to twelve charts, newest first, each judged for the purpose of its last opening. A name may
 * have come from any of its accounts, so it is left out, and deleted at the gateway, once one has closed.
 */
export async function listRecentCharts(
  client: Client,
  at: PortalAddress,
  options: SignedOptions = {},
): Promise<RecentChart[]> {
  const { items, boxes } = await callPortalSigned<Answer>(client, at, 'opening_recent', {}, options)
  const named = []
  for (const { subject, box } of boxes) {
    const patient = await openName(client, box, options)
    const opening = items.find((each) => each.subject === subject)
    if (patient === undefined || opening === undefined) continue
    named.push({ ...patient, opening })
  }
  const openings = items.map(parseOpening)
  const asked = named.map(({ accounts, opening }) => askedFor(openings, accounts, opening.purpose))
  const statuses = await markAccounts(client, asked, options)

  const recent: RecentChart[] = []
  const listed = new Set<string>()
  const closed: string[] = []
  for (const [index, { name, birthDate, accounts, opening }] of named.entries()) {
    const own = statuses[index]!
    if (own.length === 0 || own.includes('closed')) {
      closed.push(opening.subject)
      continue
    }
    // An earlier opening of the same person may have had other accounts.
    if (accounts.every(({ subject }) => listed.has(toHex(subject)))) continue
    for (const { subject } of accounts) listed.add(toHex(subject))
    const { purpose, openedMs } = opening
    recent.push({ accounts, name, birthDate, purpose, openedMs, status: joinedStatus(own) })
  }
  if (closed.length > 0)
    await callPortalSigned(client, at, 'opening_forgetNames', { subjects: closed }, options)
  return recent.slice(0, RECENT_CHARTS_MAX)
}
