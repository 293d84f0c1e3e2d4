// Upgrades running nodes of the release one at a time, as docs/operators/upgrading.md says, while a program
// that uses the release's SDK keeps writing.
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import * as sdk from '../../client/index.ts'
import { provenAccounts } from '../../client/proven-rows.ts'
import { openWallet } from '../../keystore/wallet-store.ts'
import { bySize } from '../helpers/runner/size.ts'
import { bytes, hex, texts, WALLET_PASSPHRASE } from './fixture.ts'
import { CUSTODIAN_CONFIG, MEMBERS, Stele, waitUntil } from './network.ts'
import { importFrom, RELEASE, RELEASE_FOLDER, THIS_CHECKOUT } from './release.ts'
import { hasRelease, installRelease, RELEASE_ABSENT } from './released.ts'
import { SteleInSharedProcesses } from './shared-processes.ts'
import { NEWEST_PROTOCOL } from '../../primitives/protocol.ts'

const WRITERS = 3
const WRITES_PER_STAGE = bySize({ usual: 3, full: 9 })
const PAUSE_MS = bySize({ usual: 2000, full: 500 })
/** The node that is upgraded last has every block that the others had, and those of mixed versions. */
const VERIFIED = bySize({ usual: [2], full: [0, 1, 2, 3] })
const expected = JSON.parse(readFileSync(join(RELEASE_FOLDER, 'expected.json'), 'utf8'))

/** Enrols accounts until it is stopped. A write whose outcome is unknown is not acknowledged. */
function startLoad(old, client) {
  const load = { acknowledged: [], unknown: [], isOver: false }
  /** The writers do not pause while the test waits for this many writes. */
  let wanted = 0
  async function pause() {
    const endMs = performance.now() + PAUSE_MS
    const isDue = () => load.acknowledged.length < wanted || performance.now() > endMs
    do await sleep(50)
    while (!load.isOver && !isDue())
  }
  async function write() {
    while (!load.isOver) {
      const keys = old.keysFromSeeds(
        new Uint8Array(randomBytes(32)),
        new Uint8Array(randomBytes(32)),
      )
      await old.enrolAccount(client, { kind: 'patient', keys }).then(
        ({ account }) => load.acknowledged.push(account),
        (error) => (error.retryable ? load.unknown.push(error.code) : Promise.reject(error)),
      )
      await pause()
    }
  }
  const writers = Promise.all(Array.from({ length: WRITERS }, write))
  load.advance = () => {
    wanted = load.acknowledged.length + WRITES_PER_STAGE
    return Promise.race([
      writers,
      waitUntil('further writes', async () => load.acknowledged.length >= wanted),
    ])
  }
  load.stop = () => Object.assign(load, { isOver: true }) && writers
  return load
}

const isReady = async (url) => {
  const response = await fetch(`${url}/readyz`)
  await response.text()
  return response.ok
}

t.setTimeout(0)
const options = { timeout: 800_000, skip: !hasRelease() && RELEASE_ABSENT }

