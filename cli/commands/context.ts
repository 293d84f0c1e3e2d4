// `stele context`: saves where a network is and who acts on it, so that commands need no flags.
import { resolve } from 'node:path'
import { InvalidArgumentError, Option } from 'commander'
import type { Command } from 'commander'
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { collect, unlockWallet } from '../support/command-options.ts'
import {
  changeContexts,
  contextsPath,
  findContext,
  NAME_PATTERN,
  readContexts,
  withNamed,
} from '../support/contexts/context-file.ts'
import type { Context, SavedContexts } from '../support/contexts/context-file.ts'
import { chainOfGenesis } from '../support/contexts/context-options.ts'
import { print, printJson, say, table } from '../support/output.ts'
import { urlOf } from '../support/rpc-connection.ts'

interface AddOptions {
  readonly context?: string
  readonly wallet?: string
  readonly passphraseFile?: string
  readonly fullName?: string
  readonly config?: string
}

const EXAMPLES = `
Examples:
  stele context set region --genesis genesis.json --rpc https://a.example https://b.example
  stele context add rao --wallet rao.json --full-name 'Dr Priya Rao'
  stele context add lake-clinic --config lake-clinic/custodian.yaml
  stele context use dev --as rao
  stele context show

Commands take the options that you leave out from the current context. Flags and environment
variables win. The contexts are in the file STELE_CONTEXTS (default: ~/.config/stele/contexts.json).`

export function register(program: Command): void {
  const context = program
    .command('context')
    .description('save a network and who you are on it, so that commands need fewer options')
    .addHelpText('after', EXAMPLES)
  const command = (name: string, description: string): Command =>
    context.command(name).description(description).addHelpText('after', EXAMPLES)

  command('list', 'list the saved contexts').option('--json', 'print JSON').action(list)
  command('show', "show a context's nodes, people and institutions")
    .argument('[name]', 'the context (default: the current one)')
    .option('--json', 'print JSON')
    .action(show)
  command('set', 'save a network as a context, or change its nodes, and make it current')
    .argument('<name>', 'name for the context', parseName)
    .requiredOption('--genesis <file>', "the network's genesis file, from a source you trust")
    .requiredOption('--rpc <url...>', 'node URLs, of several institutions', collect(urlOf))
    .action(set)
  command('add', 'add a person or an institution to a context; the first becomes the default')
    .argument('<name>', 'short name, for --as', parseName)
    .addOption(new Option('--wallet <file>', "the person's wallet").conflicts('config'))
    .option('--passphrase-file <file>', "file with the wallet's passphrase; the path is saved")
    .option('--full-name <text>', "the person's name, as stated in requests for access")
    .option('--config <file>', "the institution's custodian configuration (custodian.yaml)")
    .option('--context <name>', 'the context (default: the current one)')
    .action(add)
  command('use', 'make a context current, or choose who acts by default')
    .argument('[name]', 'the context (default: the current one)')
    .option('--as <name>', 'person or institution that acts when a command has no --as')
    .action(use)
  command('unset', 'stop using the current context; it stays saved').action(async () => {
    await changeContexts((saved) => ({ ...saved, current: null }))
    print('no context is current')
  })
  command('delete', 'delete a saved context; wallets and data are kept')
    .argument('<name>', 'the context')
    .action(remove)
}

function parseName(value: string): string {
  if (NAME_PATTERN.test(value)) return value
  throw new InvalidArgumentError('Expected up to 64 lower-case letters, digits, ".", "_" or "-".')
}

const contextError = (message: string): SteleError =>
  new SteleError({ code: 'USAGE_CONTEXT', message })

function requireContext(saved: SavedContexts, name: string | undefined): Context {
  const context = findContext(saved, name)
  if (context === undefined) throw contextError('no context is current')
  return context
}

function list({ json }: { readonly json?: boolean }): void {
  const { current, contexts } = readContexts()
  if (json === true) return printJson({ file: contextsPath(), current, contexts })
  if (contexts.length === 0) return say('no saved contexts; see `stele context --help`')
  const rows = contexts.map(({ name, rpc, person, institution }) => [
    name === current ? '*' : '',
    name,
    person ?? '',
    institution ?? '',
    rpc.join(' '),
  ])
  print(table([['CURRENT', 'NAME', 'PERSON', 'INSTITUTION', 'NODES'], ...rows]))
}

