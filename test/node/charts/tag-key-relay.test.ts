// A request for a tag key is in no block, so the relay itself must wake the custodian.
import t from 'tap'
import { readAccount } from '../../../contracts/index.ts'
import { Changes } from '../../../host/changes.ts'
import { TagKeyRelay } from '../../../node/charts/tag-key-relay.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { ChartWorld } from '../../helpers/worlds/chart-world.ts'
import { bytes32 } from '../../helpers/contract-world.ts'

t.test('only a new request that is allowed counts as a change', async (t) => {
  const world = new ChartWorld()
  const subject = world.patient.account
  const { member, sealKeys } = readAccount(world.reader, subject)
  const parts = {
    clock: { nowMs: () => Number(world.timeMs) },
    config: { node: 1 },
    rules: { members: { voters: [{ node: 1, member }] } },
    world: { view: () => world.state },
  }
  const changes = new Changes()
  const relay = new TagKeyRelay(parts, changes, silentLogger)
  const request = { subject, recipient: subject, sealKey: sealKeys[0].key }
  await relay.ask({ ...request, sealKey: bytes32('another key') }, member)
  t.equal(changes.count, 0)
  await relay.ask(request, member)
  await relay.ask(request, member)
  t.equal(changes.count, 1)
  t.strictSame(relay.unanswered(), [request])
})
