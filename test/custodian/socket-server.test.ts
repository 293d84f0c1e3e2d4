import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { join } from 'node:path'
import t from 'tap'
import { BaseError } from '../../client/errors.ts'
import type { Transport } from '../../client/transports/transport.ts'
import { toHex } from '../../primitives/bytes.ts'
import { silentLogger } from '../../primitives/ports.ts'
import { parseCustodianConfig } from '../../custodian-api/config/config.ts'
import { CustodianDoor } from '../../custodian/server/socket-server.ts'
import { CustodianKeys, masterKeyOf, openMasterKey } from '../../custodian/stores/master-key.ts'
import { Custodian } from '../../custodian/custodian.ts'
import { KEYSTORE_TEST_COST } from '../../keystore/keystore.ts'
import { seed, testGenesis } from '../client/fake-node.ts'
import { openDoor, shortFolder } from '../helpers/custodian-door.ts'
import { keepingLogger } from '../helpers/log-lines.ts'

const key = (n: number) => ({ key: seed(n), salt: seed(n + 1), plaintextDigest: seed(n + 2) })
const sections = [{ commitment: seed(40) }, { commitment: seed(41) }]

t.test('the door refuses what is not a request, keys for another patient\'s version, and another tag key for a relation', async (t) => {
  const { folder, client } = await openDoor(t)
  await client.keep({ subject: seed(2), record: seed(3), version: 1, sections, keys: [key(10), key(20)] })
  await t.rejects(client.keep({ subject: seed(4), record: seed(3), version: 1, sections, keys: [key(30)] }), { code: 'CUSTODIAN_REFUSED', details: { code: 'KEY_STORE_CONFLICT' } })
  await client.keepRelation(seed(2), seed(7))
  await t.rejects(client.keepRelation(seed(2), seed(8)), { code: 'CUSTODIAN_REFUSED' })
  const answer = await new Promise<string>((resolve, reject) => {
    request({ socketPath: join(folder, 's'), method: 'POST' }, (response) => { response.setEncoding('latin1').on('data', resolve) }).on('error', reject).end('garbage')
  })
  t.match(answer, /CODEC_/)
  await client.keep({ subject: seed(2), record: seed(3), version: 1, sections, keys: [key(10), key(20)] })
})

