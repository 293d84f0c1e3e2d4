/** Saves the context of a running `stele up`, and withdraws it when the network stops. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { equalBytes, fromHex } from '../../primitives/bytes.ts'
import { changeContexts, readContexts, withNamed } from '../support/contexts/context-file.ts'
import type { Context } from '../support/contexts/context-file.ts'
import { chainOfGenesis } from '../support/contexts/context-options.ts'
import { removeIfAbandoned } from './sample-network.ts'
import type { SampleNetwork } from './sample-network.ts'

const OWN_NAME = /^dev(?:-\d+)?$/

export interface SavedContext {
  readonly name: string
  readonly file: string
  /** Makes the earlier context current again, and deletes that of a temporary network. */
  withdraw(): Promise<void>
}

/** Saves the network as `dev`, or `dev-2` if another has that name, and makes it current. */
export async function saveContext(network: SampleNetwork, file: string): Promise<SavedContext> {
  for (const { name, genesis } of readContexts(file).contexts) {
    if (OWN_NAME.test(name)) await removeIfAbandoned(dirname(genesis))
  }
  let name = 'dev'
  let before: string | null = null
  await changeContexts((saved) => {
    const contexts = saved.contexts.filter(
      (each) => !OWN_NAME.test(each.name) || existsSync(each.genesis),
    )
    const own = contexts.find(
      (each) => OWN_NAME.test(each.name) && each.genesis === network.genesis,
    )
    for (let n = 2; contexts.some((each) => each !== own && each.name === name); n++)
      name = `dev-${n}`
    name = own?.name ?? name
    before = saved.current === name ? null : saved.current
    return { current: name, contexts: withNamed(contexts, contextOf(network, name, own)) }
  }, file)

  const withdraw = (): Promise<void> =>
    changeContexts((saved) => {
      const contexts = saved.contexts.filter((each) => !network.isTemporary || each.name !== name)
      const earlier = contexts.some((each) => each.name === before) ? before : null
      return { current: saved.current === name ? earlier : saved.current, contexts }
    }, file)
  return { name, file, withdraw }
}

/** The people that the user added and the defaults that they chose survive a restart. */
function contextOf(network: SampleNetwork, name: string, earlier: Context | undefined): Context {
  const { nodes, genesis } = network
  const chain = fromHex(chainOfGenesis(genesis))
  if (earlier !== undefined && equalBytes(earlier.chain, chain)) return earlier
  const people = network.people.map(({ name, fullName, wallet, passphraseFile, accounts }) => ({
    name,
    fullName,
    wallet,
    passphraseFile,
    accounts: accounts.map(({ member, account }) => ({ member, account: fromHex(account) })),
  }))
  const institutions = nodes.map((node) => ({
    name: node.name,
    config: join(node.folder, 'custodian.yaml'),
  }))
  const rpc = nodes.map((node) => node.rpc)
  const defaults = { person: people[0]!.name, institution: institutions[0]!.name }
  return { name, chain, rpc, genesis, ...defaults, people, institutions }
}
