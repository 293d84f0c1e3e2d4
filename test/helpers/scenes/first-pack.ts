// Puts one pack on the ledger: the custodian's backup of a new patient's tag key.
import { randomBytes } from 'node:crypto'
import { keysFromSeeds } from '../../../client/account.ts'
import { enrolAccount } from '../../../client/actions/index.ts'

/** The institution's custodian must be running. */
export async function storeFirstPack({ client, door }) {
  const keys = keysFromSeeds(randomBytes(32), randomBytes(32))
  const { account } = await enrolAccount(client, { kind: 'patient', keys })
  await door.keepRelation(account, new Uint8Array(randomBytes(32)))
  await door.backUp(account)
  return account
}
