/** Results of the `family` methods. */
import { Type } from 'typebox'
import type { Static } from 'typebox'
import { APPOINTMENT_LEVELS } from '../../primitives/calls/guardians.ts'
import {
  accountId,
  asOf,
  described,
  nullable,
  oneOf,
  record,
  timeMs,
  transactionId,
} from '../schema.ts'
import { incomplete } from './notice.ts'

export const petitionList = record({
  items: Type.Array(transactionId, { description: 'petitions, newest first' }),
  nominations: Type.Optional(
    Type.Array(transactionId, { description: 'requests by staff to appoint a representative' }),
  ),
  lapsed: Type.Optional(
    Type.Array(record({ account: accountId, role: oneOf(['guardian', 'representative']) }), {
      description: 'positions that give nothing, because their account has been recovered since',
    }),
  ),
  standingAnswer: Type.Optional(
    Type.String({
      description:
        "the state of the answer for emergencies that holds in place of a recovered representative's yes",
    }),
  ),
  incomplete,
  asOf,
})
export type PetitionList = Static<typeof petitionList>

export const wardList = record({
  items: Type.Array(accountId, { description: 'patient accounts, newest first' }),
  incomplete,
  asOf,
})
export type WardList = Static<typeof wardList>

export const inheritedAppointments = record({
  items: Type.Array(
    record({
      subject: accountId,
      representative: accountId,
      level: oneOf(APPOINTMENT_LEVELS),
      askedMs: described(timeMs, 'when staff asked for it'),
    }),
  ),
  next: nullable(Type.String({ description: 'pass it as `after`; null on the last page' })),
})
export type InheritedAppointments = Static<typeof inheritedAppointments>

export const tagKeyAnswer = record({
  delivery: nullable(
    Type.String({ description: 'the signed and sealed key, as hex; null until it has come' }),
  ),
})
export type TagKeyAnswer = Static<typeof tagKeyAnswer>

export const tagKeyRequests = record({
  items: Type.Array(Type.String({ description: 'an encoded request, as hex' })),
})
export type TagKeyRequests = Static<typeof tagKeyRequests>

export const tagKeyTaken = record({
  taken: Type.Boolean({ description: 'false if the request has expired' }),
})
export type TagKeyTaken = Static<typeof tagKeyTaken>
