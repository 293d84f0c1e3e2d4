// Checks separate passphrases, their sources, and the command that changes them.
import { lstatSync, mkdirSync, readFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { loadCustodianConfig, parseCustodianConfig } from '../../custodian-api/config/config.ts'
import { masterKeyOf, openMasterKey } from '../../custodian/stores/master-key.ts'
import { readGovernanceKey } from '../../keystore/governance-key.ts'
import { keyPassphrase } from '../../keystore/key-passphrase.ts'
import { readKeys } from '../../keystore/keys.ts'
import { KEYSTORE_TEST_COST as cost } from '../../keystore/keystore.ts'
import { createMemberKeys, writeMemberConfigs } from '../../keystore/member-keys.ts'
import { runPassphraseCommand } from '../../keystore/passphrase-command.ts'
import { loadConfig } from '../../node/config/config.ts'
import { CommandLine } from '../helpers/command-lines.ts'

t.setTimeout(300_000)
const root = t.testdir(
  Object.fromEntries(['old', 'new', 'g', 'o', 'n'].map((name) => [name, `${name}\n`])),
)
const commands = new CommandLine(root)
t.teardown(() => commands.stop())
const WRONG = { code: 'KEYSTORE_WRONG_PASSPHRASE' }
const ADDRESS = '/ip4/127.0.0.1/tcp/9000'

async function run(t: Test, line: string, code = 0): Promise<string> {
  const outcome = await commands.run(...line.split(' '))
  t.equal(outcome.code, code, line, { stderr: outcome.stderr })
  return outcome.stdout + outcome.stderr
}

/** An institution with a custodian and a gateway, all under the passphrase "old". */
async function institution(name: string) {
  const folder = join(root, name)
  const at = (file: string): string => join(folder, file)
  mkdirSync(at('gateway'), { recursive: true })
  const member = { folder, member: 1, node: 1 }
  await createMemberKeys({ ...member, name, addresses: [ADDRESS], passphrase: 'old', cost })
  const rpc = { host: '127.0.0.1', port: 1 }
  const plan = {
    genesis: 'genesis.json',
    passphraseFile: '../old',
    listen: [ADDRESS],
    rpc,
    admin: rpc,
  }
  writeMemberConfigs({ ...member, ...plan })
  writeFileSync(
    at('gateway.yaml'),
    'version: 1\ncustodian: custodian.yaml\nfhir: { port: 1, url: "http://localhost" }\n',
  )
  const master = await masterKeyOf(loadCustodianConfig(at('custodian.yaml')), 'old', cost)
  return { at, master, gateway: await openMasterKey(at('gateway/key.json'), 'old', cost) }
}

t.test('keygen and member card give each key its own passphrase', async (t) => {
  const each =
    '--governance-passphrase-file g --operator-passphrase-file o --node-passphrase-file n'
  await run(t, `keygen --member a --number 1 --address ${ADDRESS} --out a ${each}`)
  const config = loadConfig(join(root, 'a/config.yaml'))
  const custodian = loadCustodianConfig(join(root, 'a/custodian.yaml'))
  t.equal(await keyPassphrase('node', config), 'n')
  t.equal(await keyPassphrase('operator', custodian), 'o')
  await readKeys(config.keystore, 'node', 'n')
  const governance = join(root, 'a/governance.json')
  await t.rejects(readGovernanceKey(governance, undefined, custodian), WRONG)
  t.equal((await readGovernanceKey(governance, join(root, 'g'), custodian)).length, 32)
  await run(t, `member card --renew node --from a --out next --member 1 --name a --node 2 ${each}`)
  await t.resolves(readKeys(join(root, 'next/node.json'), 'node', 'n'))
})

t.test('a setting wins over a credential, and a credential over the variable', async (t) => {
  const folder = t.testdir({ 'node-passphrase': 'credential', 'master-passphrase': 'own' })
  Object.assign(process.env, { CREDENTIALS_DIRECTORY: folder, STELE_PASSPHRASE: 'variable' })
  t.teardown(() => {
    delete process.env['CREDENTIALS_DIRECTORY']
    delete process.env['STELE_PASSPHRASE']
  })
  t.equal(await keyPassphrase('node', { passphraseFile: join(root, 'n') }), 'n')
  t.equal(await keyPassphrase('node', { passphraseCommand: ['echo', '$HOME; x'] }), '$HOME; x')
  t.equal(await keyPassphrase('node', {}), 'credential')
  t.equal(await keyPassphrase('operator', {}), 'variable')
  await t.rejects(keyPassphrase('node', { passphraseCommand: ['false'] }), 'no fallback')
  const keystore = join(folder, 'master.json')
  const master = await masterKeyOf({ keystore, dataDir: join(folder, 'keys') }, 'operator', cost)
  t.strictSame(await openMasterKey(keystore, 'own'), master)
})

t.test('a command that fails, hangs or prints too much is named without its output', async (t) => {
  const failed = (program: string, reason: RegExp) => ({
    code: 'PASSPHRASE_COMMAND_FAILED',
    details: { program, reason },
  })
  await t.rejects(runPassphraseCommand([join(root, 'absent')]), failed('absent', /ENOENT/))
  await t.rejects(runPassphraseCommand(['sleep', '600'], 20), failed('sleep', /within 20 ms/))
  await t.rejects(runPassphraseCommand(['printf', '%5000s']), failed('printf', /over 4096/))
  const error = await runPassphraseCommand(['sh', '-c', 'echo hunter2; exit 3']).catch((e) => e)
  t.match(error, failed('sh', /exit code 3/))
  t.notMatch(JSON.stringify([error.message, error.details]), 'hunter2')
  for (const passphraseCommand of [['true'], ['printf', 'a\\nb']]) {
    await t.rejects(keyPassphrase('node', { passphraseCommand }), { code: 'PASSPHRASE_INVALID' })
  }
})

t.test(
  'a configuration names a file or a command, and finds a program beside itself',
  async (t) => {
    const parse = (more: string) =>
      parseCustodianConfig(
        `{ version: 1, member: 1, genesis: g, rpc: "http://a", operator: o, dataDir: d, ${more} }`,
        '/etc/stele/custodian.yaml',
      )
    t.strictSame(parse('passphraseCommand: [./get, a/b]').passphraseCommand, [
      '/etc/stele/get',
      'a/b',
    ])
    t.throws(() => parse('masterPassphraseFile: f, masterPassphraseCommand: [get]'), {
      code: 'CONFIG_INVALID',
      details: { key: 'masterPassphraseCommand' },
    })
  },
)

t.test('the node and governance keys change alone, also behind a link', async (t) => {
  const { at } = await institution('alone')
  const keys = await readKeys(at('node.json'), 'node', 'old')
  renameSync(at('node.json'), at('real.json'))
  symlinkSync('real.json', at('node.json'))
  await run(t, 'key passphrase node alone/config.yaml --new-passphrase-file new')
  t.ok(lstatSync(at('node.json')).isSymbolicLink())
  t.strictSame(await readKeys(at('real.json'), 'node', 'new'), keys)
  await t.rejects(readKeys(at('node.json'), 'node', 'old'), WRONG)
  await run(
    t,
    'key passphrase governance alone/governance.json --passphrase-file old --new-passphrase-file g',
  )
  await t.resolves(readKeys(at('governance.json'), 'governance', 'g'))
  await t.resolves(readKeys(at('operator.json'), 'operator', 'old'))
})

t.test('the master and gateway keys follow the operator, also after an interruption', async (t) => {
  const { at, master, gateway } = await institution('all')
  const before = readFileSync(at('gateway/key.json'))
  const change = 'key passphrase operator all/custodian.yaml --new-passphrase-file new --json'
  await run(t, change)
  // As after a crash before the last file.
  writeFileSync(at('gateway/key.json'), before)
  const { files } = JSON.parse(await run(t, change))
  t.strictSame(
    files.map(({ state }) => state),
    ['already changed', 'already changed', 'changed'],
  )
  t.strictSame(await openMasterKey(at('custodian.key.json'), 'new'), master)
  t.strictSame(await openMasterKey(at('gateway/key.json'), 'new'), gateway)
})

t.test('a master key with its own passphrase keeps it', async (t) => {
  const { at, master } = await institution('own')
  await run(t, 'key passphrase master own/custodian.yaml --new-passphrase-file g')
  const said = await run(t, 'key passphrase operator own/custodian.yaml --new-passphrase-file new')
  t.match(said, /custodian.key.json +has another passphrase/)
  t.strictSame(await openMasterKey(at('custodian.key.json'), 'g'), master)
})

t.test('nothing changes if one of the files does not open', async (t) => {
  const { at } = await institution('none')
  const before = readFileSync(at('operator.json'))
  const change = 'key passphrase operator none/custodian.yaml --new-passphrase-file new'
  t.match(await run(t, `${change} --passphrase-file g`, 1), WRONG.code)
  writeFileSync(at('gateway/key.json'), '{}')
  t.match(await run(t, change, 1), 'KEYSTORE_MALFORMED')
  t.strictSame(readFileSync(at('operator.json')), before)
})
