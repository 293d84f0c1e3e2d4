// `stele policy` on four nodes, which must agree on decisions under many matching rules. The last
// has its own process, and so its own instance of the engine.
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t from 'tap'
import { checkPolicy } from '../../cedar/check.ts'
import {
  getDeclaredAttributes,
  getPolicy,
  proposePolicy,
  requestChart,
} from '../../client/actions/index.ts'
import { toHex } from '../../primitives/bytes.ts'
import { DETAILS, startChartNetwork } from '../helpers/networks/chart-network.ts'
import { observation, storeResources } from '../helpers/inputs/chart-resources.ts'
import { CommandLine } from '../helpers/command-lines.ts'
import { callRpc, eventually } from '../helpers/dev.ts'
import { servingNodes } from '../helpers/networks/serving-nodes.ts'

t.setTimeout(290_000)

const example = readFileSync(
  new URL('../../examples/policy/psychiatry.cedar', import.meta.url),
  'utf8',
)

const startWithExample = servingNodes({
  names: ['clinic-1', 'clinic-2', 'clinic-3', 'clinic-4'],
  apart: [3],
  policy: checkPolicy(example).policy,
})
const { cluster, institutions, enrol, grant } = await startChartNetwork(t, 4, startWithExample)
const directory = dirname(cluster.genesis)
const cli = new CommandLine(directory)
t.teardown(() => cli.stop())

const inFolder = (member, name) => join(cluster.nodes[member - 1].folder, name)
const as = (member) => ['--config', inFolder(member, 'custodian.yaml')]
const key = (member) => [
  '--governance',
  inFolder(member, 'governance.json'),
  '--governance-passphrase-file',
  inFolder(member, 'passphrase'),
]
const file = (name, text) => (writeFileSync(join(directory, name), text), name)
async function json(...args) {
  const { code, stdout, stderr } = await cli.run(...args, '--json')
  if (code !== 0) throw new Error(`${args.join(' ')}: ${stdout}${stderr}`)
  return JSON.parse(stdout)
}

const beforeFirstBlock = await getPolicy(institutions[0])
const patient = await enrol(1, 'patient')
const doctor = await enrol(2, 'clinician')
await storeResources(institutions[0], 1, patient, [
  observation('718-7', '2024-01-01'),
  observation('44261-6', '2024-02-01', { confidentiality: 'R' }),
])
await grant(patient, doctor, { confidentialityMax: 'R' })
const about = (attribute) => [...as(2), '--account', toHex(doctor.id), '--attribute', attribute]
const certify = (attribute, value) =>
  json('identity', 'certify', ...about(attribute), '--value', value)

/** The number of records that the doctor is allowed to open. */
async function readable() {
  const input = { subject: patient.id, purpose: 'TREAT', details: DETAILS }
  const { opened } = await requestChart(doctor.client, input)
  return opened.packs.flatMap(({ slots }) => slots).length
}

t.test('the policy of the genesis decides, by built-in and declared attributes', async (t) => {
  t.match(await getPolicy(patient.client), { version: 1, height: 0, inForce: true })
  t.strictSame(beforeFirstBlock, await getPolicy(patient.client))
  t.equal(await readable(), 0, 'no licence')
  await certify('licence', 'active')
  t.equal(await readable(), 1)
  await certify('specialty', 'psychiatry')
  t.equal(await readable(), 2)
  await certify('employment', 'student')
  t.match(await getDeclaredAttributes(patient.client, doctor.id), [
    { name: 'employment', value: 'student' },
  ])
  t.equal(await readable(), 0)
  await json('identity', 'decertify', ...about('employment'))
  await json('identity', 'decertify', ...about('specialty'))
  t.equal(await readable(), 1)
  t.match(await cli.run('identity', 'decertify', ...about('ward')), {
    code: 2,
    stderr: /licence, employment/,
  })
  t.match(await cli.run('identity', 'certify', ...about('employment'), '--value', 'x'), {
    code: 1,
    stderr: /staff, locum/,
  })
  const history = await json('identity', 'history', ...as(2), '--since', '1')
  t.strictSame(
    history.filter(({ what }) => what === 'declared attribute').map(({ call }) => call),
    ['certify', 'decertify'],
  )
})

