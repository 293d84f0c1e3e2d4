// Members find each other by their records alone. Member 2 has an authority that no file of the
// others names.
import { execFile } from 'node:child_process'
import { copyFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import t from 'tap'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import { withTransport } from '../../client/create-client.ts'
import { callPortal } from '../../client/gateway/call.ts'
import { createWallet } from '../../client/wallet.ts'
import { AddressBook } from '../../institution/core/address-book.ts'
import { announceTask } from '../../custodian/server/announcer.ts'
import { setYamlValue } from '../../host/yaml-writer.ts'
import { enrol } from '../../institution/enrolment/enrolment.ts'
import { readKeys } from '../../keystore/keys.ts'
import { KEYSTORE_TEST_COST } from '../../keystore/keystore.ts'
import { saveWallet } from '../../keystore/wallet-store.ts'
import { ballotBytes } from '../../primitives/calls/membership.ts'
import { createSigner, ed25519KeyId } from '../../primitives/signature.ts'
import { createAuthority } from '../helpers/networks/certificates.ts'
import { CommandLine } from '../helpers/command-lines.ts'
import { eventually } from '../helpers/dev.ts'
import { shortFolder } from '../helpers/custodian-door.ts'
import { preload } from '../helpers/preloads/preload.ts'
import { startProduction } from '../helpers/networks/production.ts'

t.setTimeout(900_000)
const folder = shortFolder(t)
const other = createAuthority(folder, 'other')

async function configure({ sites, configOf, folderOf }) {
  for (const { member, rpc: node, portal } of sites) {
    const announce = { node, portal, ca: 'tls/ca.pem' }
    await setYamlValue(configOf(member, 'custodian'), ['announce'], announce)
    await setYamlValue(configOf(member, 'gateway'), ['institutions'], [])
    await setYamlValue(configOf(member, 'node'), ['rpc', 'allowedOrigins'], [])
  }
  const { certificate: chain, key } = other.issue('second')
  for (const [name, from] of Object.entries({ chain, key, ca: other.ca }))
    copyFileSync(from, join(folderOf(2), `tls/${name}.pem`))
}

const isHere = (member, role) => role === 'custodian' || (role === 'node' && member !== 1)
const net = await startProduction(t, folder, { members: 3, serving: [1, 2], configure, isHere })
t.teardown(preload(import.meta.resolve('./prompt-addresses.js')))
const [first, second, third] = net.sites
/** Where the third member's portal moves. Like its first address, it has no listener. */
const moved = `https://localhost:${(await freePorts(1))[0]}`
const until = (ask, fits) => eventually(ask, fits, 120_000)
const listed = async () =>
  (await (await fetch(`${first.portal}/settings.json`)).json()).institutions
const untilPortal = (member, portal) =>
  until(listed, (all) => all.find((each) => each.member === member)?.portal === portal)
const send = (member, call, args) =>
  sendAndWait(net.institution(member).client, { contract: 'membership', call, args })
const announce = ({ member, rpc: node }, portal) =>
  send(member, 'announce', { record: { v: 1, node, portal, authorities: [] } })
const failure = (...args) =>
  promisify(execFile)(join(import.meta.dirname, '../../node/stele'), args, {
    env: { ...process.env, ...net.env, NODE_OPTIONS: '' },
  }).then(
    () => undefined,
    (error) => error,
  )

/** Whether member 1's node, API and page each admit a portal. */
async function admits(origin) {
  const allows = async (url) => {
    const { headers } = await fetch(url, { method: 'OPTIONS', headers: { origin } })
    return headers.get('access-control-allow-origin') === origin
  }
  const policy = (await fetch(first.portal)).headers.get('content-security-policy')
  const named = policy.split(/[ ;]/).includes(origin)
  return [await allows(`${first.rpc}/rpc`), await allows(`${first.portal}/api/x`), named]
}

/** The flags of a new patient at member 2. */
async function enrolPatient() {
  const wallet = createWallet({ chain: net.chain.id })
  const { tagKey } = wallet.addRelation(2)
  const { signer, sealKeys } = wallet.keys(0)
  const card = { signKey: ed25519KeyId(signer.publicKey), sealKey: sealKeys.publicKey, tagKey }
  wallet.setAccount(0, (await enrol(net.institution(2), 'patient', card)).account)
  const path = join(folder, 'wallet.json')
  await saveWallet(path, wallet, second.passphrase, { cost: KEYSTORE_TEST_COST })
  return ['--wallet', path, '--passphrase-file', join(second.folder, 'passphrase')]
}

t.test('custodians announce their configuration, and the others follow', async (t) => {
  t.same(
    await untilPortal(2, second.portal),
    [first, second].map(({ member, name, rpc, portal }) => ({ member, name, node: rpc, portal })),
  )
  t.same(await admits(second.portal), [true, true, true])
  t.same(await admits(third.portal), [false, false, false])
  const book = new AddressBook({ chain: net.chain.id })
  await book.refresh(net.institution(1).client)
  const { fetch: trusting, ...at } = book.list().find(({ member }) => member === 2)
  await t.rejects(callPortal(at, 'study_list', {}), /certificate cannot be verified/)
  const unsigned = callPortal({ ...at, fetch: trusting }, 'study_list', {})
  await t.rejects(unsigned, { code: 'GATEWAY_UNAUTHENTICATED' })
})

t.test('a gateway and a context that start without their node use the saved records', async (t) => {
  const genesis = join(first.folder, 'genesis.json')
  const line = new CommandLine(folder, net.env)
  t.teardown(() => line.stop())
  const OK = { code: 0 }
  t.has(await line.run('context', 'set', 'one', '--genesis', genesis, '--rpc', first.rpc), OK)
  t.has(await line.run('context', 'add', 'first', '--config', net.configOf(1, 'custodian')), OK)
  const patient = await enrolPatient()
  t.has(await line.run('study', 'list', ...patient), OK, "it finds member 2's portal")
  await Promise.all([net.kill(1, 'node'), net.kill(1, 'gateway')])
  await net.start(1, 'gateway')
  t.match(await listed(), [{ member: 1 }, { member: 2 }])
  await announce(third, third.portal)
  await untilPortal(3, third.portal)
  // A new process knows only what was saved.
  t.error(await failure('erasure', 'list'))
  t.error(await failure('study', 'list', ...patient))
  await net.start(1, 'node')
  await net.ready(1, 'node')
})

t.test('a move takes effect, and old proofs do not undo it', async (t) => {
  const { client } = net.institution(3)
  const book = new AddressBook({ chain: net.chain.id })
  const answers = []
  const request = async (...args) =>
    answers[answers.push(await client.transport.request(...args)) - 1]
  await book.refresh(withTransport(client, { request }))
  await announce(third, moved)
  t.ok(await book.refresh(client))
  t.notOk(await book.refresh(withTransport(client, { request: async () => answers.shift() })))
  t.equal(book.list().at(-1).portal, moved)
  await until(
    () => admits(moved),
    (all) => all.every(Boolean),
  )
  t.same(await admits(third.portal), [false, false, false])
})

t.test('a record that someone else changed is reported and put back', async (t) => {
  const lines = []
  const logger = { info: () => lines.push('announced'), error: ({ portal }) => lines.push(portal) }
  const config = { member: 3, announce: { node: third.rpc, portal: moved } }
  const announcer = announceTask(config, { client: net.institution(3).client, logger })
  await announcer.pass()
  t.same(lines, [])
  await announce(third, third.portal)
  await until(
    () => announcer.pass(),
    () => lines.length > 0,
  )
  t.same(lines, [third.portal, 'announced'])
  await untilPortal(3, moved)
})

t.test("a removed member's record stops counting", async (t) => {
  const change = { kind: 'remove', value: { member: 3 } }
  const { id } = await send(1, 'propose', { change, until: BigInt(Date.now() + 3_600_000) })
  const ballot = { proposal: id, vote: 'yes', reason: 'agreed', text: null }
  for (const site of [first, second]) {
    const keys = await readKeys(join(site.folder, 'governance.json'), 'governance', site.passphrase)
    const signature = createSigner(keys.governance).sign(ballotBytes(net.chain.id, ballot))
    await send(site.member, 'vote', { ballot, signature })
  }
  await until(
    () => admits(moved),
    (all) => !all.some(Boolean),
  )
  t.match(await until(listed, ({ length }) => length === 2), [{ member: 1 }, { member: 2 }])
})

t.test('the command, the probe and the log name a certificate that is not trusted', async (t) => {
  const { stderr } = await failure('status', '--rpc', second.rpc)
  t.match(stderr, /certificate cannot be verified \(UNABLE_TO_VERIFY[^]*STELE_TLS_CA/)
  t.notMatch(stderr, 'no node could be reached')
  await net.kill(2, 'gateway')
  await setYamlValue(net.configOf(2, 'custodian'), ['rpcTls'], { ca: net.ca })
  await net.start(2, 'gateway')
  const names = (text) => /certificate cannot be verified \(UNABLE_TO_VERIFY/.test(text)
  await until(async () => (await net.probe(2, 'gateway')).text, names)
  await until(async () => readFileSync(join(second.folder, 'gateway.log'), 'utf8'), names)
})