t.test('keys go in and are on disk encrypted; only the tag key of a relation comes out', async (t) => {
  const { folder, keys, client } = await openDoor(t)
  await client.keep({ subject: seed(2), record: seed(3), version: 1, sections, keys: [key(10), key(20)], changedMs: 5 })
  t.same(await keys.sections.get({ subject: seed(2), record: seed(3), version: 1 }, 1), [{ section: 1, ...sections[1]!, key: key(20), changedMs: 5n }])
  const onLedger = (version: number, commitment: number) => ({ record: toHex(seed(3)), version, sections: [{ commitment: toHex(seed(commitment)) }] as never })
  t.same(await Promise.all([onLedger(1, 40), onLedger(2, 40), onLedger(1, 42)].map((known) => client.findKeys(known))), [{ changedMs: 5 }, undefined, undefined], 'what a failed attempt has left opens nothing that the ledger names')
  t.equal(await client.tagKey(seed(2)), undefined)
  await client.keepRelation(seed(2), seed(7))
  await client.keepRelation(seed(2), seed(7))
  t.same(await client.tagKey(seed(2)), seed(7))
  const files = readdirSync(join(folder, 'data'), { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
  const stored = Buffer.concat(files.map(({ parentPath, name }) => readFileSync(join(parentPath, name))))
  for (const secret of [seed(7), seed(10), seed(11), seed(20)]) t.equal(stored.indexOf(Buffer.from(secret)), -1)
})

t.test('an import that failed for weeks is still let in', async (t) => {
  const { keys, client } = await openDoor(t)
  const version = { subject: seed(2), record: seed(3), version: 1 }
  await keys.sections.put(version, Array.from({ length: 1_024 }, (_, i) => ({ section: 0, commitment: new Uint8Array(32).fill(i).fill(i >> 8, 16), key: key(10), changedMs: null })))
  await t.resolves(client.keep({ ...version, sections, keys: [key(20)] }))
})

t.test('the socket is the owner\'s alone, and nobody behind it is told as such', async (t) => {
  const { folder, door, client } = await openDoor(t)
  t.equal(statSync(join(folder, 's')).mode & 0o777, 0o600)
  t.equal(statSync(join(folder, 'data')).mode & 0o077, 0)
  await door.stop()
  await t.rejects(client.tagKey(seed(2)), { code: 'CUSTODIAN_UNREACHABLE', retryable: true })
  t.throws(() => new CustodianDoor({ socket: `/tmp/${'x'.repeat(120)}` }, {} as never), { code: 'CUSTODIAN_SOCKET_LONG' })
})

t.test('another master key, another passphrase: refused by name', async (t) => {
  const folder = shortFolder(t)
  const path = join(folder, 'master.json')
  const master = await openMasterKey(path, 'right', KEYSTORE_TEST_COST)
  t.same(await openMasterKey(path, 'right'), master, 'made once, then opened')
  await t.rejects(openMasterKey(path, 'wrong'), { code: 'KEYSTORE_WRONG_PASSPHRASE' })
  await new CustodianKeys({ directory: join(folder, 'data') }, master).start()
  await t.rejects(new CustodianKeys({ directory: join(folder, 'data') }, seed(9)).start(), { code: 'KEY_STORE_WRONG_KEY' })
})

t.test('who imports records, as another user of the socket\'s group, cannot open the master key when it has a passphrase of its own', async (t) => {
  const folder = shortFolder(t)
  const text = 'version: 1\nmember: 1\ngenesis: g.json\nrpc: http://127.0.0.1:1\noperator: o.json\ndataDir: data\nmasterPassphraseFile: master.pass\nsocketAccess: group'
  const config = parseCustodianConfig(text, join(folder, 'c.yaml'))
  writeFileSync(join(folder, 'master.pass'), 'of the master key\n', { mode: 0o600 })
  const master = await masterKeyOf(config, 'of the operator', KEYSTORE_TEST_COST)
  t.same(await masterKeyOf(config, 'of the operator'), master)
  await t.rejects(openMasterKey(config.keystore, 'of the operator'), { code: 'KEYSTORE_WRONG_PASSPHRASE' })
  const { masterPassphraseFile: _, ...shared } = config
  t.same(await masterKeyOf({ ...shared, keystore: join(folder, 'other.json'), dataDir: join(folder, 'other') }, 'of both', KEYSTORE_TEST_COST), await openMasterKey(join(folder, 'other.json'), 'of both'), 'without one, the operator\'s opens both')

  const custodian = new Custodian({ config, genesis: testGenesis(), operator: { sign: seed(1), seal: seed(1) }, masterKey: master }, { logger: silentLogger })
  t.teardown(() => custodian.stop())
  await custodian.start()
  t.equal(statSync(config.socket).mode & 0o777, 0o660)
  t.equal(statSync(config.dataDir).mode & 0o077, 0, 'the keys themselves stay the owner\'s')
})

t.test('a custodian whose volume is not mounted takes no empty folder for its key store', async (t) => {
  const folder = shortFolder(t)
  const config = { keystore: join(folder, 'data.key.json'), dataDir: join(folder, 'data') }
  await masterKeyOf(config, 'right', KEYSTORE_TEST_COST)
  renameSync(config.dataDir, join(folder, 'away'))
  mkdirSync(config.dataDir)
  await t.rejects(masterKeyOf(config, 'right'), { code: 'CUSTODIAN_KEYS_GONE', details: config })
  rmSync(config.dataDir, { recursive: true })
  renameSync(join(folder, 'away'), config.dataDir)
  await t.resolves(masterKeyOf(config, 'right'))
  const lost = { ...config, keystore: join(folder, 'lost.json') }
  await t.rejects(masterKeyOf(lost, 'right', KEYSTORE_TEST_COST), { code: 'KEY_STORE_WRONG_KEY' })
  t.notOk(existsSync(lost.keystore), 'no key file without its store')
})

t.test('a first start that was killed, or failed, is gone on with by the next one', async (t) => {
  const folder = shortFolder(t)
  const config = { keystore: join(folder, 'data.key.json'), dataDir: join(folder, 'data') }
  // A file in the place of the last folder that the store makes.
  mkdirSync(config.dataDir)
  writeFileSync(join(config.dataDir, 'enrolments'), '')
  await t.rejects(masterKeyOf(config, 'right', KEYSTORE_TEST_COST))
  t.ok(existsSync(join(config.dataDir, 'keys', 'check')), 'the store knows its key already')
  rmSync(join(config.dataDir, 'enrolments'))
  const master = await masterKeyOf(config, 'right', KEYSTORE_TEST_COST)
  t.same(await masterKeyOf(config, 'right'), master)

  const killed = { keystore: join(folder, 'other.key.json'), dataDir: join(folder, 'other') }
  const kept = await openMasterKey(`${killed.keystore}.new`, 'right', KEYSTORE_TEST_COST)
  t.same(await masterKeyOf(killed, 'right'), kept, 'killed before there was a store')
})

t.test('an institution that genesis does not name has a custodian too; whether the keys are its own the ledger says', async (t) => {
  const folder = shortFolder(t)
  const config = parseCustodianConfig('version: 1\nmember: 9\ngenesis: g.json\nrpc: http://127.0.0.1:1\noperator: o.json\ndataDir: data\nretryMs: 50', join(folder, 'c.yaml'))
  const { logger, lines } = keepingLogger()
  let isMember = false
  let asked = 0
  const request = async (method: string): Promise<unknown> => {
    if (!isMember) throw new BaseError({ code: 'RPC_UNAUTHENTICATED', message: 'no active key' })
    if (method === 'chart_erasures') return { count: 0, last: null }
    if (method === 'identity_account') throw new BaseError({ code: 'RPC_NOT_FOUND', message: 'no final block' })
    if (method === 'custody_subjects') return { total: 0, items: [], next: null }
    if (method === 'custody_wait') return { cursor: 'a' }
    if (method === 'custody_repairs') return { state: '', items: [] }
    if (method === 'family_tagKeyRequests') return { items: [] }
    // The checks of due erasures and of dealings ask for proofs, and try again later.
    if (method.startsWith('chain_proof')) throw new BaseError({ code: 'RPC_NOT_FOUND', message: 'no final block' })
    t.equal(method, 'access_permits')
    asked++
    await new Promise((resolve) => setTimeout(resolve, 5))
    return { items: [], next: { height: 0, position: 0 } }
  }
  const transport = { name: 'the node', request, close: () => Promise.resolve() } as unknown as Transport
  const custodian = new Custodian({ config, genesis: testGenesis(), operator: { sign: seed(70), seal: seed(71) }, masterKey: seed(4) }, { logger, transport })
  t.teardown(() => custodian.stop())
  await custodian.start()
  const told = (): unknown => lines.find(({ level }) => level === 'error')?.fields
  while (told() === undefined) await new Promise((resolve) => setTimeout(resolve, 5))
  t.match(told(), { error: { code: 'CUSTODIAN_NOT_OPERATOR', details: { member: 9 } } })
  isMember = true
  while (asked < 2) await new Promise((resolve) => setTimeout(resolve, 5))
})

t.test('one custodian at a time uses a data folder; a stopped one leaves it free', async (t) => {
  const folder = shortFolder(t)
  const config = parseCustodianConfig('version: 1\nmember: 1\ngenesis: g.json\nrpc: http://127.0.0.1:1\noperator: o.json\ndataDir: data', join(folder, 'c.yaml'))
  const make = (): Custodian => new Custodian({ config, genesis: testGenesis(), operator: { sign: seed(1), seal: seed(1) }, masterKey: seed(4) }, { logger: silentLogger })
  const first = make()
  await first.start()
  await t.rejects(make().start(), { code: 'LEDGER_LOCKED' })
  await first.stop()
  await first.stop()
  const second = make()
  await second.start()
  await second.stop()

  const cursor = join(folder, 'data', 'cursor')
  writeFileSync(cursor, 'garbage')
  await t.rejects(make().start(), { code: 'CUSTODIAN_CURSOR_DAMAGED' })
  t.notOk(existsSync(config.socket), 'one that failed to start takes no keys')
  rmSync(cursor)
  const third = make()
  await third.start()
  await third.stop()
})

t.test('a configuration names its fault: key, line and rule', async (t) => {
  const good = 'version: 1\nmember: 1\ngenesis: g.json\nrpc: http://127.0.0.1:1\noperator: o.json\ndataDir: data'
  t.match(parseCustodianConfig(good, '/x/c.yaml'), { genesis: '/x/g.json', dataDir: '/x/data', socket: '/x/data/custodian.sock', keystore: '/x/data.key.json', waitMs: 20_000 })
  t.throws(() => parseCustodianConfig(`${good}\nwaitMS: 5`, '/x/c.yaml'), { code: 'CONFIG_INVALID', details: { key: 'waitMS', line: 7, rule: 'unknown key', didYouMean: 'waitMs' } })
  t.throws(() => parseCustodianConfig(good.replace('http:', 'ftp:'), '/x/c.yaml'), { code: 'CONFIG_INVALID', details: { key: 'rpc', line: 4 } })
})

t.test('a request that fails because the node is down may be repeated', async (t) => {
  let retryable = true
  const readHeld = () => Promise.reject(new BaseError({ code: 'CLIENT_UNREACHABLE', message: 'down', retryable }))
  const { client } = await openDoor(t, undefined, { handlers: { readHeld } })
  const read = () => client.readHeld({ records: [seed(3)], isContent: true })
  await t.rejects(read(), { code: 'CUSTODIAN_UNREACHABLE', message: /CLIENT_UNREACHABLE/, retryable: true })
  retryable = false
  await t.rejects(read(), { code: 'CUSTODIAN_REFUSED', retryable: false })
})
