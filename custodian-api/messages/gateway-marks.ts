/** The request with which a gateway leaves its mark at the custodian. */
import { array, boolean, bytes, fixedBytes } from '../../primitives/codec.ts'
import { optional, struct, u32, type Infer } from '../../primitives/codec.ts'

export const markEntry = struct({
  name: fixedBytes(32),
  revision: u32,
  value: bytes({ max: 250_000 }),
})
const entries = array(markEntry, { max: 8192 })

/** `gateway` is a secret of the gateway's key file. Without `keep`, nothing is written. */
export const markRequest = struct({ gateway: fixedBytes(32), keep: optional(entries) })
/** `hasAny`: some gateway has left its mark. `newer`: entries that `keep` lacks or has older. */
export const markAnswer = struct({ hasAny: boolean, newer: entries })
export type MarkRequest = Infer<typeof markRequest>
export type MarkAnswer = Infer<typeof markAnswer>
