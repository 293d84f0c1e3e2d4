/** The notices of an account. */
import { Type } from 'typebox'
import type { Static } from 'typebox'
import { NOTICE_CONTRACTS } from '../../primitives/calls/notices.ts'
import { asOf, height, hexBytes, hexUpTo, oneOf, record } from '../schema.ts'
import { slug, timeMs, transactionId } from '../schema.ts'

export const incomplete = Type.Optional(
  Type.Boolean({
    description:
      'a part of the audit archive cannot be read, so items older than 90 days may be missing',
  }),
)

export const notice = record({
  transaction: transactionId,
  height,
  position: Type.Integer({ minimum: 0 }),
  timeMs,
  contract: oneOf(NOTICE_CONTRACTS),
  name: slug,
  data: hexUpTo(1024, 'the encoded event `contract`.`name`'),
  asOfficer: Type.Boolean({ description: "it is addressed to the caller's institution" }),
})
export type Notice = Static<typeof notice>

export const notices = record({
  items: Type.Array(notice),
  next: hexBytes(14, 'the list is complete up to here; pass it as `after`'),
  more: Type.Boolean({ description: 'the node has later notices' }),
  incomplete,
  asOf,
})
export type Notices = Static<typeof notices>
