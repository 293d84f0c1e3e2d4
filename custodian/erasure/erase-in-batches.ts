/** Announces the erasure of any number of records, for erasures that follow a merge or a move. */
import { eraseRecords } from '../../client/actions/erasure/erase.ts'
import type { Client } from '../../client/create-client.ts'
import { toHex } from '../../primitives/bytes.ts'
import { CHART_LIMITS } from '../../primitives/calls/charts/charts.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { CustodianKeys } from '../stores/master-key.ts'

export interface FollowUpParts {
  /** Signs as the institution, so its erasures wait for the usual delay. */
  readonly client: Client
  readonly keys: CustodianKeys
  readonly logger: Logger
  readonly signal: AbortSignal
}

export async function eraseInBatches(
  { client, logger, signal }: FollowUpParts,
  subject: Uint8Array,
  records: readonly Uint8Array[],
): Promise<void> {
  for (let from = 0; from < records.length; from += CHART_LIMITS.recordsPerCallMax) {
    const batch = records.slice(from, from + CHART_LIMITS.recordsPerCallMax)
    await eraseRecords(client, batch, { subject, signal })
    logger.info(
      { account: toHex(subject), count: batch.length },
      'an erasure followed a merge or a move',
    )
  }
}
