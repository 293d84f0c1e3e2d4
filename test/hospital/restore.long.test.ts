// A production hospital is destroyed under its feed, some time after its backup. The steps that
// `stele restore --out` prints bring it back, with no secret of another member. Released scripts run
// these steps, and `stele restore --dir` must be able to take over at any of them.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { cpSync, mkdirSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t from 'tap'
import { LAUNCHER, startChild } from '../../cli/devnet/children.ts'
import { comparePatients } from '../../client/portal/patient-merges.ts'
import { listHeldMessages } from '../../client/portal/feed.ts'
import { toIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { setYamlValue } from '../../host/yaml-writer.ts'
import { enrolUnclaimed } from '../../institution/enrolment/unclaimed.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { chartsCalls } from '../../primitives/calls/charts/charts.ts'
import { decode } from '../../primitives/codec.ts'
import { inspectTransaction } from '../../primitives/transaction.ts'
import { RollbackScene } from '../gateway/faults/rollback-scene.ts'
import { CommandLine } from '../helpers/command-lines.ts'
import { shortFolder } from '../helpers/custodian-door.ts'
import { eventually } from '../helpers/dev.ts'
import { newClerk, pid, resultOf } from '../helpers/clients/feed.ts'
import { signInSystem } from '../helpers/clients/fhir-clients.ts'
import { ROLES, startProduction } from '../helpers/networks/production.ts'
import { bySize } from '../helpers/runner/size.ts'
import { untilAllHold } from '../outages/checks.ts'
import { compare } from './compare.ts'
import { Connection } from './engine.ts'
import { review, sendAll } from './feed.ts'
import { simulate } from './model/hospital.ts'
import { newRun } from './run.ts'

const SEED = Number(process.env['STELE_TEST_SEED'] ?? 1)
const SLOW = { timeout: 3_000_000, bail: true }
const WAIT_MS = 240_000
t.setTimeout(0)
delete process.env['NODE_OPTIONS']

const directory = shortFolder(t)
/** This client is approved at the start, but makes its first request only after the restore. */
const LATE = { id: 'late', name: 'Archive', keys: 'feed.jwks.json', scopes: 'system/*.cruds' }
const configure = (net) =>
  setYamlValue(net.configOf(1, 'gateway'), ['clients', 1], {
    ...LATE,
    role: 'nurse',
    readBack: true,
  })
const isHere = (member) => member !== 1
const net = await startProduction(t, directory, { serving: [1, 2], configure, isHere })
const scene = new RollbackScene(net, 'scene')
const { folder, ports, children, portal } = net.site(1)
const hospital = net.institution(1)
const clerk = await newClerk(hospital)
net.person = async () => ({ client: clerk })
/** The usual plots depend on what the hospital knows of identities. rules.medium.test.ts plays the others. */
const SIZE = bySize({
  usual: { messages: 90, plots: /merge|number change|wrong patient|doubt/ },
  full: { messages: 3_000, plots: /./ },
})
const isPlayed = ({ events: [plot] }) => SIZE.plots.test(plot)
const run = newRun(net, simulate(SEED, SIZE.messages).filter(isPlayed))
/** The messages of many connections share blocks. */
const allLines = Array.from({ length: 12 }, () => new Connection(net, ports.mllp))
t.teardown(() => allLines.forEach((line) => line.close()))
/** These are in use when the hospital is destroyed. */
const lines = allLines.slice(0, 4)

const safe = join(directory, 'safe')
const secret = join(safe, 'passphrase')
mkdirSync(safe)
for (const name of ['passphrase', 'status-token', 'tls'])
  cpSync(join(folder, name), join(safe, name), { recursive: true })

/** Runs a line in a shell, with no certificate or token in its environment. */
function shell(line, cwd = directory) {
  const PATH = [LAUNCHER, process.execPath].map((path) => dirname(path)).join(':')
  const env = { ...process.env, PATH: `${PATH}:${process.env['PATH']}` }
  return new Promise((resolve) =>
    execFile('sh', ['-c', line], { cwd, env }, (error, stdout, stderr) =>
      resolve({ code: error === null ? 0 : error.code, stdout, stderr }),
    ),
  )
}

async function must(running, expected = 0) {
  const { code, stdout, stderr } = await running
  assert.equal(code, expected, stdout + stderr)
  return stdout
}

/** Sends this part of every story. Half of them begin only after the backup. */
function send(part, connections) {
  const stories = run.stories.map(({ number, messages }) => {
    const doubtful = messages.findIndex(({ decision }) => decision !== undefined)
    const third = Math.floor(messages.length / 3)
    const cuts = [0, number % 2 && doubtful < 0 ? third : 0, Math.max(2 * third, doubtful + 1)]
    return { number, messages: messages.slice(cuts[part], cuts[part + 1]) }
  })
  return sendAll({ ...run, stories, patienceMs: SLOW.timeout }, connections)
}

async function patientsEnrolled() {
  const { client } = hospital
  const enrolled = new Set()
  for (let { height } = (await client.call('chain_head', {})).final; height > 0; height--) {
    const { transactions } = await client.callSigned('chain_block', { height, bodies: true })
    for (const { key, body } of transactions.map((each) => inspectTransaction(fromHex(each)))) {
      if (body.call === 'enrollUnclaimed') enrolled.add(key)
      if (body.call !== 'registerRound') continue
      const { subject, newcomer } = decode(chartsCalls.registerRound, body.args).items
      for (const id of subject.filter((_, at) => newcomer[at])) enrolled.add(toHex(id))
    }
  }
  return enrolled.size
}

let printed
/** The same restore as one command. */
let takeOver
let sending
let held
/** The next printed command, which must be this one. */
function next(start) {
  assert.ok(printed[0].startsWith(`stele ${start} `), printed[0])
  return printed.shift()
}

t.test('the hospital is backed up, works on, and is destroyed', SLOW, async (t) => {
  await Promise.all([send(0, allLines), scene.before()])
  const backup = `stele backup --config ${folder}/config.yaml --to backups --passphrase-file ${secret} --json`
  const { location } = JSON.parse(await must(shell(backup)))
  await send(1, allLines)
  await scene.since()
  held = (await listHeldMessages(clerk, net.gateway(1))).items.map(({ id }) => id)
  t.ok(held.length > 0, 'messages were held since the backup')
  const { sent } = run.counts
  sending = send(2, lines)
  while (run.counts.sent === sent) await new Promise((resolve) => setTimeout(resolve, 5))
  await Promise.all(ROLES.map((role) => net.kill(1, role)))
  rmSync(folder, { recursive: true })
  t.ok(run.counts.sent < run.counts.messages, 'the feed is still sending')

  const secrets = ['', 'operator-', 'node-'].map((key) => `--${key}passphrase-file ${secret}`)
  const other = `--rpc ${net.site(2).rpc} --rpc-ca ${net.ca}`
  const text = await must(
    shell(`stele restore ${location} --out ${folder} ${other} ${secrets.join(' ')}`),
  )
  t.comment(text)
  takeOver = () => shell(`stele restore --dir ${folder} ${other} ${secrets.join(' ')} --json`)
  printed = text.match(/(?<=^ {6})stele .*/gm)
  for (const path of /Provide: (.*)/.exec(text)[1].split(', '))
    cpSync(path.replace(folder, safe), path)
})

t.test('the members vote for the node, and knowingly end the delay', SLOW, async (t) => {
  await must(shell(next('custody recover')), 3)
  const id = (await must(shell(next('member propose')))).trim()
  const vote = next('member vote').replace('ID', id)
  const unaware = await shell(vote.replace(' --end-delay', ''), net.folderOf(2))
  t.match(unaware, { code: 2, stderr: /releases the keys of all its charts/ })
  for (const member of [2, 3])
    t.match(await shell(vote, net.folderOf(member)), { code: 0, stderr: /also lets member 1 end/ })
  await must(shell(next('member peers')))
})

t.test('services that start before the recovery call no patient unknown', SLOW, async (t) => {
  for (const role of ROLES) await net.start(1, role)
  for (const role of ['custodian', 'gateway']) {
    const isTold = ({ text }) => /CUSTODIAN_KEYS_MISSING|lacks patients/.test(text)
    t.equal((await eventually(() => net.probe(1, role), isTold, WAIT_MS)).status, 503)
  }
  await net.ready(1, 'node')
  const [number] = run.stories[0].charts()[0].numbers
  const search = () => net.fhir(1, 'GET', `Patient?identifier=${number}`)
  const isFinal = ({ status, text }) => status !== 503 || /being restored/.test(text)
  t.equal((await eventually(search, isFinal, WAIT_MS)).status, 503)
  t.equal((await net.fhir(1, 'GET', 'Observation?patient=scene')).status, 503)
  const patient = { resourceType: 'Patient', identifier: [{ system: 'urn:mrn', value: 'new' }] }
  t.equal((await net.fhir(1, 'POST', 'Patient', patient)).status, 503)
  t.match(await net.mllp(1, resultOf(pid('7^^^North^MR', 'Roe^Ida', '19800102'), 1)), [/^AR/])
  const pair = { from: number, into: 'other' }
  await t.rejects(comparePatients(clerk, net.gateway(1), pair), { retryable: true })
  t.match(JSON.parse(await must(takeOver(), 3)), { state: 'custodian-running', newNode: 5 })
  await Promise.all(ROLES.map((role) => net.kill(1, role)))
})

t.test('the remaining steps bring back every patient and message, once', SLOW, async (t) => {
  const start = async (role, command = role) => {
    const args = [...next(command).split(' ').slice(1), '--json']
    children[role] = await startChild(role, args, folder, { tied: true })
  }
  t.match(await must(shell(next('custody recover'))), /the recovery has ended/)
  await start('node', 'start')
  t.match(await must(shell(next('member wait'))), 'voters 2, 3, 4, 5')
  await start('custodian')
  await start('gateway')
  const shares = next('custody status')
  t.same(printed, [])
  for (const role of ROLES) await net.ready(1, role)
  t.match(JSON.parse(await must(takeOver())), {
    state: /^complete$/,
    newNode: 5,
    report: undefined,
  })
  const queue = (await listHeldMessages(clerk, net.gateway(1))).items.map(({ id }) => id)
  t.same(
    queue.filter((id) => held.includes(id)),
    held,
  )
  await Promise.all([sending, review(run)])
  // Each try of the command starts a process, so a cheaper question waits first.
  await untilAllHold(net)
  await eventually(
    () => shell(shares),
    ({ code }) => code === 0,
    WAIT_MS,
  )
  await compare(run)
  t.strictSame(run.faults, {}, 'every chart equals the truth')
  const accounts = run.stories
    .flatMap((story) => story.charts())
    .reduce((sum, each) => sum + each.accounts, scene.patients)
  const { items } = await hospital.client.callSigned('custody_subjects', {})
  t.equal(items.filter((id) => id !== toHex(hospital.client.signer().id)).length, accounts)
  // An enrolment that the destruction cut short leaves an account with no details and no chart.
  const unused = (await patientsEnrolled()) - accounts
  t.ok(unused >= 0 && unused <= lines.length, `${unused} unused accounts beside ${accounts}`)
  t.same(await hospital.door.duplicates(), [])
})

t.test('the gateway has caught up with what happened since the backup', SLOW, async (t) => {
  await scene.check(t)
  const late = await signInSystem(net.site(1), LATE.id, net.site(1).clientKeys)
  const found = await net.fhir(1, 'GET', 'Patient?identifier=scene', undefined, late)
  t.equal(found.json.entry.length, 1, 'an approved client reads back with no new approval')
})

t.test('a clerk lists and merges the duplicates of an earlier restore', SLOW, async (t) => {
  const cli = new CommandLine(directory, { ...net.env, NODE_EXTRA_CA_CERTS: net.ca })
  t.teardown(() => cli.stop())
  const stele = (line) => must(cli.run(...line.split(' ')))
  const wallet = `--wallet clerk.json --passphrase-file ${secret}`
  const person = `${wallet} --genesis ${folder}/genesis.json --rpc ${net.site(1).rpc}`
  const office = `--config ${folder}/custodian.yaml --json`
  await stele(`wallet new ${person} --member 1 --card card`)
  const { account } = JSON.parse(
    await stele(`identity enrol ${office} --kind clinician --card card`),
  )
  await stele(`wallet enrolled ${wallet} --account ${account}`)
  await stele(`identity certify ${office} --account ${account} --attribute role --value clerk`)
  const duplicates = async (flags = '') =>
    JSON.parse(await stele(`patient duplicates ${person} --portal ${portal} --json${flags}`))
      .duplicates

  const system = 'urn:stele:hl7v2:authority:North'
  const enrol = async (value, name) => {
    const known = { identifiers: [{ system, value }], names: [name], birthDates: ['1980-01-02'] }
    return { account: toHex(await enrolUnclaimed(hospital, toIdentity(known), true)) }
  }
  const into = await enrol('d1', 'Ida Roe')
  const from = await enrol('d1', 'IDA ROE')
  const strangers = { into: await enrol('d2', 'Tom Hartog'), from: await enrol('d2', 'Eve Marlow') }
  const patient = { resourceType: 'Patient', identifier: [{ system, value: 'd1' }] }
  const write = () => net.fhir(1, 'POST', 'Patient', patient)
  t.equal((await write()).status, 409)
  const clear = async (flags) => (await duplicates(flags)).filter(({ isClear }) => isClear)
  t.match(await clear(), [{ from, into, state: 'separate' }])
  t.match(await clear(' --merge'), [{ from, into, state: /^merged$/ }])
  t.match(await duplicates(), { length: 1, 0: { ...strangers, isClear: false } })
  t.match(await write(), { json: { id: into.account } }, 'the number leads to one patient again')
  t.same(await net.mllp(1, resultOf(pid('d1^^^North^MR', 'Roe^Ida', '19800102'), 1)), ['AA'])
  await stele(`patient unmerge ${from.account} ${into.account} ${person} --portal ${portal} --yes`)
  t.same(await clear(' --merge'), [], 'an unmerge stands')
})
