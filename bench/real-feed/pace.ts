/**
 * Measures what a message costs when messages come one by one, as a hospital's do.
 *
 * The first reading comes before any chart has enough small packs for a compaction. The second comes
 * after all messages, once the compactions are final. The nodes delete replaced packs and segments
 * only in their next cleanup, so the vault and the key shares still include those.
 */
import {
  openCompactions,
  readCompactionQueues,
} from '../../custodian/compaction/open-compactions.ts'
import { GATHERING } from '../../node/records/small-packs.ts'
import type { Usage } from '../capacity/usage.ts'
import type { Cleanup } from '../cleanup.ts'
import { sleep } from '../measure.ts'
import type { Goal, Row } from '../report.ts'
import { isKindOfRow, Meter, scaled, titled, TOTALS, unitOf, until } from './meter.ts'
import { startFeedNetwork, type FeedNetwork, type Layout } from './network.ts'
import type { RealFeedOptions } from './options.ts'
import { makeWard, sendAtOnce, sendAtPace } from './ward.ts'

/** A chart also has the packs of its admission and of its patient file's backup. */
const UNCOMPACTED_MESSAGES = GATHERING.packs - 4
/** The custodian asks this often for charts to compact. */
const COMPACTOR_MS = 5_000
/** A compaction is final once the permits that were in force have ended, so permits are short. */
const PARAMETERS = { permitMsMax: 20_000 }
const IDLE_MS = { quick: 1_000, usual: 15_000 }
/** For a queued feed with four members. */
const GOALS: Readonly<Record<string, Goal>> = {
  [TOTALS.transactions]: { atMost: 1.1 },
  [TOTALS.ledger]: { atMost: 4_000 },
  [TOTALS.state]: { atMost: 2_000 },
  [TOTALS.cpu]: { atMost: 220 },
}

export async function measurePace(
  options: RealFeedOptions,
  checkout: string,
  cleanup: Cleanup,
  say: (text: string) => void,
): Promise<Row[]> {
  const rows: Row[] = []
  for (const members of options.memberCounts) {
    for (const delivery of options.deliveries) {
      const title = `${members} members, ${delivery}`
      say(`${title}: ${options.messages} messages, ${options.intervalMs} ms apart`)
      const { launch, quick } = options
      const serving = quick ? 1 : members
      const layout = { checkout, members, serving, launch, delivery, parameters: PARAMETERS }
      rows.push(...titled(title, await measureLayout(layout, options, cleanup)))
      await cleanup.run()
    }
  }
  return rows
}

async function measureLayout(
  layout: Layout,
  { patients, messages, intervalMs, quick }: RealFeedOptions,
  cleanup: Cleanup,
): Promise<Row[]> {
  const ward = makeWard(patients, messages)
  const net = await startFeedNetwork(layout, cleanup)
  await sendAtOnce(net, ward.admissions)
  const meter = await Meter.start(net, quick ? IDLE_MS.quick : IDLE_MS.usual)
  const goals = layout.members === 4 && layout.delivery === 'queued' ? GOALS : {}

  const early = ward.messages.slice(0, UNCOMPACTED_MESSAGES * patients)
  const earlyCost = await meter.measure(() => sendAtPace(net, early, intervalMs))
  const uncompacted = scaled(earlyCost, 1 / early.length)
  if (early.length === messages) return toRows(uncompacted, undefined, goals)

  const lateCost = await meter.measure(async () => {
    await sendAtPace(net, ward.messages.slice(early.length), intervalMs)
    await untilCompacted(net)
  })
  const wholeCost = Object.entries(lateCost).map(([name, value]) => [
    name,
    (value + (earlyCost[name] ?? 0)) / messages,
  ])
  return toRows(Object.fromEntries(wholeCost), uncompacted, goals)
}

/** Waits until the compactions that are due have begun and become final. */
async function untilCompacted({ hospital: { client } }: FeedNetwork): Promise<void> {
  await sleep(GATHERING.quietMs + 2 * COMPACTOR_MS)
  await until(async () => {
    const [queue] = await readCompactionQueues(client, 1)
    const oldestOpen = await openCompactions(client, queue!).next()
    return oldestOpen.done === true
  }, 'the compactions do not become final')
}

/** Lists the totals, and then the kinds of rows that the messages have changed, largest first. */
function toRows(cost: Usage, uncompacted: Usage | undefined, goals: typeof GOALS): Row[] {
  const names = Object.keys(cost)
  const storeOf = (name: string): string => name.split(':')[0]!
  const kinds = names
    .filter((name) => isKindOfRow(name) && (cost[name] || uncompacted?.[name]))
    .sort((a, b) => storeOf(a).localeCompare(storeOf(b)) || cost[b]! - cost[a]!)
  return [...names.filter((name) => !isKindOfRow(name)), ...kinds].map((name) => {
    const earlier = uncompacted?.[name]
    return {
      figure: name,
      unit: unitOf(name),
      values: [cost[name]!],
      ...(earlier ? { reference: { name: 'before compaction', values: [earlier] } } : {}),
      ...(goals[name] && { goal: goals[name] }),
    }
  })
}
