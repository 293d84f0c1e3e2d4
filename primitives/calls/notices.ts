/** A row of the index `noticeByAccount`: an event that an account must be told about. */
import { bytes, oneOf, struct, text } from '../codec.ts'
import type { Infer } from '../codec.ts'
import { transactionId } from '../ids.ts'

/** `data` is in the schema of the event `contract`.`name`. */
export const notice = struct({
  transaction: transactionId,
  contract: oneOf('consent', 'emergency', 'guardians', 'search'),
  name: text({ max: 48 }),
  data: bytes({ max: 1024 }),
})
export type Notice = Infer<typeof notice>
