/** What the `policy` methods return. */
import { Type, type Static } from 'typebox'
import { ROLES, type Role } from '../../primitives/calls/attributes.ts'
import { PURPOSES } from '../../primitives/calls/purposes.ts'
import { oneOf, record } from '../schema.ts'

export const allowedPurpose = record({
  purpose: oneOf(PURPOSES),
  limited: Type.Boolean({ description: 'the policy allows only some records, staff or hours' }),
  roles: Type.Optional(
    Type.Array(oneOf(Object.keys(ROLES) as Role[]), {
      description: 'without `account`: the roles whose licensed holders can be allowed',
    }),
  ),
})
export type AllowedPurpose = Static<typeof allowedPurpose>