t.test(`a network of ${RELEASE} is upgraded under load`, options, async (t) => {
  const checkout = await installRelease()
  const folder = mkdtempSync(join(tmpdir(), 'stele-upgrade-'))
  const before = new Stele(checkout, folder)
  const after = new SteleInSharedProcesses(folder)
  execFileSync('tar', [
    '-xzpf',
    join(RELEASE_FOLDER, 'network.tar.gz'),
    '--no-same-owner',
    '-C',
    folder,
  ])
  let load
  let transport
  let current
  t.teardown(async () => {
    await Promise.allSettled([load?.stop()])
    await Promise.all([transport?.close(), current?.close(), before.stop(), after.stop()])
    rmSync(folder, { recursive: true })
  })

  const nodes = await before.startNetwork()
  const old = await importFrom(checkout, 'client/index.js')
  const { readGenesis } = await importFrom(checkout, 'node/genesis-file.js')
  const { readKeys } = await importFrom(checkout, 'node/keys.js')
  const genesis = readGenesis(join(folder, 'genesis.json'))
  const passphrase = readFileSync(join(folder, MEMBERS[1], 'passphrase'), 'utf8').trim()
  const { sign, seal } = await readKeys(
    join(folder, MEMBERS[1], 'operator.json'),
    'operator',
    passphrase,
  )
  const chain = old.chainFromGenesis(genesis)
  transport = old.fallback(nodes.map(({ rpc }) => old.http(rpc)))
  const hospital = old.createClient({
    transport,
    chain,
    account: old.institutionAccount(chain.id, 2, sign, seal),
  })
  load = startLoad(old, hospital)
  await load.advance()

  /** Ciphertext must also be replicated between the versions. */
  const stored = []
  async function storeRecord(stele) {
    const id = `upgrade-${stored.length}`
    const resource = { ...JSON.parse(expected.observation.versions[1][1]), id }
    writeFileSync(
      join(folder, `${id}.json`),
      JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry: [{ resource }] }),
    )
    const put = [
      '--config',
      CUSTODIAN_CONFIG,
      '--subject',
      expected.patient,
      '--fhir',
      `${id}.json`,
    ]
    stored.push({ id, record: (await stele.json('record', 'put', ...put)).record })
  }

  // The custodian's node comes second, so that its old custodian meets both versions.
  for (const at of [3, 0, 1, 2]) {
    const config = `${MEMBERS[at]}/config.yaml`
    await before.stop([config])
    if (VERIFIED.includes(at)) {
      const { sound } = await before.json('verify', '--data', MEMBERS[at])
      t.ok(sound, `${MEMBERS[at]} is stopped and sound`)
    }
    await load.advance()
    const { metrics } = await after.start('start', config)
    await waitUntil('the upgraded node to be ready', () => isReady(metrics))
    await Promise.all([load.advance(), at % 2 === 0 && storeRecord(before)])
  }
  await before.stop([CUSTODIAN_CONFIG])
  await after.start('custodian', CUSTODIAN_CONFIG)

  const votes = MEMBERS.slice(0, 3).map((name, at) => {
    after.configure(`${name}/custodian.yaml`, { rpc: nodes[at].rpc })
    const keys = ['--config', `${name}/custodian.yaml`, '--governance', `${name}/governance.json`]
    // The commands wait for each other, so only one can run in the shared process.
    const stele = at === 0 ? after : new Stele(THIS_CHECKOUT, folder)
    return stele.json('member', 'upgrade', '--wait', ...keys)
  })
  for (const vote of await Promise.all(votes))
    t.has(vote, { state: 'active', protocol: NEWEST_PROTOCOL })
  await Promise.all([load.advance(), storeRecord(after)])
  await load.stop()
  t.comment(
    `${load.acknowledged.length} acknowledged writes; unknown: ${load.unknown.join() || 'none'}`,
  )

  const { height } = (await old.getHead(hospital)).committed
  const account = sdk.institutionAccount(chain.id, 2, sign, seal)
  for (const [at, { rpc }] of nodes.entries()) {
    const client = sdk.createClient({
      transport: sdk.http(rpc),
      chain: sdk.chainFromGenesis(genesis),
      account,
    })
    await waitUntil(
      'the last block',
      async () => (await sdk.getHead(client)).final.height >= height,
    )
    const found = await provenAccounts(client, load.acknowledged).finally(() =>
      client.transport.close(),
    )
    const lost = load.acknowledged.map(hex).filter((id) => found.get(id) === undefined)
    t.strictSame(lost, [], `${MEMBERS[at]} proves every acknowledged write`)
  }

  current = sdk.fallback(nodes.map(({ rpc }) => sdk.http(rpc)))
  const wallet = await openWallet(join(folder, 'clinician.json'), WALLET_PASSPHRASE)
  const clinician = sdk.createClient({
    transport: current,
    chain: sdk.chainFromGenesis(genesis),
    account: wallet.account(0),
  })
  for (const { id, record } of stored) {
    const { sections } = await sdk.readRecord(clinician, {
      subject: bytes(expected.patient),
      record: bytes(record),
      sections: [1],
      action: 'read',
      purpose: 'TREAT',
      details: { who: 'Dr Example', device: 'ward 3', reason: 'after the upgrade' },
    })
    t.equal(JSON.parse(texts(sections)[0]).id, id, 'a record from during the upgrade opens')
  }
})
