// What a restore may clear in its folder, how a folder gets another node number, and what a
// rebuild takes over.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t from 'tap'
import { takeOver } from '../../cli/commands/backup/rebuild-takeover.ts'
import { renumber } from '../../cli/commands/backup/renumber.ts'
import { fillFolder } from '../../cli/commands/backup/restore-folder.ts'
import { checkSteps } from '../../cli/commands/backup/steps.ts'
import { configsOf } from '../../cli/setup/complete.ts'
import { sitePaths } from '../../cli/setup/site.ts'
import { readMemberFile, writeMemberFile } from '../../cli/support/member-file.ts'
import { AFRESH_KEY } from '../../gateway/clients/mark.ts'
import { loadGatewayConfig } from '../../gateway/config/config.ts'
import { Store } from '../../gateway/core/store.ts'
import { deriveSecret, gatewayKeyOf } from '../../gateway/database/key.ts'
import { folderStorage } from '../../gateway/database/storage.ts'
import { plainYaml, yamlText } from '../../host/yaml-writer.ts'
import { newSeed, readKeys, signPublicKey, writeKeys } from '../../keystore/keys.ts'
import { KEYSTORE_TEST_COST } from '../../keystore/keystore.ts'
import { cardOf } from '../../keystore/member-card.ts'
import { toHex } from '../../primitives/bytes.ts'
import { signDirectory } from '../../primitives/staff-directory/staff-directory.ts'
import { ContractWorld, signerOf } from '../helpers/contract-world.ts'
import { provingNode } from '../helpers/worlds/proving-node.ts'

const TAKEN = { code: 'RESTORE_FOLDER_TAKEN' }

function write(folder, name) {
  mkdirSync(dirname(join(folder, name)), { recursive: true })
  writeFileSync(join(folder, name), '')
}

t.test('only an unfinished folder in which no node has started is cleared', async (t) => {
  const root = t.testdir()
  const marks = ['restore.partial', 'restore.json', 'config.yaml', 'data/node.lock']
  for (let bits = 0; bits < 2 ** marks.length; bits++) {
    const folder = join(root, String(bits))
    const present = marks.filter((_, at) => bits & (1 << at))
    const others = ['data/ledger/segment', 'custodian/data/keys', 'tls/key.pem']
    for (const name of [...present, ...others]) write(folder, name)
    const mayClear = ['restore.partial', 'restore.partial,restore.json'].includes(String(present))
    const filling = fillFolder(folder, async () => {})
    await (mayClear ? filling : t.rejects(filling, TAKEN))
    const left = others.filter((name) => existsSync(join(folder, name)))
    t.same(left, mayClear ? others.slice(1) : others, `with ${present.join(', ') || 'no mark'}`)
  }
})

t.test('a failed attempt can be repeated, but not while it runs', async (t) => {
  const folder = t.testdir()
  const failing = fillFolder(folder, async () => {
    write(folder, 'node.json')
    await t.rejects(
      fillFolder(folder, async () => {}),
      { code: 'LEDGER_LOCKED' },
    )
    t.ok(existsSync(join(folder, 'node.json')))
    throw new Error('the backup is damaged')
  })
  await t.rejects(failing, /damaged/)
  await fillFolder(folder, async () => t.notOk(existsSync(join(folder, 'node.json'))))
})

t.test('the card gets its new number last, so an interrupted change is repeated', async (t) => {
  const folder = t.testdir({ 'config.yaml': '# kept\nnode: 5\n' })
  const at = (name) => join(folder, name)
  const operator = { sign: newSeed(), seal: newSeed() }
  const given = { governance: newSeed(), operator, nodePassphrase: 'pass' }
  const keys = { transport: newSeed(), attestation: newSeed() }
  await writeKeys(at('node.json'), 'node', keys, 'pass', KEYSTORE_TEST_COST)
  const plan = { member: 1, node: 5, name: 'city', addresses: ['/ip4/127.0.0.1/tcp/9'] }
  writeMemberFile(at('member.json'), cardOf(plan, given, operator, keys))
  const nodeOfCard = () => readMemberFile(at('member.json')).nodes[0]

  const mistyped = renumber(folder, 6, { ...given, nodePassphrase: 'typo' })
  await t.rejects(mistyped, { code: 'KEYSTORE_WRONG_PASSPHRASE' })
  // A folder in the place of a temporary file makes that write fail.
  for (const blocked of ['node.json.next', 'config.yaml.next', 'member.json.next']) {
    mkdirSync(at(blocked))
    await t.rejects(renumber(folder, 6, given))
    t.equal(nodeOfCard().node, 5, `interrupted at ${blocked}`)
    rmSync(at(blocked), { recursive: true })
  }
  await renumber(folder, 7, given)
  const { transport } = await readKeys(at('node.json'), 'node', 'pass')
  t.notSame(transport, keys.transport)
  t.match(nodeOfCard(), { node: 7, addresses: plan.addresses })
  t.same(nodeOfCard().transportKey, signPublicKey(transport))
  t.same(plainYaml(at('config.yaml')), { node: 7 })
  t.match(readFileSync(at('config.yaml'), 'utf8'), '# kept')
})

