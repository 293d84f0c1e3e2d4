// Checks what a saved context fills in, what wins over it, and names that need no running node.
import { statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Command } from 'commander'
import * as fc from 'fast-check'
import t from 'tap'
import { createNetwork } from '../../cli/devnet/create-network.ts'
import { detailsOf, detailsOptions } from '../../cli/support/audit-details-file.ts'
import { DEFAULT_RPC } from '../../cli/support/command-options.ts'
import { institutionOptions, personOptions } from '../../cli/support/options/network-options.ts'
import {
  changeContexts,
  contextsPath,
  readContexts,
} from '../../cli/support/contexts/context-file.ts'
import { erasureOptions } from '../../cli/support/options/erasure-options.ts'
import * as references from '../../cli/support/names/references.ts'
import { withRpcOption } from '../../cli/support/rpc-connection.ts'
import { createWallet } from '../../client/wallet.ts'
import { KEYSTORE_TEST_COST } from '../../keystore/keystore.ts'
import { saveWallet } from '../../keystore/wallet-store.ts'
import { toHex } from '../../primitives/bytes.ts'
import { CommandLine } from '../helpers/command-lines.ts'

const folder = t.testdir()
const file = join(folder, 'settings', 'contexts.json')
const cli = new CommandLine(folder, { STELE_CONTEXTS: file })
t.teardown(() => cli.stop())

/** No test here sends a request, so these URLs are only compared. */
const NODES = ['http://a.invalid', 'http://b.invalid']
const id = (byte: number) => new Uint8Array(32).fill(byte)
const passphraseFile = join(folder, 'passphrase')
writeFileSync(passphraseFile, 'open sesame\n')

const [ours, other] = await Promise.all(
  ['ours', 'other'].map((network) =>
    createNetwork({
      network,
      kind: 'development',
      directory: join(folder, network),
      timeMs: 1,
      cost: KEYSTORE_TEST_COST,
      members: ['city', 'lake', 'north'].map((name, i) => ({
        name,
        node: { host: '127.0.0.1', p2p: 1 + i, rpc: 11 + i, admin: 21 + i },
      })),
    }),
  ),
)

async function walletOf(name: string, chain: Uint8Array, accounts: Record<number, Uint8Array>) {
  const wallet = createWallet({ chain })
  for (const [member, account] of Object.entries(accounts)) {
    wallet.setAccount(wallet.addRelation(Number(member)).index, account, { checked: true })
  }
  const path = join(folder, `${name}.json`)
  await saveWallet(path, wallet, 'open sesame', { cost: KEYSTORE_TEST_COST })
  return path
}
const ana = await walletOf('ana', ours!.chain, { 1: id(0xa1), 2: id(0xa2) })
const rao = await walletOf('rao', ours!.chain, { 2: id(0xb1) })
const stranger = await walletOf('stranger', other!.chain, { 1: id(0xc1) })

/** The options that a command built by `build` sees, and what it says on standard error. */
async function parse(build: (command: Command) => Command, args: string[], env = {}) {
  const command = build(new Command('grant').exitOverride().configureOutput({ writeErr() {} }))
  const before = process.env
  const { write } = process.stderr
  let said = ''
  process.env = { ...before, STELE_CONTEXTS: file, ...env }
  process.stderr.write = (text) => Boolean((said += String(text)))
  try {
    await command.action(() => {}).parseAsync(args, { from: 'user' })
    const options = command.opts()
    return { ...options, said, ...(options['reason'] && { stated: detailsOf(options as never) }) }
  } finally {
    process.env = before
    process.stderr.write = write
  }
}

t.test('without a context the options are required, as before', async (t) => {
  await t.rejects(parse(personOptions, []), { message: /required option '--wallet <file>'/ })
  await t.rejects(parse(institutionOptions, []), { message: /required option '--config <file>'/ })
  await t.rejects(parse(personOptions, ['--as', 'ana']), { code: 'USAGE_CONTEXT' })
  t.match(await parse(personOptions, ['--wallet', ana]), { rpc: [DEFAULT_RPC], said: /^$/ })
})

