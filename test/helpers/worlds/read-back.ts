// Read-back approvals in the in-memory worlds.
import { accounts } from '../../../contracts/identity/accounts.ts'
import {
  newestKeyOf,
  nextApprovalNumber,
  READ_BACK,
} from '../../../contracts/identity/read-back.ts'
import { readerOf } from '../../../contracts/index.ts'
import { readBackApprovalBytes } from '../../../primitives/calls/read-back.ts'
import { signerOf } from '../contract-world.ts'

/** The arguments of `approveReadBack` for the account as it is now. */
export function approvalOf(world, member, { account }, signer = signerOf(`governance ${member}`)) {
  const reader = readerOf(world.state)
  const number = nextApprovalNumber(reader, account)
  const approval = { account, number, newestKey: newestKeyOf(reader.get(accounts, account)) }
  const signature = signer.sign(readBackApprovalBytes(world.chain, member, approval))
  return { ...approval, signature }
}

/** Returns the result code, like `joinReadBack`. */
export function approveReadBack(world, member, actor) {
  const args = approvalOf(world, member, actor)
  return world.call(world.institution(member), 'identity', 'approveReadBack', args).code
}

export function joinReadBack(world, member, { account }, until = world.timeMs + 86_400_000n) {
  const args = { account, group: READ_BACK, until }
  return world.call(world.institution(member), 'identity', 'setGroup', args).code
}
