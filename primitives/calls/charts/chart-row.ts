/** The schema of one row in a chart's log. */
import { array, fixedBytes, struct, u32, u64, variant } from '../../codec.ts'
import type { Infer } from '../../codec.ts'
import { hash32, transactionId } from '../../ids.ts'
import { CHART_LIMITS, withdrawalReason } from './charts.ts'
import { PACK_LIMITS, packLabels } from './pack-labels.ts'

const records = array(fixedBytes(32), { max: CHART_LIMITS.recordsPerCallMax })

export const packChange = struct({
  pack: fixedBytes(32),
  root: hash32,
  import: fixedBytes(16),
  slots: array(u32, { min: 1, max: PACK_LIMITS.slots }),
  labels: packLabels,
  /** Format 1 records that entries continue, each with its highest version in that format. */
  originals: array(struct({ record: fixedBytes(32), latest: u32 }), { max: PACK_LIMITS.slots }),
})

export const chartRow = struct({
  transaction: transactionId,
  height: u64,
  timeMs: u64,
  change: variant({
    pack: packChange,
    relabel: packLabels,
    withdrawal: struct({ records, reason: withdrawalReason }),
    /** No records: all of them. */
    erasure: struct({ records }),
  }),
})

export type ChartRow = Infer<typeof chartRow>
