/**
 * Measures packs against the ledger's size limits: that of one import and, before protocol 3, that
 * of a whole chart.
 */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import type { Client } from '../../client/create-client.ts'
import { packLabelsOf, type EntryInput } from '../../client/packs/plan-packs.ts'
import { toHex } from '../../primitives/bytes.ts'
import { CHART_LIMITS } from '../../primitives/calls/charts/charts.ts'
import { packLabels, type LabelKind } from '../../primitives/calls/charts/pack-labels.ts'
import { VOLUME_LIMITS } from '../../primitives/calls/charts/volumes.ts'
import { encode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { AUTHORITY_PROTOCOL } from '../../primitives/protocol.ts'
import { TRANSACTION_LIMITS } from '../../primitives/transaction.ts'
import { retry } from '../core/retry.ts'

type Pack = readonly EntryInput[]

/** Ledger bytes besides the labels, at most: of a row, of an entry, and of a format 1 record's id. */
const OVERHEAD_BYTES = { pack: 1024, entry: 8, original: 54 } as const
/** The size of each import, when an input needs several. */
const SPLIT_IMPORT_BYTES = 1_000_000

const lastSeenProtocols = new WeakMap<Client, number>()

/** Whether the network runs this protocol or a later one. The node is asked until it says so. */
export async function hasProtocol(client: Client, wanted: number): Promise<boolean> {
  if ((lastSeenProtocols.get(client) ?? 0) >= wanted) return true
  const { protocol = 1 } = await retry(client, () => client.call('node_info', {}))
  lastSeenProtocols.set(client, protocol)
  return protocol >= wanted
}

/** Whether the network's protocol still limits the size of a chart. */
export const hasChartLimit = async (client: Client): Promise<boolean> =>
  !(await hasProtocol(client, AUTHORITY_PROTOCOL))

const sum = (sizes: readonly number[]): number => sizes.reduce((total, size) => total + size, 0)

const measureLabelBytes = ({ random }: Client, pack: Pack, kinds: readonly LabelKind[]): number =>
  encode(packLabels, packLabelsOf(pack, kinds, random)).length

/** Estimates a pack's bytes on the ledger besides its labels, from above. */
export const estimateOverheadBytes = (entries: Pack): number =>
  OVERHEAD_BYTES.pack +
  sum(
    entries.map(
      ({ continues }) => OVERHEAD_BYTES.entry + (continues === true ? OVERHEAD_BYTES.original : 0),
    ),
  )

/** Whether so many packs fit, whatever they hold; by default, in one import. */
export const surelyFit = (packs: number, freeBytes: number = CHART_LIMITS.bytesMax): boolean =>
  packs * TRANSACTION_LIMITS.transactionBytesMax <= freeBytes

/** Throws `IMPORT_CHART_FULL` if the labels and `spareBytes` would pass the chart's limit. */
export async function requireRoom(
  client: Client,
  log: ChartLog,
  packs: readonly Pack[],
  kinds: readonly LabelKind[],
  spareBytes = 0,
): Promise<void> {
  const freeBytes = CHART_LIMITS.bytesMax - log.head.bytes - spareBytes
  if (packs.length === 0 || surelyFit(packs.length, freeBytes) || !(await hasChartLimit(client)))
    return
  if (sum(packs.map((pack) => measureLabelBytes(client, pack, kinds))) > freeBytes)
    throw chartFull(log)
}

/** Divides packs into imports. What fits in one stays together, and so becomes visible at once. */
export async function divideImports<P extends Pack>(
  client: Client,
  packs: readonly P[],
  kinds: readonly LabelKind[],
): Promise<P[][]> {
  // Measuring encodes the labels, so it is skipped where only the number of packs divides the
  // imports. All sizes then count as 0.
  const isMeasured = !surelyFit(packs.length) && !(await hasChartLimit(client))
  const sizes = packs.map((pack) =>
    isMeasured ? measureLabelBytes(client, pack, kinds) + estimateOverheadBytes(pack) : 0,
  )
  // If all packs fit in one import by size, only their number can divide them.
  const bytesMax = sum(sizes) <= CHART_LIMITS.bytesMax ? Infinity : SPLIT_IMPORT_BYTES
  const imports: P[][] = []
  let bytes = 0
  packs.forEach((pack, at) => {
    const last = imports.at(-1)
    bytes += sizes[at]!
    if (last !== undefined && last.length < CHART_LIMITS.importPacksMax && bytes <= bytesMax) {
      last.push(pack)
    } else {
      imports.push([pack])
      bytes = sizes[at]!
    }
  })
  return imports
}

/**
 * Whether the ledger's index of this chart will lag after the import. Only a large chart has one,
 * and the import's last transaction adds only some of the packs to it.
 */
export async function leavesBacklog(
  client: Client,
  { head }: ChartLog,
  packs: readonly Pack[],
  kinds: readonly LabelKind[],
): Promise<boolean> {
  if (packs.length <= 2) return false
  let { bytes } = head
  for (const pack of packs) {
    bytes += measureLabelBytes(client, pack, kinds) + estimateOverheadBytes(pack)
    if (bytes > VOLUME_LIMITS.undividedBytes) return !(await hasChartLimit(client))
  }
  return false
}

export const UPGRADE_ADVICE = 'the limit ends when the members vote with `stele member upgrade`'

/** Builds the error for a chart that has reached its size limit. */
export const chartFull = ({ chart, head }: ChartLog): SteleError =>
  new SteleError({
    code: 'IMPORT_CHART_FULL',
    message: `the chart has no room for this on the ledger; ${UPGRADE_ADVICE}`,
    details: { subject: toHex(chart.subject), bytes: head.bytes, bytesMax: CHART_LIMITS.bytesMax },
  })
