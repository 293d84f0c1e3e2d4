// A read-back client that makes no request stays certified, but only where outages are read in.
import t from 'tap'
import { CallerAccounts } from '../../../gateway/auth/accounts.ts'
import { idleReadersTask } from '../../../gateway/auth/idle-readers.ts'
import { Clients } from '../../../gateway/clients/clients.ts'
import { forbidden } from '../../../gateway/core/refusal.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { ConsentWorld } from '../../helpers/worlds/consent-world.ts'
import { switchOutageReads } from '../../helpers/worlds/outage-world.ts'
import { provingNode } from '../../helpers/worlds/proving-node.ts'

const CLIENTS = [
  { id: 'suspended', name: 'suspended', readBack: true },
  { id: 'partner', name: 'partner', readBack: false },
  { id: 'viewer', name: 'viewer', readBack: true },
]

t.test('each read-back client is admitted while the switch is on', async (t) => {
  const world = new ConsentWorld()
  const { client, show } = provingNode(world)
  const admitted = []
  async function admit({ name }) {
    if (name === 'suspended') throw forbidden('suspended')
    admitted.push(name)
  }
  const services = new Map([
    [Clients, { all: () => CLIENTS }],
    [CallerAccounts, { admit }],
  ])
  const { pass } = idleReadersTask({
    institution: { client, member: 1 },
    logger: silentLogger,
    signal: new AbortController().signal,
    service: (kind) => services.get(kind),
  })
  show(5)
  await pass()
  t.strictSame(admitted, [])
  switchOutageReads(world)
  show(6)
  await pass()
  t.strictSame(admitted, ['viewer'])
})
