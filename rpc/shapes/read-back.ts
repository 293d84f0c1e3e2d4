/** The result of `identity_readBack`. */
import { Type, type Static } from 'typebox'
import { READ_BACK_STANDINGS } from '../../primitives/calls/read-back.ts'
import { accountId, asOf, height, hexBytes, nullable, oneOf, record, timeMs } from '../schema.ts'
import { ACCOUNT_KINDS } from './identity.ts'

export const READ_BACK_LISTED_MAX = 1_000

export const UNAPPROVED_SHOWN_MAX = 32

export const unapprovedReadBack = Type.Array(
  record({ account: accountId, standing: oneOf([...READ_BACK_STANDINGS]) }),
  {
    maxItems: UNAPPROVED_SHOWN_MAX,
    description:
      "From protocol 3 on: the read-back accounts of this node's member that lack an approval.",
  },
)

const count = (description: string) => Type.Integer({ minimum: 0, description })

export const readBackAccount = record({
  account: accountId,
  kind: oneOf([...ACCOUNT_KINDS, 'anonymous', 'coin']),
  suspended: Type.Boolean(),
  enrolledAt: height,
  standing: oneOf([...READ_BACK_STANDINGS]),
  until: nullable(timeMs),
  signKeys: count('How many signing keys the account has.'),
  newestKey: height,
  nextApproval: count('The number that the next approval must carry.'),
})

export const readBackAccounts = record({
  protocol: count('The protocol of the next block. Approvals count from protocol 3 on.'),
  carriesOver: Type.Boolean({
    description: 'Accounts that joined before protocol 3 still read back without an approval.',
  }),
  staged: Type.Array(hexBytes(16, 'Half the id of an account that the upgrade vote confirms')),
  items: Type.Array(readBackAccount),
  more: Type.Boolean({ description: 'There are more than the 1,000 accounts listed.' }),
  asOf,
})
export type ReadBackAccounts = Static<typeof readBackAccounts>
