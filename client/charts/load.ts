/** What an opened chart holds of one account, and one load that adds to it. */
import { toHex } from '../../primitives/bytes.ts'
import type { Client } from '../create-client.ts'
import { ChartReading } from './chart-reading.ts'
import { collectPages, type Report } from './collect-pages.ts'
import type { Choice } from './keeper-choice.ts'
import { hasPlaceholders, namedIn, type FindName } from './record-names.ts'
import type { ChartContents, ChartInput, ChartResource, WholeChartOptions } from './types.ts'

/** What has been read of an account. */
export interface Held extends ChartContents {
  /** By record id in hex. A record that was asked for and did not open has no name. */
  readonly names: ReadonlyMap<string, string | undefined>
  /** For each record with placeholders: the records whose names it needs. */
  readonly cited: ReadonlyMap<string, readonly string[]>
  /** Absent once the account has been read whole. */
  readonly choice?: Choice
  /** The requests that opened the records. Each holds until one of its records is closed. */
  readonly permits: readonly Uint8Array[]
  /** The block of a decision for this reading. Unlike `choice.height`, it is not the keeper's word. */
  readonly height?: number | undefined
  /** The ids in hex of the new records, which stay whatever a keeper names. */
  readonly news?: readonly string[]
}

/** What the accounts of one opened chart share. */
export interface Shared {
  readonly client: Client
  readonly findName: FindName
  /** The operator keys, in hex, of the keepers that did not answer. They are not asked again. */
  readonly silent: Set<string>
}

export const NOTHING: Held = {
  resources: [],
  missing: [],
  faults: [],
  requests: [],
  names: new Map(),
  cited: new Map(),
  permits: [],
}

/** One load's reading, and all that it has opened beside what was held before. */
export class Load {
  readonly reading: ChartReading
  readonly options: WholeChartOptions
  readonly names: Map<string, string | undefined>
  readonly cited: Map<string, readonly string[]>
  readonly reports: Report[]
  readonly #findName: FindName

  constructor(
    { client, findName }: Shared,
    input: ChartInput,
    options: WholeChartOptions,
    held: Held,
  ) {
    this.options = options
    this.names = new Map(held.names)
    this.cited = new Map(held.cited)
    this.reports = [held]
    this.reading = new ChartReading(client, input, options, this.names)
    this.#findName = findName
  }

  async collect(
    pages: AsyncIterable<ChartContents>,
    mergedInto?: Uint8Array,
  ): Promise<ChartContents> {
    const { keep = (resource) => resource } = this.options
    const noteCited = (resource: ChartResource): ChartResource => {
      const { record, bytes } = resource
      if (hasPlaceholders(bytes)) this.cited.set(toHex(record), namedIn(bytes!))
      return keep(mergedInto ? { mergedInto, ...resource } : resource)
    }
    const contents = await collectPages(pages, noteCited, this.#findName)
    this.reports.push(contents)
    return contents
  }
}