function show(name: string | undefined, { json }: { readonly json?: boolean }): void {
  const context = requireContext(readContexts(), name)
  if (json === true) return printJson(context)
  const { rpc, genesis, people, institutions } = context
  const mark = (actor: string): string =>
    actor === context.person || actor === context.institution ? '*' : ''
  print(`context  ${context.name}\nnodes    ${rpc.join(' ')}\ngenesis  ${genesis}\n`)
  print(
    table([
      ['DEFAULT', '--as', 'NAME', 'FILE'],
      ...people.map((each) => [mark(each.name), each.name, each.fullName ?? '', each.wallet]),
      ...institutions.map((each) => [mark(each.name), each.name, '', each.config]),
    ]),
  )
}

async function set(name: string, options: { genesis: string; rpc: string[] }): Promise<void> {
  const chain = fromHex(chainOfGenesis(options.genesis))
  await changeContexts(({ contexts }) => {
    const before = contexts.find((each) => each.name === name)
    if (before !== undefined && !equalBytes(before.chain, chain)) {
      throw contextError(
        `the context "${name}" is about another network; delete it or choose a new name`,
      )
    }
    const actors = before ?? { person: null, institution: null, people: [], institutions: [] }
    const context = { ...actors, name, chain, rpc: options.rpc, genesis: resolve(options.genesis) }
    return { current: name, contexts: withNamed(contexts, context) }
  })
  print(`context ${name} is saved and current`)
}

async function add(name: string, options: AddOptions): Promise<void> {
  const target = requireContext(readContexts(), options.context)
  const { chain, addTo } = await readActor(name, options)
  if (chain !== toHex(target.chain)) {
    throw contextError(`the file belongs to another network than the context "${target.name}"`)
  }
  await changeContexts((saved) => ({
    ...saved,
    contexts: withNamed(saved.contexts, addTo(requireContext(saved, target.name))),
  }))
  print(`context ${target.name} now has ${name}; act with --as ${name}`)
}

async function readActor(
  name: string,
  { wallet: path, passphraseFile, fullName, config }: AddOptions,
): Promise<{ readonly chain: string; readonly addTo: (context: Context) => Context }> {
  if (config !== undefined) {
    const { loadCustodianConfig } = await import('../../custodian-api/config/config.ts')
    return {
      chain: chainOfGenesis(loadCustodianConfig(config).genesis),
      addTo: (context) => ({
        ...context,
        institution: context.institution ?? name,
        institutions: withNamed(context.institutions, { name, config: resolve(config) }),
      }),
    }
  }
  if (path === undefined)
    throw contextError('give --wallet for a person, or --config for an institution')
  const { wallet } = await unlockWallet({ wallet: path, ...(passphraseFile && { passphraseFile }) })
  const person = {
    name,
    fullName: fullName ?? null,
    wallet: resolve(path),
    passphraseFile: passphraseFile === undefined ? null : resolve(passphraseFile),
    accounts: wallet.relations.flatMap(({ member, account }) =>
      account === undefined ? [] : [{ member, account }],
    ),
  }
  return {
    chain: toHex(wallet.chain),
    addTo: (context) => ({
      ...context,
      person: context.person ?? name,
      people: withNamed(context.people, person),
    }),
  }
}

async function use(name: string | undefined, { as }: { readonly as?: string }): Promise<void> {
  const { name: current } = requireContext(readContexts(), name)
  await changeContexts((saved) => {
    const context = requireContext(saved, current)
    const has = (actors: readonly { readonly name: string }[]): boolean =>
      actors.some((each) => each.name === as)
    const isPerson = has(context.people)
    const isInstitution = has(context.institutions)
    if (as !== undefined && !isPerson && !isInstitution) {
      throw contextError(`the context "${current}" has no person or institution named "${as}"`)
    }
    const defaults = {
      ...(isPerson && { person: as! }),
      ...(isInstitution && { institution: as! }),
    }
    return { current, contexts: withNamed(saved.contexts, { ...context, ...defaults }) }
  })
  print(`using context ${current}${as === undefined ? '' : ` as ${as}`}`)
}

async function remove(name: string): Promise<void> {
  await changeContexts((saved) => {
    const context = requireContext(saved, name)
    return {
      current: saved.current === name ? null : saved.current,
      contexts: saved.contexts.filter((each) => each !== context),
    }
  })
  print(`context ${name} is deleted`)
}
