// What `stele restore` tells an operator before the steps that could lose or expose keys.
import t from 'tap'
import { remainingSteps } from '../../cli/commands/backup/steps.ts'

function stepsFor({
  waiting,
  connected = false,
  voters = [1, 2, 3, 4],
  custodian = {},
  isDevelopment = false,
  protocol = 3,
  isSite = false,
  gateway,
  departed = [],
}) {
  const manifest = { member: 1, formatOne: 0, configs: { node: {}, custodian, gateway } }
  const membership = {
    ...waiting,
    needed: voters.length - 1,
    voters,
    asOf: { height: 9 },
    activations: [{ contract: 'membership', version: protocol, height: 1 }],
    members: [
      ...voters.map((member) => ({ member, name: `member-${member}`, active: true })),
      ...departed,
    ],
    nodes: voters.map((node) => ({ node, member: node, connected })),
  }
  const replacement = {
    node: 5,
    rpc: 'http://127.0.0.1',
    governance: [],
    config: 'custodian.yaml',
    isSite,
    membership,
    isDevelopment,
  }
  return remainingSteps('/srv', manifest, replacement, [])
}

const stepIds = (given) => stepsFor(given).map(({ id }) => id)

t.test('three nodes cannot recover the keys, and the first step says so', async (t) => {
  t.equal(stepIds({ voters: [1, 2, 3] })[0], 'no-spare')
  t.equal(stepIds({}).includes('no-spare'), false)
})

t.test('the master passphrase comes before the recovery, unless it is configured', async (t) => {
  t.same(stepIds({}).slice(0, 2), ['master', 'recover'])
  t.equal(stepIds({ custodian: { masterPassphraseFile: 'master.pass' } })[0], 'recover')
  t.equal(stepIds({ custodian: { masterPassphraseCommand: ['get'] } })[0], 'recover')
  t.equal(stepIds({ isDevelopment: true })[0], 'recover')
})

t.test('the keys come back before the start, unless the protocol keeps the delay', async (t) => {
  t.same(stepIds({ isSite: true }).slice(-4), ['vote', 'peers', 'finish', 'run'])
  t.same(stepIds({ protocol: 2 }).slice(-2), ['finish', 'shares'])
})

t.test('a lost node is replaced at once, and a running one after the dealing', async (t) => {
  for (const connected of [false, true]) {
    const steps = stepsFor({ protocol: 5, connected })
    t.equal(steps.find(({ id }) => id === 'propose').command.includes('--now'), !connected)
    t.equal(
      steps.some(({ id }) => id === 'dealt'),
      connected,
    )
  }
})

t.test('no step waits for another change of members', async (t) => {
  const waits = (waiting) => stepIds({ protocol: 5, waiting }).includes('wait')
  t.same([{ underWay: null }, { underWay: {} }, { plan: {} }].map(waits), [true, false, false])
})

t.test('a hospital that queues messages checks its queue once the gateway runs', async (t) => {
  const site = { isSite: true, gateway: {} }
  const custodian = { senders: [{ client: 'lab' }, { acknowledge: 'queued' }] }
  t.same(stepIds({ ...site, custodian }).slice(-2), ['run', 'queue'])
  t.equal(stepIds(site).at(-1), 'run')
})

t.test('officers are told that their restrictions are as old as the backup', async (t) => {
  t.same(stepIds({ isSite: true, protocol: 6 }).slice(-2), ['run', 'restrictions'])
})

t.test('a successor is told what an older backup lacks', async (t) => {
  const lastStep = (successor) =>
    stepsFor({ isSite: true, departed: [{ member: 5, name: 'park', successor }] }).at(-1)
  t.match(lastStep(1), { id: 'predecessors', text: /charts of park/ })
  t.equal(lastStep(2).id, 'run')
})

t.test('a gateway that is in no backup must start afresh', async (t) => {
  t.ok(stepIds({}).includes('other-gateway'))
  t.notOk(stepIds({ gateway: {} }).includes('other-gateway'))
})
