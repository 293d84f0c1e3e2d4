// Founding and inviting with real commands, mistakes and interruptions.
import assert from 'node:assert'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import t from 'tap'
import { formatCode, parseCode } from '../../../cli/commands/network/code.ts'
import { INSTITUTIONS } from '../../../cli/demo/people.ts'
import { freePorts } from '../../../cli/devnet/free-ports.ts'
import { portsOf } from '../../../cli/setup/site.ts'
import { poll, retry, sleep } from '../../../primitives/async/retry.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { ServiceHosts } from '../../helpers/networks/service-hosts.ts'
import { preload } from '../../helpers/preloads/preload.ts'
import { useSlowHeartbeat } from '../../helpers/networks/up.ts'

t.setTimeout(600_000)
useSlowHeartbeat(t)
preload(import.meta.resolve('./prompt-calls.js'))
const STELE = resolve(import.meta.dirname, '../../../node/stele')
const root = mkdtempSync(join(tmpdir(), 'join-'))
const stops: (() => Promise<unknown>)[] = []
t.teardown(async () => {
  // The nodes stop last, so that no service waits for them.
  for (const stop of stops.toReversed()) await stop()
  rmSync(root, { recursive: true })
})

/** Each command runs in an institution's folder, with only that institution's passphrase. */
const passphraseOf = (name: string) => ({ STELE_PASSPHRASE: `the passphrase of ${name}` })
/** A command line inherits the terminal of a developer who runs this file, and would ask there. */
const NO_TERMINAL = { NODE_OPTIONS: '--import=data:text/javascript,process.stderr.isTTY=false' }
const commandLines = new Map<string, CommandLine>()

/** For a command that reads no answer, gets no signal and resumes nothing after a crash. */
async function runs(name: string, line: string) {
  const { code, stdout, stderr } = await commandLines.get(name)!.run(...line.split(' '))
  return { code, output: stdout + stderr }
}

async function succeeds(name: string, line: string): Promise<string> {
  const { code, output } = await runs(name, line)
  if (code !== 0) throw new Error(`${name}: ${line}\n${output}`)
  return output
}

/** Starts a command in a process of its own. */
function stele(name: string, line: string) {
  const env = { ...process.env, ...passphraseOf(name), NODE_OPTIONS: '' }
  const child = spawn(STELE, line.split(' '), { cwd: join(root, name), env })
  let output = ''
  let isClosed = false
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (part) => (output += part))
  const ended = once(child, 'close').then(([code]) => {
    isClosed = true
    return { code, output }
  })
  const stop = (signal: NodeJS.Signals = 'SIGTERM') => {
    child.kill(signal)
    return ended
  }
  stops.push(stop)
  return {
    ended,
    stop,
    type: (answer: string) => child.stdin.write(`${answer}\n`),
    async says(pattern: RegExp): Promise<string> {
      for (const deadline = Date.now() + 120_000; !pattern.test(output); await sleep(50))
        if (isClosed || Date.now() > deadline)
          throw new Error(`${name} did not say ${pattern}:\n${output}`)
      return pattern.exec(output)!.at(-1)!
    },
  }
}

const CODE = /^code +(\S+)\n/m
const FINGERPRINT = /^fingerprint +(\S+)\n/m
const SUCCESS = { code: 0, output: String }
const FOUNDERS = ['city', 'lake', 'north', 'west']
const bases = new Map<string, number>()
const FOUND = 'network found --dir . --network region'
const JOIN = 'network join --dir .'
const joins = (name: string, rest: string) => stele(name, `${JOIN} ${rest}`)
const genesisOf = (name: string): string => join(root, name, 'genesis.json')

/** Starts their nodes, which share a process, and the first one's custodian. */
async function startFounders(): Promise<void> {
  const hosts = new ServiceHosts()
  stops.push(() => hosts.end())
  // The hosts keep their logs in a folder of this name.
  const logs = join(root, INSTITUTIONS[0].slug)
  mkdirSync(logs)
  const start = (kind: string, command: string, config: string) =>
    hosts.start(kind, [command, '--config', join(root, config), '--json'], logs)
  await Promise.all(FOUNDERS.map((name) => start('node', 'start', `${name}/config.yaml`)))
  await start('custodian', 'custodian', 'city/custodian.yaml')
}

t.before(async () => {
  for (const name of [...FOUNDERS, 'east']) {
    const ports = await poll(() => freePorts(10), { until: (all) => all[9] === all[0]! + 9 })
    bases.set(name, ports[0]!)
    mkdirSync(join(root, name), { mode: 0o700 })
    const commandLine = new CommandLine(join(root, name), { ...NO_TERMINAL, ...passphraseOf(name) })
    commandLines.set(name, commandLine)
    stops.push(() => commandLine.stop())
  }
  await Promise.all(
    [...bases].map(async ([name, base]) => {
      const flags = `--host localhost --administrator Ada --private-authority --port-base ${base}`
      assert.match(await succeeds(name, `setup --dir . --name ${name} ${flags}`), /is set up/)
    }),
  )
})

