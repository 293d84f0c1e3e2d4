/** What writers ask their custodian about former accounts. */
import { array, fixedBytes, optional, struct, u64, variant } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { identitySchema, notesSchema } from '../patients/patient-identity.ts'
import { PAYLOAD_BYTES } from '../patients/tombstone-blocks.ts'

const account = fixedBytes(32)

export const tombstoneRequest = variant({
  /** A person who has no account. */
  person: struct({ identity: identitySchema, notes: notesSchema }),
  /** An account, then those merged with it. Her opt-out is carried over before the answer. */
  accounts: array(account, { min: 1, max: 256 }),
})
export type TombstoneRequest = Infer<typeof tombstoneRequest>

/** The person's erased accounts. */
export const tombstoneAnswer = array(
  struct({ account, erasedMs: u64, fingerprintKey: optional(fixedBytes(PAYLOAD_BYTES)) }),
  { max: 65_536 },
)
export type TombstoneAnswer = Infer<typeof tombstoneAnswer>