t.test('a policy that does not fit the schema gets no proposal and no yes vote', async (t) => {
  const source = example.replace('"psychiatry"', '"psychiatri"')
  const refused = {
    code: 1,
    stderr: /line \d+, rule restricted-only-for-psychiatrists: .*"psychiatry"/,
  }
  t.match(
    await cli.run('policy', 'propose', file('bad.cedar', source), ...as(1), ...key(1)),
    refused,
  )
  t.strictSame((await json('policy', 'list', ...as(1))).proposals, [])
  t.match(
    await cli.run('init', '--members', '1', '--policy', 'bad.cedar', '--out', 'never'),
    refused,
  )

  const id = toHex(
    (await proposePolicy(institutions[3], { source, untilMs: Date.now() + 600_000 })).id,
  )
  t.match(await cli.run('policy', 'vote', id, ...as(1), ...key(1)), refused)
  t.match(await json('policy', 'vote', id, '--against', ...as(1), ...key(1)), { state: 'open' })
  t.match(await cli.run('policy', 'withdraw', id, ...as(1)), {
    code: 1,
    stderr: /only its proposer/,
  })
  await json('policy', 'withdraw', id.slice(0, 6), ...as(4))
  t.match(
    (await cli.run('policy', 'list', ...as(3))).stdout,
    /clinic-4 +withdrawn +1 +- +- +clinic-1/,
  )
})

t.test(
  'members vote a policy with many matching rules, and all nodes reach one state root',
  async (t) => {
    const rule = (effect, i, level) =>
      `@id("${effect}-${i}") ${effect} (principal, action, resource) when { resource.level == Level::"${level}" };`
    const rules = Array.from(
      { length: 60 },
      (_, i) => `${rule('permit', i, 'R')}\n${rule('forbid', i, 'N')}\n`,
    )
    const propose = [
      'policy',
      'propose',
      file('many.cedar', `// Ask Ana Lima\n${rules.join('')}`),
      ...as(1),
      ...key(1),
    ]
    const { proposal } = await json(...propose)
    t.match(await json(...propose), { proposal, state: 'open' }, 'a retry proposes nothing new')
    const { stdout } = await cli.run('policy', 'show', '--proposal', proposal.slice(0, 4), ...as(2))
    t.equal(stdout, `// stele:implicit deny\n\n${rules.join('')}`)
    t.match(await cli.run('policy', 'vote', proposal, ...as(1), ...key(1)), {
      code: 1,
      stderr: /already voted/,
    })
    t.match(await cli.run('policy', 'vote', proposal, ...as(2), ...key(3)), {
      code: 2,
      stderr: /governance key/,
    })
    t.match(await json('policy', 'vote', proposal, ...as(2), ...key(2)), {
      state: 'open',
      version: 1,
    })
    t.match(await json('policy', 'vote', proposal, ...as(3), ...key(3)), {
      state: 'passed',
      version: 2,
    })
    t.match(await json(...propose), { proposal: null, version: 2 })

    // A restarted node has an empty cache and another engine instance.
    await cluster.kill(3)
    await cluster.restart(3)
    t.strictSame(await Promise.all(Array.from({ length: 8 }, readable)), Array(8).fill(1))
    const { committed } = await callRpc(cluster.nodes[1].rpc, 'chain_head')
    for (const { rpc } of cluster.nodes) {
      await eventually(
        () => callRpc(rpc, 'chain_head'),
        ({ final }) => final.height >= committed.height,
      )
      const { summary } = await callRpc(rpc, 'chain_block', { height: committed.height })
      t.equal(summary.stateRoot, committed.stateRoot)
    }
  },
)

t.test(
  'earlier versions stay readable, and the purpose table is said to have no effect',
  async (t) => {
    const first = await json('policy', 'show', '--version', '1', ...as(4))
    t.match(first, { inForce: false, text: /restricted-only-for-psychiatrists/ })
    t.match(await getPolicy(doctor.client, { version: 0 }), {
      inForce: false,
      text: /purpose-TREAT/,
    })
    await t.rejects(getPolicy(doctor.client, { version: 3 }), { code: 'CLIENT_POLICY_UNKNOWN' })
    const { parameters } = await callRpc(cluster.nodes[0].rpc, 'cluster_membership')
    const changed = file('parameters.json', JSON.stringify({ ...parameters, policy: [] }))
    const { stderr } = await cli.run(
      'member',
      'propose',
      'parameters',
      '--parameters',
      changed,
      ...as(1),
    )
    t.match(stderr, /has no effect, because Cedar policy version 2/)
  },
)

t.test('members add the treating roles to their own policy', async (t) => {
  const { proposal } = await json(
    'policy',
    'propose',
    file('own.cedar', example),
    ...as(1),
    ...key(1),
  )
  for (const member of [2, 3]) await json('policy', 'vote', proposal, ...as(member), ...key(member))
  await certify('role', 'midwife')
  t.equal(await readable(), 0)
  t.match((await cli.run('policy', 'list', ...as(1))).stderr, /midwife[^]*stele policy upgrade/)
  t.match(await json('policy', 'upgrade', ...as(1)), { state: 'draft', proposal: null })
  const states = []
  for (const member of [1, 1, 2, 3, 4])
    states.push((await json('policy', 'upgrade', ...as(member), ...key(member))).state)
  t.strictSame(states, ['open', 'open', 'open', 'passed', 'passed'])
  t.equal(await readable(), 1, 'the rule about restricted records still holds')
  t.notMatch((await cli.run('policy', 'list', ...as(1))).stderr, /upgrade/)
})
