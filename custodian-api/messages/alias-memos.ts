/** The request for the ids that a gateway sealed into a chart's descriptors. */
import {
  array,
  bytes,
  fixedBytes,
  optional,
  struct,
  text,
  u32,
  u64,
} from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'

export const MEMOS_PER_PAGE = 1024

/** Selects the entries above `height` that have the gateway's source `tag`, from the index `from`. */
export const memosRequest = struct({
  subject: fixedBytes(32),
  tag: bytes({ max: 32 }),
  height: u64,
  from: u32,
})
export const memosAnswer = struct({
  memos: array(struct({ record: fixedBytes(32), memo: text({ max: 2048 }) }), {
    max: MEMOS_PER_PAGE,
  }),
  /** How many entries did not open although their keys are here. Another try may open them. */
  unread: u32,
  next: optional(u32),
})
export type MemosRequest = Infer<typeof memosRequest>
export type MemosAnswer = Infer<typeof memosAnswer>
