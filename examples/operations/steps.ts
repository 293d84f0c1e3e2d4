/** The steps of the operations demo. Each throws if a check fails. */
import assert from 'node:assert/strict'
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Step as Remaining } from '../../cli/support/text/steps.ts'
import { createClient, readChart } from '../../client/index.ts'
import { connectionOptions } from '../../host/node-access.ts'
import { run, stele } from '../reconfigure/cli.ts'
import { idsOf } from '../shared/fhir.ts'
import type { Say, Step } from '../shared/run-demo.ts'
import { mustHoldNoKeys } from './no-keys.ts'
import { restoreWithVotes } from './restore-command.ts'
import { provide, safe, type Scene } from './scene.ts'

const REPAIR_MS_MAX = 240_000

/** What one step hands to the next. */
let location = ''
let remaining: readonly Remaining[] = []

const printed = (id: string): readonly string[] =>
  remaining.find((each) => each.id === id)!.command!
const passphraseFlag = ({ stage }: Scene): string[] => [
  '--passphrase-file',
  safe(stage, 'backup.pass'),
]

async function checkTls({ stage }: Scene, say: Say): Promise<void> {
  const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'chain_head' })
  const request = { method: 'POST', body, headers: { 'content-type': 'application/json' } }
  const ca = safe(stage, 'ca.pem')
  const pair = { certificate: safe(stage, 'operator.pem'), key: safe(stage, 'operator.key') }
  for (const url of stage.urls.map((origin) => new URL('/rpc', origin).href)) {
    assert.match(url, /^https:/)
    assert.ok((await connectionOptions({ ca, ...pair }).fetch(url, request)).ok)
    const { status } = await connectionOptions({ ca }).fetch(url, request)
    assert.ok(status === 401 || status === 403, `a client without a certificate got ${status}`)
    await assert.rejects(fetch(url.replace('https:', 'http:'), request))
  }
  say('each node serves a client with a certificate, and refuses one without, and plain HTTP')
}

async function backUp(scene: Scene, say: Say): Promise<void> {
  const { stage, disk, charts } = scene
  const finalHeight = async (): Promise<number> =>
    (await stage.client().call('chain_head', {})).final.height
  const before = charts.length
  const state = { isDone: false }
  const load = async (): Promise<void> => {
    while (!state.isDone) await scene.admit()
  }
  const to = ['--config', join(disk, 'config.yaml'), '--to', safe(stage, 'backups')]
  const making = run('backup', ...to, ...passphraseFlag(scene)).finally(() => (state.isDone = true))
  const [backup] = await Promise.all([making, load()])
  location = String(backup['location'])
  assert.ok(Number(backup['blobs']) >= before, 'it holds the charts from before')
  say(`certified height ${backup['height']}, ${backup['blobs']} blobs, verified`)
  say(`patients admitted meanwhile: ${charts.length - before}`)
  await scene.admit()
  await scene.addReading(charts[0]!)
  assert.ok((await finalHeight()) > Number(backup['height']))
  say('afterwards: one more patient, and a new reading in an old chart')
}

async function searchForKeys({ stage, disk }: Scene, say: Say): Promise<void> {
  const passphrase = readFileSync(safe(stage, 'backup.pass'), 'utf8')
  say(`none of ${await mustHoldNoKeys(location, passphrase, disk)}`)
}

async function destroy({ stage, disk }: Scene, say: Say): Promise<void> {
  const custodian = stage.custodians[0]!
  custodian.process.kill('SIGKILL')
  await Promise.all([custodian.exited, stage.kill(stage.nodes[0]!)])
  rmSync(disk, { recursive: true })
  assert.ok(!existsSync(disk))
  say('its node, custodian, keys and configuration are gone')
}

async function restore(scene: Scene, say: Say): Promise<void> {
  const { stage, disk } = scene
  const { name } = stage.nodes[0]!
  // The operator fetches the keys' passphrase from the safe.
  const keys = ['operator', 'node'].flatMap((key) => [
    `--${key}-passphrase-file`,
    safe(stage, `${name}.passphrase`),
  ])
  async function vote(command: readonly string[]): Promise<void> {
    for (const voter of stage.nodes.slice(1, 3)) {
      const own = (word: string): string =>
        /\.(yaml|json)$/.test(word) ? join(voter.folder, word) : word
      say(`${voter.name} votes; the proposal is ${(await run(...command.map(own)))['state']}`)
    }
  }
  const into = ['--dir', disk, '--rpc', stage.urls[1]!]
  const args = [location, ...into, ...passphraseFlag(scene), ...keys]
  const { state, newNode, missing, steps } = await restoreWithVotes(args, vote)
  remaining = steps
  assert.deepEqual([state, newNode], ['complete', 5])
  assert.deepEqual(missing.toSorted(), [join(disk, 'tls.key'), join(disk, 'tls.pem')])
  provide(stage, name)
  say("the custodian's keys are back from the other members' shares")
}

async function rejoin({ stage }: Scene, say: Say): Promise<void> {
  await stage.restart(stage.nodes[0]!)
  assert.deepEqual((await run(...printed('wait')))['voters'], [2, 3, 4, 5])
  say('the voters are nodes 2, 3, 4 and 5')
}

async function repairShares({ stage }: Scene, say: Say): Promise<void> {
  await stage.restartCustodian(1)
  for (const deadline = Date.now() + REPAIR_MS_MAX; ;) {
    const { code, out, err } = await stele(printed('shares'))
    if (code === 0) return say(out.trim().replaceAll('\n', '\n    '))
    assert.ok(code === 3 && Date.now() < deadline, out + err)
  }
}

async function readAll(scene: Scene, say: Say): Promise<void> {
  const { stage, charts, physician } = scene
  await stage.nodes[3]!.child.stop()
  say("node 4 is stopped, so nothing works without the restored node's vote and shares")
  await scene.addReading(charts[1]!)
  const { transport, chain } = stage.client([stage.urls[0]!])
  const client = createClient({ transport, chain, account: physician.wallet.account(0) })
  const details = { who: physician.name, device: 'demo', reason: 'after the restore' }
  for (const { patient, ids } of charts) {
    const chart = await readChart(client, { subject: patient.id, purpose: 'TREAT', details })
    assert.deepEqual(idsOf(chart), ids.toSorted())
  }
  say(
    `${physician.name} reads all ${charts.length} charts in full, one with a reading from just now`,
  )
}

export const STEPS: readonly Step<Scene>[] = [
  ['checking TLS', checkTls],
  ['backing up the first institution under load', backUp],
  ['searching the decrypted backup for keys', searchForKeys],
  ["destroying the institution's disk", destroy],
  ['restoring the institution with one command', restore],
  ['starting the new node', rejoin],
  ['dealing shares to the new node', repairShares],
  ['reading every chart through the new node', readAll],
]
