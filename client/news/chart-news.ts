/** Opens the records of a chart that have arrived since its reader last saw it (ADR 0223). */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { RpcResult } from '../../primitives/rpc-types.ts'
import { joined } from '../charts/collect-pages.ts'
import type { Held, Load } from '../charts/load.ts'
import { signedOf } from '../charts/sources.ts'
import type { MergedChart } from '../charts/types.ts'
import type { Client } from '../create-client.ts'
import { bytesOf } from '../hex.ts'
import { outageOf } from '../outage/marks.ts'
import { withInherited, type SeenAccount } from './seen.ts'

export interface ChartNews {
  /** The ids in hex of the new records, which the chart now has. At most 1,000 of each account. */
  readonly records: ReadonlySet<string>
  /** How many more are new. They arrived before those. */
  readonly unopened: number
  /** There are even more than `unopened`. */
  readonly isCountCut: boolean
  /** The heights that were compared with. At a first opening they are those of this reading. */
  readonly since: readonly SeenAccount[]
  /** For `saveOpening`. An account whose news could not all be read keeps its earlier height. */
  readonly seen: readonly SeenAccount[]
  /** The accounts that are not closed to the reader, and may have news which is not in `records`. */
  readonly unchecked: readonly Uint8Array[]
}

/** What one account's loads lend to the reading of its news. */
export interface NewsSource {
  readonly client: Client
  readonly subject: Uint8Array
  readonly mergedInto: Uint8Array | undefined
  readonly load: Load
}

type Named = RpcResult<'chart_newRecords'>

interface AccountNews extends SeenAccount {
  readonly records: readonly string[]
  readonly unopened: number
  readonly isCountCut: boolean
  /** Every record that the node named is open. */
  readonly isComplete: boolean
}

const isDenial = (error: unknown): boolean => errorCode(error) === 'CLIENT_ACCESS_DENIED'

/** Gathers the news of one person's accounts. */
export class NewsReading {
  readonly #since: readonly SeenAccount[]
  readonly #found: AccountNews[] = []

  constructor(since: readonly SeenAccount[]) {
    this.#since = since
  }

  /** Returns what is held with the account's new records. After a failure it is as before. */
  async readAccount(source: NewsSource, held: Held): Promise<Held> {
    const { client, subject, load } = source
    if (outageOf(client)) return held
    const [since] = withInherited(this.#since, [subject])
    if (since === undefined) {
      const nothing = { records: [], unopened: 0, isCountCut: false, isComplete: true }
      this.#found.push({ subject, height: held.height!, ...nothing })
      return held
    }
    try {
      return await this.#open(source, held, await nameNews(source, held, since.height))
    } catch (error) {
      // A denial must close the account, as in any other load.
      if (load.options.signal?.aborted || isDenial(error) || !(error instanceof SteleError))
        throw error
      return held
    }
  }

  /** `read` has the accounts that the chart still holds. */
  result(read: readonly Uint8Array[], { failed, unapplied }: MergedChart): ChartNews {
    const subjects = [...read, ...failed.map(({ subject }) => subject)]
    const found = this.#found.filter((each) => read.some((id) => equalBytes(id, each.subject)))
    const complete = found
      .filter(({ isComplete }) => isComplete)
      .map(({ subject, height }) => ({ subject, height }))
    const isChecked = (id: Uint8Array): boolean =>
      complete.some(({ subject }) => equalBytes(subject, id))
    const isDenied = (id: Uint8Array): boolean =>
      failed.some(({ subject, error }) => equalBytes(subject, id) && isDenial(error))
    const earlier = withInherited(this.#since, subjects)
    return {
      records: new Set(found.flatMap(({ records }) => records)),
      unopened: found.reduce((sum, { unopened }) => sum + unopened, 0),
      isCountCut: found.some(({ isCountCut }) => isCountCut),
      since: earlier.length > 0 ? earlier : complete,
      seen: [
        ...complete,
        ...earlier.filter(({ subject }) => !isChecked(subject) && !isDenied(subject)),
      ],
      // Nobody can tell whose the unapplied messages are.
      unchecked: subjects.filter((id) => !isDenied(id) && (unapplied || !isChecked(id))),
    }
  }

  async #open({ subject, mergedInto, load }: NewsSource, held: Held, named: Named): Promise<Held> {
    const heldVersions = new Map(held.resources.map((each) => [toHex(each.record), each.version]))
    const wasMissing = new Set(held.missing.map(({ record }) => toHex(record)))
    const lacking = named.items
      .filter(({ record, version }) => (heldVersions.get(record) ?? 0) < version)
      .filter(({ record }) => !wasMissing.has(record))
      .map(({ record }) => bytesOf('record', record, 32))
    const page = await load.collect(load.reading.named(lacking, 'body'), mergedInto)
    const opened = new Set(page.resources.map(({ record }) => toHex(record)))
    const report = joined(load.reports)
    const records = named.items
      .filter(({ record, version }) => opened.has(record) || heldVersions.get(record)! >= version)
      .map(({ record }) => record)
    // A record whose loss was accepted will never open, so it must not stay new for ever.
    const lost = report.missing.filter(({ code }) => code === 'CLIENT_RECORD_LOST')
    const settled = new Set([...records, ...lost.map(({ record }) => toHex(record))])
    this.#found.push({
      subject,
      height: named.height,
      records,
      unopened: named.count - named.items.length,
      isCountCut: named.isCountCut,
      isComplete: named.items.every(({ record }) => settled.has(record)),
    })
    const unchanged = held.resources.filter(({ record }) => !opened.has(toHex(record)))
    return {
      ...held,
      ...report,
      resources: [...unchanged, ...page.resources],
      names: load.names,
      cited: load.cited,
      permits: [...held.permits, ...page.requests],
      news: records,
    }
  }
}

/** Asks a node for the new records, under the opening's first permit or, if that has ended, a new one. */
async function nameNews({ client, load }: NewsSource, held: Held, after: number): Promise<Named> {
  const ask = (permit: Uint8Array): Promise<Named> =>
    client.callSigned('chart_newRecords', { request: toHex(permit), after }, signedOf(load.options))
  try {
    return await ask(held.requests[0]!)
  } catch (error) {
    if (errorCode(error) !== 'RELEASE_REFUSED') throw error
    // A random id opens no record, so the trail claims none.
    await load.collect(load.reading.named([client.random.bytes(32)], 'body'))
    return ask(load.reading.decided!.request)
  }
}