t.test('stele context saves a network with its people and institutions', async (t) => {
  const secret = ['--passphrase-file', 'passphrase']
  for (const args of [
    ['set', 'region', '--genesis', 'ours/genesis.json', '--rpc', ...NODES],
    ['add', 'ana', '--wallet', 'ana.json', '--full-name', 'Ana Müller', ...secret],
    ['add', 'rao', '--wallet', 'rao.json', '--full-name', 'Dr Ana Rao', ...secret],
    ['add', 'lake', '--config', 'ours/lake/custodian.yaml'],
  ]) {
    t.match(await cli.run('context', ...args), { code: 0 }, args.join(' '))
  }
  t.equal(statSync(file).mode & 0o777, 0o600)
  t.match(JSON.parse((await cli.run('context', 'show', '--json')).stdout), {
    name: /^region$/,
    chain: toHex(ours!.chain),
    person: 'ana',
    institution: 'lake',
  })
  t.match((await cli.run('context', 'list')).stdout, /^\* +region +ana +lake +http/m)
  t.match(await cli.run('wallet', 'show', '--as', 'rao'), { code: 0, stdout: toHex(id(0xb1)) })

  for (const args of [
    ['add', 'eve', '--wallet', 'stranger.json', ...secret],
    ['add', 'city', '--config', 'other/city/custodian.yaml'],
    ['set', 'region', '--genesis', 'other/genesis.json', '--rpc', ...NODES],
    ['use', 'nowhere'],
    ['use', '--as', 'nobody'],
  ]) {
    t.match(await cli.run('context', ...args), { code: 2, stderr: /USAGE_CONTEXT/ }, args.join(' '))
  }
})

t.test('a context fills in what is left out, and says so', async (t) => {
  t.match(await parse(personOptions, []), {
    rpc: NODES,
    genesis: ours!.genesisPath,
    wallet: ana,
    passphraseFile,
    said: 'using context region as ana\n',
  })
  t.match(await parse(personOptions, ['--as', 'rao']), { wallet: rao })
  t.match(await parse(personOptions, ['--wallet', rao]), { rpc: NODES, passphraseFile })
  t.match(await parse(institutionOptions, []), { config: ours!.members[1]!.custodian, rpc: NODES })
  t.match(await parse(withRpcOption, []), { rpc: NODES[0] })
  t.match(await parse(personOptions, ['--context', 'region']), { said: /^$/ })
  await t.rejects(parse(personOptions, ['--as', 'lake']), { details: { choices: ['ana', 'rao'] } })
})

t.test('an erasure has no default actor, and --as names a person or an institution', async (t) => {
  t.match(await parse(erasureOptions, []), { wallet: undefined, config: undefined })
  t.match(await parse(erasureOptions, ['--as', 'ana']), { wallet: ana, config: undefined })
  t.match(await parse(erasureOptions, ['--as', 'lake']), {
    wallet: undefined,
    config: ours!.members[1]!.custodian,
  })
})

t.test('flags and environment variables win', async (t) => {
  const url = 'http://c.invalid'
  t.match(await parse(personOptions, ['--passphrase-file', 'x']), { passphraseFile: 'x' })
  t.notOk('passphraseFile' in (await parse(personOptions, [], { STELE_PASSPHRASE: 'x' })))
  t.strictSame(await parse(withRpcOption, [], { STELE_RPC: url }), { said: '' })
  t.strictSame(await parse(withRpcOption, ['--rpc', url]), { rpc: url, said: '' })
  t.strictSame(await parse(institutionOptions, ['--config', 'x.yaml']), {
    config: 'x.yaml',
    rpc: [],
    said: '',
  })
  const complete = await parse(personOptions, ['--wallet', ana, '--rpc', url])
  t.match(complete, { rpc: [url], genesis: undefined, said: /^$/ })
})

