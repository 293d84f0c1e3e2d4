// The standby's wait for the lock, and what `stele custody add-gateway` writes or refuses.
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { addGateway } from '../../cli/commands/custody/gateway-access.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { standBy } from '../../custodian/server/standby.ts'
import { takeLock } from '../../host/lock.ts'
import { silentLogger } from '../../primitives/ports.ts'
import { shortFolder } from '../helpers/custodian-door.ts'

const SETTINGS = `# Ours
version: 1
member: 1
genesis: genesis.json
rpc: https://localhost:8545
operator: operator.json
masterPassphraseFile: master
dataDir: data
`

function institutionIn(t) {
  const folder = shortFolder(t)
  const at = (file) => join(folder, file)
  mkdirSync(at('data/keys'), { recursive: true })
  for (const file of [
    'genesis.json',
    'operator.json',
    'master',
    'data.key.json',
    'data/keys/check',
  ])
    writeFileSync(at(file), file)
  writeFileSync(at('custodian.yaml'), SETTINGS)
  return { at, config: at('custodian.yaml') }
}

t.test('a standby waits for the lock, and ends on any other error', async (t) => {
  const { at, config } = institutionIn(t)
  const settings = loadCustodianConfig(config)
  const lock = () => takeLock(at('data/lock'))
  const unlock = await lock()
  const waiting = Promise.withResolvers()
  const standby = standBy(settings, { info: waiting.resolve }, lock)
  t.match(await waiting.promise, { reason: /another process/ })
  await unlock()
  t.teardown(await standby)
  await t.rejects(
    standBy(settings, silentLogger, () => Promise.reject(new Error('disk'))),
    /disk/,
  )
})

t.test('add-gateway changes nothing on bad input, and keeps the master key', async (t) => {
  const { at, config } = institutionIn(t)
  const good = { config, out: at('out'), url: ['https://localhost:8610'] }
  await t.rejects(addGateway('*.example', good), /the name/)
  for (const url of [
    [],
    ['http://localhost:1'],
    ['https://localhost'],
    ['https://localhost:70000'],
  ])
    await t.rejects(addGateway('one', { ...good, url }), /--url/)
  await t.rejects(addGateway('one', { ...good, out: at('.') }), /--out/)
  t.same([readFileSync(config, 'utf8'), existsSync(at('link'))], [SETTINGS, false])

  t.match(await addGateway('one', good), { needsRestart: true })
  t.match(await addGateway('123', { config, out: at('second') }), { needsRestart: false })
  t.same(loadCustodianConfig(config).listen.gateways, ['one', '123'])
  t.match(readFileSync(config, 'utf8'), /^# Ours/)
  const files = 'custodian-ca.pem custodian.yaml gateway.pem genesis.json operator.json'
  t.same(readdirSync(at('out')), files.split(' '))
  const authority = readFileSync(at('out/custodian-ca.pem'), 'utf8')
  t.notMatch(authority, /PRIVATE/)
  t.equal(authority, readFileSync(at('link/ca.pem'), 'utf8'), 'the first gateway stays valid')
  t.equal(statSync(at('link/authority.pem')).mode & 0o077, 0)
})
