// Founding and inviting with real commands, mistakes and interruptions.
import assert from 'node:assert'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  copyFileSync,
  existsSync,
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
import { freePorts } from '../../../cli/devnet/free-ports.ts'
import { portsOf } from '../../../cli/setup/site.ts'
import { poll, retry, sleep } from '../../../primitives/retry.ts'
import '../../helpers/home.ts'

t.setTimeout(600_000)
const STELE = resolve(import.meta.dirname, '../../../node/stele')
const root = mkdtempSync(join(tmpdir(), 'join-'))
const stops: (() => Promise<unknown>)[] = []
t.teardown(async () => {
  // The nodes stop last, so that no service waits for them.
  for (const stop of stops.toReversed()) await stop()
  rmSync(root, { recursive: true })
})

/** Runs a command in an institution's folder, with only that institution's passphrase. */
function stele(name: string, line: string, cwd = join(root, name)) {
  const env = { ...process.env, NODE_OPTIONS: '', STELE_PASSPHRASE: `the passphrase of ${name}` }
  const child = spawn(STELE, line.split(' '), { cwd, env })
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
const joins = (name: string, rest: string) => stele(name, `network join --dir . ${rest}`)
const genesisOf = (name: string): string => join(root, name, 'genesis.json')

t.before(async () => {
  for (const name of [...FOUNDERS, 'east']) {
    const ports = await poll(() => freePorts(10), { until: (all) => all[9] === all[0]! + 9 })
    bases.set(name, ports[0]!)
  }
  await Promise.all(
    [...bases].map(([name, base]) => {
      const flags = `--host localhost --administrator Ada --private-authority --port-base ${base}`
      return stele(name, `setup --dir ${name} --name ${name} ${flags}`, root).says(/is set up/)
    }),
  )
})

await t.test('four institutions end with one genesis file', async (t) => {
  const found = (rest = '') => stele('city', `network found --dir . --network region${rest}`)
  let city = found(' --members 2')
  const abandoned = await city.says(CODE)
  let lake = joins('lake', `${abandoned} --yes`)
  await lake.says(/waiting for the inviter to confirm/)
  city.type('no')
  t.match(await city.ended, { code: 2, output: /USAGE_NOT_CONFIRMED/ })
  t.match(await found().ended, { code: 1, output: /another attempt was begun/ })

  city = found(' --start-over')
  const code = await city.says(CODE)
  t.match(await lake.ended, { code: 1, output: /has replaced this code/ })
  t.match(await joins('lake', code).ended, { code: 1, output: /confirmed a network under another/ })
  const expired = formatCode({ ...parseCode(code), expires: 1 })
  t.match(await joins('west', expired).ended, { code: 1, output: /JOIN_CODE_EXPIRED/ })

  writeFileSync(join(root, 'mail.txt'), code.replaceAll(/.{40}/g, '> $&\r\n'))
  lake = joins('lake', '@../mail.txt --start-over')
  const north = joins('north', code)
  t.match(await joins('west', `${code} --fingerprint ${'0'.repeat(24)}`).ended, {
    code: 1,
    output: /the fingerprints differ/,
  })
  t.match(await joins('east', code).ended, { code: 1, output: /all places are taken/ })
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
  const again = ['lake', 'west'].map((name) => joins(name, `${code} --fingerprint ${fingerprint}`))
  for (const party of [city, north, ...again]) t.match(await party.ended, SUCCESS)
  t.equal(new Set(FOUNDERS.map((name) => readFileSync(genesisOf(name), 'utf8'))).size, 1)

  for (const party of [found(), joins('lake', code)]) t.match(await party.ended, SUCCESS)
  for (const party of [found(' --start-over'), joins('lake', `${abandoned} --start-over`)])
    t.match(await party.ended, { code: 1, output: /already belongs to a network/ })
})

await t.test('a fifth is invited, becomes a voter, and gets key shares', async (t) => {
  const succeeds = async (name: string, line: string): Promise<string> => {
    const { code, output } = await stele(name, line).ended
    if (code !== 0) throw new Error(`${name}: ${line}\n${output}`)
    return output
  }
  for (const name of FOUNDERS) renameSync(join(root, name, 'offline'), join(root, `${name}-safe`))
  await Promise.all(
    FOUNDERS.map((name) => stele(name, 'start --config config.yaml --json').says(/"rpc":/)),
  )
  await stele('city', 'custodian --config custodian.yaml --json').says(/"socket":/)
  const health = `http://127.0.0.1:${portsOf({ portBase: bases.get('city')! }).custodianHealth}/readyz`
  await retry(async () => assert((await fetch(health)).ok), {
    attempts: 240,
    pauseMs: 500,
    when: () => true,
  })
  copyFileSync(resolve(STELE, '../../examples/patient.json'), join(root, 'patient.json'))
  await succeeds('city', 'wallet new --wallet ana --member 1 --genesis genesis.json --card card')
  const enrol = stele('city', 'identity enrol --dir . --kind patient --card card')
  const ana = await enrol.says(/^[0-9a-f]{64}$/m)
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
  const vote = await lake.says(VOTE)
  t.not(vote, first, 'a newcomer can be invited again')

  const running = stele('east', 'run --dir .')
  await running.says(/node started/)
  t.match(await stele('west', vote).ended, { code: 2, output: /name it with --offline/ })
  const wrong = `${vote.replace(fingerprint, '0'.repeat(24))} --offline ../west-safe`
  t.match(await stele('west', wrong).ended, { code: 1, output: /the fingerprints differ/ })
  const elsewhere = `${vote.replace(/(?<=--network )\S+/, fingerprint)} --offline ../west-safe`
  t.match(await stele('west', elsewhere).ended, { code: 1, output: /the fingerprints differ/ })
  for (const name of ['lake', 'north', 'west'])
    t.match(await succeeds(name, `${vote} --offline ../${name}-safe`), `fingerprint ${fingerprint}`)
  await running.says(/east is ready/)
  const HELD = /1 2 3 4 5 +1 2 3 4 5 +ok/
  const shares = await poll(() => stele('city', 'custody status --dir .').ended, {
    until: ({ code: exit, output }) => exit === 0 && HELD.test(output),
    attempts: 40,
    pauseMs: 2000,
  })
  t.match(shares, { code: 0, output: HELD })
})
