/**
 * Opens the hits of an encrypted search across patients (ADR 0123).
 *
 * The index returns handles, which hide their records until the ledger discloses them. An
 * institution can decrypt the handles of its own index, so it asks for those bodies together with
 * the disclosure, and the decisions can share a block. Only disclosed records are served.
 */
import { setImmediate } from 'node:timers/promises'
import type { SearchHandle, SearchHit } from '../../../client/actions/search.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { fromHex, toHex, u32Bytes } from '../../../primitives/bytes.ts'
import { idInChart } from '../../../primitives/calls/charts/pack-labels.ts'
import { decode } from '../../../primitives/codec.ts'
import { hash32 } from '../../../primitives/ids.ts'
import { openHandle } from '../../../privacy/search/handle.ts'
import { OwnNode } from '../../core/own-node.ts'
import type { Chart } from '../read/chart.ts'
import type { RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'

const PATIENTS_AT_ONCE = 48
/** The prefix of the `search` contract's table `handleKeys`. */
const HANDLE_KEYS = '0b03'

/** A read that began before the disclosure. Its failure counts only if its chart is then disclosed. */
interface EarlyRead {
  readonly ids: ReadonlySet<string>
  readonly outcome: Promise<[PromiseSettledResult<Served[]>]>
}

export class PageReads {
  readonly #reading: RequestReading
  readonly #started = new Map<Chart, EarlyRead>()

  constructor(reading: RequestReading) {
    this.#reading = reading
  }

  /**
   * Starts to read the records behind this institution's handles. Send the disclosures as soon as
   * this resolves. Without the own node, it starts nothing.
   */
  async start(handles: readonly SearchHandle[]): Promise<void> {
    const { context } = this.#reading
    const { member } = context.institution
    const ownHandles = handles.filter((each) => each.member === member)
    if (ownHandles.length === 0) return
    const row = await context.service(OwnNode).rows.values([HANDLE_KEYS + toHex(u32Bytes(member))])
    if (!row?.values[0]) return
    const key = decode(hash32, fromHex(row.values[0]))
    const hits = ownHandles.flatMap(({ search, handle }) => openHandle(key, search, handle) ?? [])
    const byChart = Map.groupBy(hits, ({ subject }) => this.#reading.chart(subject))
    // Only so many charts are read early. `open` reads the others after the disclosure.
    const charts = [...byChart].slice(0, PATIENTS_AT_ONCE)
    // `chartsOf` checks each chart's read session with the node. Do that now, so that the reads
    // below need not wait for it, and reach the ledger together with the disclosures.
    await Promise.all(charts.map(([{ subject }]) => this.#reading.chartsOf(subject)))
    for (const [chart, chartHits] of charts) {
      const records = chartHits.flatMap(({ keys }) =>
        keys.map((each) => idInChart(chart.subject, each)),
      )
      const read = setImmediate().then(() => chart.records(records))
      this.#started.set(chart, {
        ids: new Set(records.map(toHex)),
        outcome: Promise.allSettled([read]),
      })
    }
  }

  /** Returns the disclosed records, from the reads that `start` began or from new ones. */
  async open(type: string, hits: readonly SearchHit[]): Promise<Served[]> {
    const byChart = Map.groupBy(hits, ({ subject }) => this.#reading.chart(subject))
    const charts = new Set([...byChart.keys(), ...this.#started.keys()])
    const found: Served[] = []
    await forEachBounded([...charts], PATIENTS_AT_ONCE, async (chart) => {
      const disclosed = new Set(byChart.get(chart)?.map(({ record }) => toHex(record)))
      const started = this.#started.get(chart)
      this.#started.delete(chart)
      const [earlyOutcome] = (await started?.outcome) ?? []
      if (disclosed.size === 0) return
      if (earlyOutcome?.status === 'rejected') throw earlyOutcome.reason
      // A handle has only half the id of a record that began in format 1, so `start` has asked for
      // a wrong id. Read now whatever is disclosed and was not asked for.
      const unread = [...disclosed].filter((id) => !started?.ids.has(id))
      const all = (await chart.records(unread.map(fromHex))).concat(earlyOutcome?.value ?? [])
      found.push(...all.filter(({ record }) => disclosed.has(toHex(record))))
    })
    return found.filter((each) => each.type === type)
  }
}
