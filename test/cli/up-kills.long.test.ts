// Kills the first `stele up` of one folder again and again, each time in a later phase, and then
// lets it finish. STELE_TEST_SEED chooses the point within each phase.
// test/institution/enrolment-cuts.test.ts has every point of one enrolment.
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { INSTITUTIONS } from '../../cli/demo/people.ts'
import { SAMPLE_PEOPLE } from '../../cli/demo/sample-people.ts'
import { getDirectories } from '../../client/actions/staff/get-directories.ts'
import { createClient } from '../../client/create-client.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { plainYaml } from '../../host/yaml-writer.ts'
import { openInstitution } from '../../institution/core/institution.ts'
import { openWallet } from '../../keystore/wallet-store.ts'
import * as portal from '../../main/sdk/portal.ts'
import { poll } from '../../primitives/async/retry.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { identityCalls } from '../../primitives/calls/identity.ts'
import { decode } from '../../primitives/codec.ts'
import { inspectTransaction } from '../../primitives/transaction.ts'
import { chooser } from '../helpers/choose.ts'
import { CommandLine } from '../helpers/command-lines.ts'
import { shortFolder } from '../helpers/custodian-door.ts'
import { eventually } from '../helpers/dev.ts'
import { processesOf, SLOW_HEARTBEAT, startUp } from '../helpers/networks/up.ts'

const SEED = Number(process.env['STELE_TEST_SEED'] ?? 1)
const SLOW = { timeout: 600_000 }
t.setTimeout(1_800_000)
t.comment(`STELE_TEST_SEED=${SEED}`)

const choose = chooser(SEED)
const oneOf = (items) => items[choose(items.length)]
const MEMBERS = INSTITUTIONS.map(({ slug }) => slug)

const folder = shortFolder(t)
const data = join(folder, 'net')
const env = { ...SLOW_HEARTBEAT, STELE_CONTEXTS: join(folder, 'contexts.json') }
const has = (...path) => existsSync(join(data, ...path))
const read = (path) => readFileSync(path, 'utf8').trim()

function start(t) {
  const up = startUp(t, ['--data', data, '--json'], env, { detached: true })
  const { pid } = up.child

  async function until(holds) {
    const isOver = () => up.child.exitCode !== null || up.output.stdout !== ''
    await poll(async () => (await holds()) || isOver(), { until: Boolean, pauseMs: 20 })
    if (isOver()) throw new Error(`the point was not reached: ${JSON.stringify(up.output)}`)
  }

  /**
   * Kills the command's process group. Each service leads a group of its own, and ends when it
   * notices that. `withServices` kills them in the same moment, as a container's end does.
   */
  async function kill({ withServices }) {
    process.kill(pid, 'SIGSTOP')
    const children = read(`/proc/${pid}/task/${pid}/children`).split(' ').filter(Boolean)
    if (withServices) for (const child of children) process.kill(Number(child), 'SIGKILL')
    process.kill(-pid, 'SIGKILL')
    t.match(await up.ended, { code: null, stdout: /^$/ }, 'it was killed before it was ready')
  }
  return { ...up, until, kill }
}

/** Opens a sample person's wallet, if it has been saved. */
async function walletOf(name) {
  const at = (file) => join(data, 'people', name, file)
  if (!existsSync(at('wallet.json'))) return undefined
  return openWallet(at('wallet.json'), read(at('passphrase')))
}

async function killAt(t, path, { withServices, delayMsMax }) {
  const up = start(t)
  await up.until(() => has(path))
  await sleep(choose(delayMsMax))
  await up.kill({ withServices })
}

await t.test('it is killed while it makes the keys', SLOW, (t) =>
  killAt(t, `.making/${oneOf(MEMBERS)}`, { withServices: false, delayMsMax: 20 }),
)

await t.test('it is killed as soon as the network exists', SLOW, (t) =>
  killAt(t, 'genesis.json', { withServices: false, delayMsMax: 1 }),
)

await t.test('it is killed while the nodes create their ledgers', SLOW, (t) =>
  killAt(t, `${oneOf(MEMBERS)}/data/ledger`, { withServices: true, delayMsMax: 300 }),
)

/** It has staff, patients and the sample feed. */
const AWAY = 'city-hospital'

