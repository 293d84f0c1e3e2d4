/** Copies and printouts that staff make at a patient's request. */
import { flagsOf, newestOf, recordIdOf } from '../../primitives/calls/charts/chart-log.ts'
import { toHex } from '../../primitives/bytes.ts'
import { COPY_PURPOSES } from '../../primitives/calls/copies.ts'
import type { DirectiveTerms } from '../../primitives/calls/directives/directives.ts'
import { isInternal } from '../../primitives/calls/charts/pack-labels.ts'
import { SteleError } from '../../primitives/error.ts'
import { COPIES_PROTOCOL } from '../../primitives/protocol.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { getChartLog } from '../actions/get-chart-log.ts'
import { requestChart } from '../actions/request-chart.ts'
import type { ChartContents, ChartInput } from '../charts/types.ts'
import type { Client } from '../create-client.ts'
import { compileDirective } from '../directives/choices.ts'
import { accountsOf, type Sharer } from './sharing/accounts.ts'
import { store } from './sharing/save.ts'

/** No record has this id. */
const NO_RECORD = new Uint8Array(32)

/** Whether the network's protocol lets staff make copies. */
export async function hasStaffCopies(client: Client): Promise<boolean> {
  const { protocol = 1 } = await client.call('node_info', {})
  return protocol >= COPIES_PROTOCOL
}

/** The consent to a copy at one hospital. Its last day in UTC is `days` from today. */
export function compileCopyConsent(member: number, days: number, nowMs: number): DirectiveTerms {
  const choices = {
    effect: 'permit',
    actors: [{ member }],
    actions: ['read'],
    localPurposes: [COPY_PURPOSES.records],
    confidentialityMax: 'V',
    until: new Date(nowMs + days * DAY_MS).toISOString().slice(0, 10),
  } as const
  return compileDirective(choices, undefined, nowMs)
}

/**
 * Lets the privacy officers of one hospital copy all records that it keeps, until the end of
 * tomorrow in UTC. Throws `UPGRADE_VOTE_MISSING`.
 */
export async function allowStaffCopy(sharer: Sharer, member: number): Promise<void> {
  const { client } = sharer
  // An older protocol would read these terms as a consent for all of the hospital's staff.
  if (!(await hasStaffCopies(client))) {
    const message = 'a copy by staff needs protocol 5; the members must run `stele member upgrade`'
    throw new SteleError({ code: 'UPGRADE_VOTE_MISSING', message })
  }
  for (const at of accountsOf(sharer).filter((each) => each.member === member))
    await store(client, at, compileCopyConsent(member, 1, client.nowMs()), undefined)
}

/**
 * Records in the patient's trail that this officer printed or saved her trail or her card. It opens
 * no record. Returns false if the ledger refused, which the trail shows too.
 */
export async function notePrinting(
  client: Client,
  input: Pick<ChartInput, 'subject' | 'details'> & { readonly what: 'trail' | 'card' },
): Promise<boolean> {
  const { decision } = await requestChart(client, {
    subject: input.subject,
    details: input.details,
    action: 'read',
    purpose: 'PATRQT',
    localPurpose: COPY_PURPOSES[input.what],
    part: 'descriptor',
    records: [NO_RECORD],
  })
  return decision.decision === 'permit'
}

/** Counts the account's current packed records that a reading did not get a permit for. */
export async function countClosedRecords(
  client: Client,
  subject: Uint8Array,
  { resources, missing }: Pick<ChartContents, 'resources' | 'missing'>,
): Promise<number> {
  const { chart } = await getChartLog(client, subject)
  const permitted = new Set([...resources, ...missing].map(({ record }) => toHex(record)))
  return chart.entries
    .filter((entry) => entry.state === 'live' && entry === newestOf(entry))
    .filter((entry) => !isInternal(flagsOf(entry)))
    .filter((entry) => !permitted.has(toHex(recordIdOf(chart, entry)))).length
}
