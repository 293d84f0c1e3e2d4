/** A row of the index `noticeByAccount`: an event that an account must be told about. */
import { bytes, oneOf, struct, text, u64 } from '../codec.ts'
import type { Infer } from '../codec.ts'
import { transactionId } from '../ids.ts'

export const NOTICE_CONTRACTS = ['consent', 'emergency', 'guardians', 'search', 'charts'] as const

/** `data` is in the schema of the event `contract`.`name`. */
export const notice = struct({
  transaction: transactionId,
  /** Block time, which a node still needs after it has pruned the block. */
  timeMs: u64,
  contract: oneOf(...NOTICE_CONTRACTS),
  name: text({ max: 48 }),
  data: bytes({ max: 1024 }),
})
export type Notice = Infer<typeof notice>