/** A folder that a rebuild has filled, and a node with a directory of three, two of them suspended. */
async function rebuiltFolder(dir) {
  const paths = sitePaths(dir)
  const url = (port) => `https://localhost:${port}`
  const urls = { portal: url(8600), fhir: url(8601), node: url(8602) }
  const site = { urls, address: '/ip4/127.0.0.1/tcp/8603', portBase: 8600, backups: 'backups' }
  const configs = configsOf(site, { member: 1, nodeId: 5 }, false)
  for (const [name, config] of Object.entries(configs)) writeFileSync(paths[name], yamlText(config))
  const keys = { transport: newSeed(), attestation: newSeed() }
  await writeKeys(paths.nodeKeys, 'node', keys, 'pass', KEYSTORE_TEST_COST)

  const world = new ContractWorld(4)
  const staff = Object.entries({ 'Dr Kim': 1, 'Dr Rao': 1, 'Dr Far': 2 }).map(([name, member]) => {
    const { account } = world.enroll(member, 'clinician', name)
    if (name !== 'Dr Kim') world.call(world.institution(member), 'identity', 'suspend', { account })
    return { account, name, title: null, left: false }
  })
  const { chain, client, show } = provingNode(world)
  show(9)
  const listed = { member: 1, sequence: 3, name: 'City', staff }
  const directory = toHex(signDirectory(chain.id, listed, signerOf('former operator')))
  const answers = { directory_get: { directory }, identity_account: { member: 1 } }
  const callSigned = async (method, ...rest) =>
    answers[method] ?? client.callSigned(method, ...rest)
  const desk = { member: 1, client: { ...client, callSigned } }
  const secrets = { governance: newSeed(), passphrase: 'pass', nodePassphrase: async () => 'pass' }
  const session = { options: { dir }, desk, ...secrets }
  return { session, staff, gateway: loadGatewayConfig(paths.gateway) }
}

t.test('a rebuild dates its loss from the vote, and says who is suspended', async (t) => {
  const folder = t.testdir()
  const { session, staff, gateway } = await rebuiltFolder(folder)
  const key = deriveSecret(await gatewayKeyOf(gateway, 'pass', KEYSTORE_TEST_COST), 'store mark')
  const storage = folderStorage(gateway.file(gateway.dataDir))
  const openMark = () => Store.open({ directory: 'mark', storage }, key)
  const readStamp = async () => (await openMark()).get(AFRESH_KEY)
  await (await openMark()).put(AFRESH_KEY, 1)

  const votedMs = Date.now()
  const suspended = await takeOver(session, '')
  t.ok((await readStamp()) >= votedMs, 'appointments that were made during the vote count as lost')
  t.strictSame(suspended, [{ name: 'Dr Rao', account: toHex(staff[1].account) }])

  write(folder, 'data/node.lock')
  await (await openMark()).put(AFRESH_KEY, 2)
  t.strictSame(await takeOver(session, ''), suspended, 'a later run lists them again')
  t.equal(await readStamp(), 2, 'and leaves a started folder alone')

  const configs = { custodian: {}, gateway: {} }
  const steps = checkSteps({ folder, isSite: true, configs, formerOperatorKey: '', suspended })
  const ids = steps.filter(Boolean).map(({ id }) => id)
  t.strictSame(ids, ['queue', 'suspended', 'settings', 'link', 'outage', 'desk'])
  t.match(steps[1].text, `${suspended[0].account}  Dr Rao`)
})
