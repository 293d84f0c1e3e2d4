/** Reads the content of the records that a search found. */
import { forEachBounded } from '../../primitives/bounded.ts'
import { toHex } from '../../primitives/bytes.ts'
import { PAGE_LIMITS } from '../../primitives/calls/charts/chart-requests.ts'
import type { Purpose } from '../../primitives/calls/purposes.ts'
import { SteleError } from '../../primitives/error.ts'
import { isPackFault } from '../../primitives/custody/pack-fault.ts'
import { openChartPage } from '../actions/request-chart.ts'
import { withoutVisitOfDeath } from '../charts/death-stamp.ts'
import { signedOf } from '../charts/sources.ts'
import { CHART_READ_DEFAULTS } from '../charts/types.ts'
import type { ChartContents, ChartResource } from '../charts/types.ts'
import type { Client } from '../create-client.ts'
import { clientError } from '../errors.ts'
import type { ShareFault } from '../packs/collect-keys.ts'
import { parseDescriptor } from '../packs/descriptor.ts'
import { entryContent } from '../packs/open-entries.ts'
import { readPages } from '../packs/read-pages.ts'
import type { DisclosureInput, SearchHit, SearchOptions } from './types.ts'

export interface FetchInput extends DisclosureInput {
  readonly hits: readonly Pick<SearchHit, 'subject' | 'record' | 'source'>[]
  readonly purpose: Purpose
}

const PATIENTS_AT_ONCE = 16

/**
 * Opens hits with the action `read`, in one request for each patient. A hit that the consent lets
 * the account find but not read is in `missing`, with `CLIENT_ACCESS_DENIED`. So is content beyond
 * 512 MiB, with `CLIENT_CHART_TOO_LARGE`.
 */
export async function fetchHits(
  client: Client,
  { hits, purpose, details, auditors = [] }: FetchInput,
  options: SearchOptions = {},
): Promise<ChartContents> {
  const signed = signedOf(options)
  const read = new Map<string, ChartResource>()
  const codes = new Map<string, string>()
  const faults = new Map<string, ShareFault>()
  const requests: Uint8Array[] = []
  const { bytesMax } = CHART_READ_DEFAULTS
  let total = 0

  const readPart = async (part: FetchInput['hits']): Promise<void> => {
    const { subject, source } = part[0]!
    const asked = { subject, purpose, details, auditors, records: part.map(({ record }) => record) }
    const pages = readPages(client, asked, options, {
      open: (decided) => {
        requests.push(decided.request)
        return openChartPage(client, decided, { ...signed, partial: true })
      },
    })
    for await (const page of pages) {
      for (const { record, code } of page.missing ?? []) codes.set(toHex(record), code)
      for (const fault of page.faults) faults.set(`${fault.node} ${fault.code}`, fault)
      for (const entry of page.entries) {
        const { record, version } = entry
        const { content } = entry.body!
        const size = content.kind === 'inline' ? content.value.length : Number(content.value.size)
        total += size
        if (total > bytesMax) throw clientError('CLIENT_CHART_TOO_LARGE', { details: { bytesMax } })
        const bytes = await entryContent(client, entry, size, signed).catch((error: unknown) => {
          if (!isPackFault(error)) throw error
          codes.set(toHex(record), error.code)
        })
        if (bytes === undefined) continue
        const descriptor = parseDescriptor(entry.descriptor)
        read.set(toHex(record), {
          subject,
          record,
          version,
          section: 1,
          format: 2,
          source,
          descriptor,
          bytes: withoutVisitOfDeath(bytes, descriptor),
        })
      }
    }
  }

  const { entriesMax } = PAGE_LIMITS
  const parts = [...Map.groupBy(hits, ({ subject }) => toHex(subject)).values()].flatMap((own) =>
    Array.from({ length: Math.ceil(own.length / entriesMax) }, (_, i) =>
      own.slice(i * entriesMax, (i + 1) * entriesMax),
    ),
  )
  await forEachBounded(parts, PATIENTS_AT_ONCE, (part) =>
    readPart(part).catch((error: unknown) => {
      if (options.signal?.aborted === true || !(error instanceof SteleError)) throw error
      for (const { record } of part) codes.set(toHex(record), error.code)
    }),
  )
  return {
    resources: hits.flatMap(({ record }) => read.get(toHex(record)) ?? []),
    missing: hits
      .filter(({ record }) => !read.has(toHex(record)))
      .map(({ subject, record, source }) => {
        const code = codes.get(toHex(record)) ?? 'CLIENT_ACCESS_DENIED'
        return { subject, record, source, format: 2, code }
      }),
    faults: [...faults.values()],
    requests,
  }
}
