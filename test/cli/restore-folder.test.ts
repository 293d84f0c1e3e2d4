// What a restore may clear in its folder, and how a folder gets another node number.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t from 'tap'
import { renumber } from '../../cli/commands/backup/renumber.ts'
import { fillFolder } from '../../cli/commands/backup/restore-folder.ts'
import { readMemberFile, writeMemberFile } from '../../cli/support/member-file.ts'
import { plainYaml } from '../../host/yaml-writer.ts'
import { newSeed, readKeys, signPublicKey, writeKeys } from '../../keystore/keys.ts'
import { KEYSTORE_TEST_COST } from '../../keystore/keystore.ts'
import { cardOf } from '../../keystore/member-card.ts'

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
