// The client finds the same recipients as the contract, in the same rows.
import t from 'tap'
import { auditorSealKeys } from '../../../client/audit/auditor-keys.ts'
import { detailsRecipients } from '../../../contracts/charts/read.ts'
import { successors } from '../../../contracts/charts/tables.ts'
import { readAccount } from '../../../contracts/index.ts'
import { roleKey, roleRow, successorKey } from '../../../primitives/rows/audit-rows.ts'
import { ROLES } from '../../../primitives/calls/attributes.ts'
import { decode, encode, u32 } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { ChartWorld } from '../../helpers/worlds/chart-world.ts'

const world = new ChartWorld()
const prove = async (key) => world.state.get(key)
const now = () => Number(world.timeMs)
const keyOf = ({ account }) => readAccount(world.reader, account).sealKeys[0].key

t.test('listed auditors in good standing, at the present custodian', async (t) => {
  t.same(await auditorSealKeys(prove, 1, now()), [])
  const [kept, suspended] = ['a', 'b'].map((name) => world.enroll(1, 'auditor', name))
  const successor = world.enroll(3, 'auditor', 'c')
  world.call(world.hospital, 'identity', 'suspend', { account: suspended.account })
  const expired = world.enroll(1, 'auditor', 'd')
  world.certify(1, expired.account, 'role', ROLES['privacy-officer'], world.timeMs + 5n)
  world.block([], 10n)
  const patient = readAccount(world.reader, world.patient.account)
  t.same(await auditorSealKeys(prove, 1, now()), [keyOf(kept)])
  t.same(detailsRecipients({ reader: world.reader, timeMs: world.timeMs, protocol: 3 }, patient), [
    keyOf(world.patient),
    keyOf(kept),
  ])

  t.same(successorKey(1), successors.keyOf(1))
  const departed = async (key) =>
    String(key) === String(successorKey(1)) ? encode(u32, 3) : prove(key)
  t.same(await auditorSealKeys(departed, 1, now()), [keyOf(successor)])
})

t.test('a node without the tables has no list, and other failures are not hidden', async (t) => {
  const failing = (code) => () => Promise.reject(new SteleError({ code, message: code }))
  t.same(await auditorSealKeys(failing('RPC_NOT_FOUND'), 1, now()), [])
  await t.rejects(auditorSealKeys(failing('RPC_UNAVAILABLE'), 1, now()), {
    code: 'RPC_UNAVAILABLE',
  })
})

t.test('the role row', async (t) => {
  t.equal(decode(roleRow, await prove(roleKey(world.doctor.account, 2))).value, ROLES.physician)
})