await t.test('four institutions end with one genesis file', async (t) => {
  const found = (rest = '') => stele('city', `${FOUND}${rest}`)
  let city = found(' --members 2')
  const abandoned = await city.says(CODE)
  let lake = joins('lake', `${abandoned} --yes`)
  await lake.says(/waiting for the inviter to confirm/)
  city.type('no')
  t.match(await city.ended, { code: 2, output: /USAGE_NOT_CONFIRMED/ })
  t.match(await runs('city', FOUND), { code: 1, output: /another attempt was begun/ })

  city = found(' --start-over')
  const code = await city.says(CODE)
  t.match(await lake.ended, { code: 1, output: /has replaced this code/ })
  t.match(await runs('lake', `${JOIN} ${code}`), {
    code: 1,
    output: /confirmed a network under another/,
  })
  const expired = formatCode({ ...parseCode(code), expires: 1 })
  t.match(await runs('west', `${JOIN} ${expired}`), { code: 1, output: /JOIN_CODE_EXPIRED/ })

  writeFileSync(join(root, 'mail.txt'), code.replaceAll(/.{40}/g, '> $&\r\n'))
  lake = joins('lake', '@../mail.txt --start-over')
  const north = joins('north', code)
  t.match(await runs('west', `${JOIN} ${code} --fingerprint ${'0'.repeat(24)}`), {
    code: 1,
    output: /the fingerprints differ/,
  })
  t.match(await runs('east', `${JOIN} ${code}`), { code: 1, output: /all places are taken/ })
  const fingerprint = await city.says(FINGERPRINT)
  for (const party of [city, lake, north]) {
    t.equal(await party.says(FINGERPRINT), fingerprint)
    party.type('yes')
  }
  await city.says(/waiting for west to confirm/)
  await Promise.all([city.stop('SIGKILL'), lake.stop('SIGKILL')])
  t.same(FOUNDERS.map(genesisOf).filter(existsSync), [], 'nothing is written before all confirm')

  city = found()
  t.equal(await city.says(CODE), code)
  lake = joins('lake', `${code} --fingerprint ${fingerprint}`)
  const west = runs('west', `${JOIN} ${code} --fingerprint ${fingerprint}`)
  for (const ended of [city.ended, north.ended, lake.ended, west]) t.match(await ended, SUCCESS)
  t.equal(new Set(FOUNDERS.map((name) => readFileSync(genesisOf(name), 'utf8'))).size, 1)

  t.match(await runs('city', FOUND), SUCCESS)
  t.match(await runs('lake', `${JOIN} ${code}`), SUCCESS)
  const belongs = { code: 1, output: /already belongs to a network/ }
  t.match(await runs('city', `${FOUND} --start-over`), belongs)
  t.match(await runs('lake', `${JOIN} ${abandoned} --start-over`), belongs)
})

await t.test('a fifth is invited, becomes a voter, and gets key shares', async (t) => {
  for (const name of FOUNDERS) renameSync(join(root, name, 'offline'), join(root, `${name}-safe`))
  await startFounders()
  const health = `http://127.0.0.1:${portsOf({ portBase: bases.get('city')! }).custodianHealth}/readyz`
  await retry(async () => assert((await fetch(health)).ok), {
    attempts: 240,
    pauseMs: 500,
    when: () => true,
  })
  copyFileSync(resolve(STELE, '../../examples/patient.json'), join(root, 'patient.json'))
  await succeeds('city', 'wallet new --wallet ana --member 1 --genesis genesis.json --card card')
  const enrolled = await succeeds('city', 'identity enrol --dir . --kind patient --card card')
  const [ana] = /^[0-9a-f]{64}$/m.exec(enrolled)!
  await succeeds('city', `record put --dir . --subject ${ana} --fhir ../patient.json`)

  const { peers } = portsOf({ portBase: bases.get('east')! })
  const invite = () => stele('lake', `network invite localhost:${peers} --dir .`)
  let lake = invite()
  const code = await lake.says(CODE)
  const east = joins('east', `${code} --yes`)
  const fingerprint = await east.says(FINGERPRINT)
  t.equal(await lake.says(FINGERPRINT), fingerprint)
  await east.says(/waiting for the inviter to confirm/)
  await east.stop('SIGKILL')
  lake.type('yes')
  const VOTE = /^vote +stele (.+)\n/m
  const first = await lake.says(VOTE)
  await lake.stop('SIGKILL')
  lake = invite()
  for (const party of [joins('east', `${code} --fingerprint ${fingerprint}`), lake])
    t.match(await party.ended, SUCCESS)
  t.equal(await lake.says(VOTE), first, 'a repeated command proposes nothing new')

  await succeeds('lake', `member withdraw ${first.split(' ')[2]} --dir .`)
  lake = invite()
  lake.type('yes')
  await succeeds(
    'east',
    `network join ${await lake.says(CODE)} --dir . --fingerprint ${fingerprint}`,
  )
  const printed = await lake.says(VOTE)
  t.not(printed, first, 'a newcomer can be invited again')
  t.match(printed, / --dir DIR --offline OFFLINE$/)
  const vote = printed.replace('DIR --offline OFFLINE', '.')

  const running = stele('east', 'run --dir .')
  await running.says(/node started/)
  t.match(await runs('west', vote), { code: 2, output: /name it with --offline/ })
  const wrong = `${vote.replace(fingerprint, '0'.repeat(24))} --offline ../west-safe`
  t.match(await runs('west', wrong), { code: 1, output: /the fingerprints differ/ })
  const elsewhere = `${vote.replace(/(?<=--network )\S+/, fingerprint)} --offline ../west-safe`
  t.match(await runs('west', elsewhere), { code: 1, output: /the fingerprints differ/ })
  for (const name of ['lake', 'north', 'west'])
    t.match(await succeeds(name, `${vote} --offline ../${name}-safe`), `fingerprint ${fingerprint}`)
  await running.says(/east is ready/)
  const HELD = /1 2 3 4 5 +1 2 3 4 5 +ok/
  const shares = await poll(() => runs('city', 'custody status --dir .'), {
    until: ({ code: exit, output }) => exit === 0 && HELD.test(output),
    attempts: 120,
    pauseMs: 1000,
  })
  t.match(shares, { code: 0, output: HELD })
})
