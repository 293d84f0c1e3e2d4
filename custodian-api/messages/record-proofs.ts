/** How the gateway asks the custodian for one fact from a patient's chart. */
import { fixedBytes, oneOf, struct, u32, u64, variant, type Infer } from '../../primitives/codec.ts'
import { plainTopicSchema, testTopicSchema } from '../../privacy/record-proofs/statement.ts'

export const factRequest = struct({ subject: fixedBytes(32), topic: plainTopicSchema, day: u32 })
export const testFactRequest = struct({ subject: fixedBytes(32), test: testTopicSchema, day: u32 })

const refused = oneOf('absent', 'old', 'unit', 'unclear', 'unreadable')

export const factAnswer = variant({ found: u64, refused })
export type FactAnswer = Infer<typeof factAnswer>

/** Every result that may be the newest lies `within` these two. */
export const testFactAnswer = variant({ within: struct({ least: u64, greatest: u64 }), refused })
export type TestFactAnswer = Infer<typeof testFactAnswer>