t.test('a context is never mixed with another network', async (t) => {
  t.strictSame(await parse(personOptions, ['--wallet', stranger]), {
    wallet: stranger,
    rpc: [DEFAULT_RPC],
    relation: 0,
    said: '',
  })
  const foreign = ['--genesis', other!.genesisPath]
  await t.rejects(parse(personOptions, foreign), { message: /required option '--wallet/ })
  await t.rejects(parse(personOptions, [...foreign, '--as', 'ana']), {
    code: 'USAGE_CONTEXT',
    message: /--genesis belongs to another network/,
  })
  await t.rejects(
    parse(institutionOptions, ['--context', 'region', '--config', other!.members[0]!.custodian]),
    { message: /--config belongs to another network/ },
  )
})

t.test('a damaged file stops only the commands that need it', async (t) => {
  const env = { STELE_CONTEXTS: join(folder, 'damaged.json') }
  writeFileSync(env.STELE_CONTEXTS, '{"current": 5}')
  await t.rejects(parse(personOptions, [], env), { code: 'CONTEXT_FILE_INVALID' })
  t.match(await parse(personOptions, ['--wallet', ana], env), { wallet: ana, said: /^warning: / })
})

t.test('names of the context and of members become ids', async (t) => {
  const resolve = async (parser: (value: string) => unknown, text: string) => {
    const build = (command: Command) => personOptions(command).option('--x <x>', '', parser)
    return ((await parse(build, ['--as', 'rao', '--x', text])) as { x?: unknown }).x
  }
  const { accountId, memberNumber, ownAccountId, patientId } = references
  t.strictSame(await resolve(accountId, 'rao'), id(0xb1))
  t.strictSame(await resolve(accountId, 'ana@city'), id(0xa1))
  t.strictSame(await resolve(ownAccountId, 'ana'), id(0xa2))
  await t.rejects(resolve(patientId, 'ana'), { code: 'USAGE_NAME_AMBIGUOUS' })
  t.equal(await resolve(memberNumber, 'north'), 3)
  await t.rejects(resolve(accountId, 'ana'), {
    code: 'USAGE_NAME_AMBIGUOUS',
    message: /a1a1 +Ana Müller@city\n.*a2a2 +Ana Müller@lake$/,
  })
  await t.rejects(resolve(accountId, 'rao@city'), { code: 'USAGE_NAME_UNKNOWN' })
  t.match(await parse(personOptions, ['--relation', 'lake']), { relation: 1 })
})

t.test('--reason states the name that the context has for the wallet', async (t) => {
  const build = (command: Command) => detailsOptions(personOptions(command))
  t.match(await parse(build, ['--as', 'rao', '--reason', 'follow-up']), {
    stated: { who: 'Dr Ana Rao', reason: 'follow-up', device: /./ },
  })
  t.throws(() => detailsOf({ wallet: rao }), { code: 'USAGE_DETAILS' })
})

t.test('a full id is never looked up, and a prefix needs four digits', async (t) => {
  const bytes = fc.uint8Array({ minLength: 32, maxLength: 32 })
  const property = fc.property(bytes, fc.integer({ min: 4, max: 63 }), (value, length) => {
    const prefix = toHex(value).slice(0, length)
    return (
      toHex(references.consentId(toHex(value)) as Uint8Array) === toHex(value) &&
      references.consentId(prefix) instanceof references.Reference &&
      references.prefixOf(`${prefix.toUpperCase()}…`) === prefix
    )
  })
  await t.resolves(fc.assert(property, { seed: 1 }))
  t.throws(() => references.consentId('abc'), /at least its first 4/)
  t.throws(() => references.memberNumber('0'), /Expected an integer/)
})

t.test('changes made at the same time are all kept, and delete ends a context', async (t) => {
  const copy = (name: string) =>
    changeContexts(
      (saved) => ({ ...saved, contexts: [...saved.contexts, { ...saved.contexts[0]!, name }] }),
      file,
    )
  await Promise.all(['a', 'b', 'c'].map(copy))
  t.match(await cli.run('context', 'delete', 'region'), { code: 0 })
  const { current, contexts } = readContexts(file)
  t.strictSame([current, contexts.map(({ name }) => name).sort()], [null, ['a', 'b', 'c']])
})

t.test('the file is named by the environment', async (t) => {
  t.equal(contextsPath({ XDG_CONFIG_HOME: '/x' }), '/x/stele/contexts.json')
  t.equal(contextsPath({ XDG_CONFIG_HOME: '/x', STELE_CONTEXTS: '/y.json' }), '/y.json')
  t.match(contextsPath(), /stele-home-/, 'tests never use the real home folder')
})
