// Contract code sees only proven rows, as fresh as the caller asked for.
import t from 'tap'
import { accounts } from '../../contracts/identity/accounts.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { SteleError } from '../../primitives/error.ts'
import { ChartWorld } from '../helpers/worlds/chart-world.ts'
import { provingNode } from '../helpers/worlds/proving-node.ts'

const HEIGHT = 20

/** `calls` lists the methods that the node was asked. `refuse` throws in place of an answer. */
function scene(refuse = () => {}) {
  const world = new ChartWorld()
  const { node, client, show } = provingNode(world)
  show(HEIGHT)
  const calls = []
  node.intercept = (method) => {
    calls.push(method)
    refuse(method)
    return method === 'identity_account' ? {} : undefined
  }
  const kindOf = (account) => (reader) => reader.get(accounts, account).kind
  return { world, node, client, show, calls, kindOf, patient: kindOf(world.patient.account) }
}

t.test(
  'a run that met an unproven row counts for nothing, and rows are fetched once',
  async (t) => {
    const { world, client, calls, patient, kindOf } = scene()
    const state = remoteState(client, 'final')
    const people = [world.patient.account, world.doctor.account]
    const exist = await state.read((reader) => people.map((id) => !!reader.get(accounts, id)))
    t.strictSame(exist, [true, true])
    t.equal(await state.read(patient), 'patient')
    t.strictSame(calls, ['chain_proofs'])
    t.equal(await remoteState(client).read(patient), 'patient', 'its error is dropped too')
    await t.rejects(state.read(kindOf(world.fresh())), TypeError, 'an error on proven rows is kept')
  },
)

t.test('a linearizable state waits for the node once, before its first proof', async (t) => {
  const { world, client, calls, patient, kindOf } = scene()
  const state = remoteState(client, 'linearizable')
  await state.read(patient)
  await state.read(kindOf(world.doctor.account))
  t.strictSame(calls, ['identity_account', 'chain_proofs', 'chain_proofs'])
})

t.test('no proof below the minimum height is used, even if the node proves singly', async (t) => {
  const onlySingles = (method) => {
    if (method === 'chain_proofs') throw new SteleError({ code: 'RPC_FORBIDDEN', message: 'no' })
  }
  for (const { client, patient } of [scene(), scene(onlySingles)]) {
    t.equal(await remoteState(client, { minHeight: BigInt(HEIGHT) }).read(patient), 'patient')
    const state = remoteState(client, { minHeight: BigInt(HEIGHT + 1) })
    await t.rejects(state.read(patient), { code: 'CUSTODIAN_PROOF_STALE' })
    await t.rejects(state.read(patient), { code: 'CUSTODIAN_PROOF_STALE' }, 'nor is it cached')
  }
})

t.test('the time of the proofs corrects a slow clock, and leaves a fast one', async (t) => {
  const { client, patient } = scene()
  const state = remoteState(client, 'final')
  await state.read(patient)
  t.equal(state.notBefore(5), 1_800_000_000_000n)
  t.equal(state.notBefore(1_900_000_000_000), 1_900_000_000_000n)
})

t.test('`soon` finds a row that the node gets later', async (t) => {
  const { world, node, client, show } = scene()
  const find = (reader) => reader.get(accounts, world.patient.account)?.kind
  const state = remoteState(client, 'final')
  node.rows.clear()
  t.equal(await state.read(find), undefined)
  show(HEIGHT + 1)
  t.equal(await state.read(find), undefined)
  t.equal(await state.soon(find), 'patient')
})
