/** Which institution stored a record, and when, as the ledger proves it. */
import { getStateProofs } from '../../../client/actions/get-state-proofs.ts'
import type { ChartSource } from '../../../client/charts/types.ts'
import { concatBytes, toHex, u32Bytes } from '../../../primitives/bytes.ts'
import { provenance, RECORD_LIMITS } from '../../../primitives/calls/records.ts'
import { array, decode, fixedBytes, struct, u32, u64 } from '../../../primitives/codec.ts'
import type { GatewayContext } from '../../core/context.ts'
import { unavailable } from '../read/permits.ts'
import type { Served } from '../read/served.ts'
import { findSourceHospital } from '../read/sources.ts'

/** The table of format 1 versions (contracts/records/README.md). */
const VERSIONS_TABLE = Uint8Array.of(4, 2)
const versionRow = struct({
  sectionCount: u32,
  custodians: array(u32, { max: RECORD_LIMITS.custodiansMax }),
  nodes: array(u32, { max: RECORD_LIMITS.receiptsMax }),
  provenance,
  registrar: fixedBytes(32),
  height: u64,
  timeMs: u64,
})

export interface Origin {
  readonly source: ChartSource
  readonly timeMs: number
}

/**
 * Finds the origin of each record, in the order of `list`. A record in format 1 carries no time and
 * may be another institution's, so its row is read from the ledger.
 */
export async function findOrigins(
  context: GatewayContext,
  list: readonly Served[],
): Promise<Origin[]> {
  const { institution, signal } = context
  const keyOf = ({ record, version }: Served) =>
    concatBytes(VERSIONS_TABLE, record, u32Bytes(version))
  const formatOneRows = new Map<string, Uint8Array | undefined>()
  await getStateProofs(
    institution.client,
    list.filter((each) => each.timeMs === undefined).map(keyOf),
    (key, value) => formatOneRows.set(toHex(key), value),
    { signal },
  )
  const origins: Origin[] = []
  for (const served of list) {
    const value = formatOneRows.get(toHex(keyOf(served)))
    const row = value && decode(versionRow, value)
    const timeMs = row ? Number(row.timeMs) : served.timeMs
    // Every stored version has a time, so a node that proves none has not seen this one yet.
    if (!timeMs) throw unavailable('a node is behind')
    // A row names the account that registered the record. Any other record is in format 2, and
    // counts as that of the institution that enrolled its patient.
    const account = row ? row.registrar : served.subject
    const source = await findSourceHospital(context, account)
    origins.push({ source, timeMs })
  }
  return origins
}