await t.test('it waits for a custodian that is unreachable, and is killed', SLOW, async (t) => {
  const socket = join(data, AWAY, 'custodian/custodian.sock')
  rmSync(socket, { force: true })
  const up = start(t)
  // The command stands still until the custodian's socket is gone, so it never gets a connection.
  await up.until(() => processesOf(join(data, AWAY, 'custodian.yaml')).length > 0)
  up.child.kill('SIGSTOP')
  try {
    await up.until(() => existsSync(socket))
    rmSync(socket)
  } finally {
    up.child.kill('SIGCONT')
  }
  await up.until(() =>
    /still waiting for .*Ana Silva.*CUSTODIAN_UNREACHABLE/.test(up.output.stderr),
  )
  for (const { name } of SAMPLE_PEOPLE.filter(({ members }) => members.includes(2)))
    await up.until(async () => (await walletOf(name))?.relations[0].account !== undefined)
  await up.kill({ withServices: true })
})

// Release 0.6.0 could leave staff with accounts that their custodian had never heard of.
const remembered = join(data, 'lakeside-clinic/custodian/enrolments/files')
for (const name of readdirSync(remembered)) rmSync(join(remembered, name), { recursive: true })

await t.test('it is killed while it imports the records and sends the feed', SLOW, (t) =>
  killAt(t, `${AWAY}/read-back-clients.json`, { withServices: false, delayMsMax: 300 }),
)

await t.test('it is killed while the gateways start', SLOW, (t) =>
  killAt(t, `${oneOf(MEMBERS)}/gateway.log`, { withServices: true, delayMsMax: 300 }),
)

await t.test('no service outlives the command that started it', SLOW, (t) =>
  t.resolves(
    eventually(
      async () => processesOf(data),
      ({ length }) => length === 0,
    ),
  ),
)

/** The accounts that the ledger's transactions have made, and the keys of each. */
async function enrolments(client) {
  const found = new Map()
  for (let { height } = (await client.call('chain_head', {})).final; height > 0; height--) {
    const { transactions } = await client.callSigned('chain_block', { height, bodies: true })
    for (const { id, body } of transactions.map((each) => inspectTransaction(fromHex(each))))
      if (body.call === 'enroll') found.set(toHex(id), decode(identityCalls.enroll, body.args))
  }
  return found
}

await t.test('the next start finishes the setup', SLOW, async (t) => {
  const up = start(t)
  const ready = JSON.parse(await up.printed(/\n/))
  const config = loadCustodianConfig(ready.members[0].custodian)
  const { client, close } = await openInstitution(config, read(config.passphraseFile))
  t.teardown(close)

  await t.test('each sample person has one account at each of their institutions', async (t) => {
    const enrolled = [...(await enrolments(client))]
    for (const { name, members } of SAMPLE_PEOPLE) {
      const wallet = await walletOf(name)
      const { accounts } = ready.people.find((each) => each.name === name)
      const onLedger = members.flatMap((_, relation) => {
        const own = toHex(wallet.keys(relation).sealKeys.publicKey)
        return enrolled.filter(([, { sealKey }]) => toHex(sealKey) === own).map(([id]) => id)
      })
      t.strictSame(
        onLedger,
        members.map((_, relation) => accounts[relation].account),
        name,
      )
    }
    const people = SAMPLE_PEOPLE.flatMap(({ members }) => members)
    t.equal(enrolled.length, people.length + MEMBERS.length, "the others are the gateways' clients")
    const listed = (await getDirectories(client)).flatMap(({ staff }) => staff)
    const staff = SAMPLE_PEOPLE.filter(({ kind }) => kind !== 'patient')
    t.strictSame(
      listed.map(({ name }) => name).sort(),
      [...staff.map(({ fullName }) => fullName), 'Development system'].sort(),
    )
  })

  await t.test("each of Ana's records is stored once", async (t) => {
    const cli = new CommandLine(folder, env)
    t.teardown(() => cli.stop())
    const file = join(data, 'people/ana', `${AWAY}.fhir.json`)
    const list = await cli.run('record', 'list', '--as', AWAY, '--subject', 'ana', '--json')
    t.strictSame(
      JSON.parse(list.stdout).map(({ version }) => version),
      JSON.parse(read(file)).entry.map(() => 1),
    )
  })

  await t.test('the sample feed has arrived once', async (t) => {
    const { chain, transport } = client
    const adler = createClient({ chain, transport, account: (await walletOf('adler')).account(0) })
    const at = { member: 1, portal: ready.portal }
    t.equal((await portal.listHeldMessages(adler, at)).items.length, 1)
    t.equal((await portal.suggestDuplicatePatients(adler, at)).items.length, 1)
  })

  await t.test('each custodian still has its setting for an outage', async (t) => {
    for (const { custodian } of ready.members) t.ok(plainYaml(custodian).outageReads)
  })
})
