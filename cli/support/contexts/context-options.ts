/**
 * Fills in the options that a command line leaves out from a saved context, before the command
 * runs. Flags and environment variables win. If they name another network, the context is not used.
 */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { Option } from 'commander'
import type { Command } from 'commander'
import { fetchChain } from '../../../client/chain.ts'
import { fallback } from '../../../client/transports/fallback.ts'
import { nodeTransports } from '../../../institution/core/node-transports.ts'
import { readGenesis } from '../../../host/genesis-file.ts'
import { parseKeystore } from '../../../keystore/format.ts'
import { readKeystore } from '../../../keystore/keystore.ts'
import { PASSPHRASE_VARIABLE } from '../../../keystore/passphrase.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { chainIdOf } from '../../../primitives/genesis.ts'
import { actorOf, type Context } from './context-file.ts'
import { say } from '../output.ts'
import { type ContextNeeds, type ContextSelection, selectedContext } from './context-selection.ts'

export const RPC_VARIABLE = 'STELE_RPC'

/** Commands that change nothing. All others say which context they used. */
const READ_ONLY =
  /^(?:list|show|status|audit|alerts|log|notices|reviews|explain|keys|history|wait|parameters|receipt|patients|balance|statement|address|vouchers|erasures)$/

const ACTOR_FLAGS = {
  person: ['wallet'],
  institution: ['config'],
  either: ['wallet', 'config'],
  anyone: ['wallet', 'config'],
}

/** Adds `--context` and `--as` to a command, and resolves the names among its options. */
export function contextOptions(command: Command, needs: ContextNeeds): Command {
  const { actor } = needs
  if (actor !== undefined) {
    const who = actor === 'either' || actor === 'anyone' ? 'person or institution' : actor
    const help = `act as this ${who} of the context; \`stele context show\` lists them`
    command.addOption(new Option('--as <name>', help).conflicts(ACTOR_FLAGS[actor]))
  }
  return command
    .option('--context <name>', 'saved context for the options left out (default: the current one)')
    .hook('preAction', async (_, running) => {
      if (running !== command) return
      await fillIn(command, needs)
      const { resolveReferences } = await import('../names/resolve-references.ts')
      await resolveReferences(command, needs)
    })
}

async function fillIn(command: Command, needs: ContextNeeds): Promise<void> {
  const given = givenOptions(command, needs)
  const { as, wallet, config } = given
  const context = await usableContext(given)
  let actor =
    as !== undefined || (needs.isActorNeeded?.(command.opts()) ?? true) ? needs.actor : undefined
  if (actor !== undefined && command.options.some(({ long }) => long === '--config')) {
    const isNamed = context?.institutions.some(({ name }) => name === as?.toLowerCase()) === true
    if (config !== undefined || isNamed) actor = 'institution'
  }
  if (actor === 'anyone') {
    const isPerson =
      (as ?? wallet) !== undefined || (context?.institution === null && context.person !== null)
    actor = isPerson ? 'person' : 'institution'
  }
  if (actor === 'either') actor = as === undefined ? undefined : 'person'
  const filled = context === undefined ? {} : valuesFrom(context, given, needs, actor)
  // An institution has its own node, and no default fallback.
  if (actor === 'institution' && given.rpc === undefined) command.setOptionValue('rpc', [])
  for (const [key, value] of Object.entries(filled)) {
    command.setOptionValueWithSource(key, value, 'config')
  }

  if (actor !== undefined && needs.isActorNeeded === undefined) {
    if ((wallet ?? config ?? filled.wallet ?? filled.config) === undefined) {
      command.error(
        `error: required option '--${ACTOR_FLAGS[actor][0]} <file>' not specified, and no ` +
          `saved context names a default ${actor} on this network; see \`stele context --help\``,
      )
    }
  }
  const isChosen = (filled.rpc ?? filled.as) !== undefined && given.context === undefined
  if (isChosen && !READ_ONLY.test(command.name())) {
    say(`using context ${context!.name}${filled.as === undefined ? '' : ` as ${filled.as}`}`)
  }
}

/** The options that the user gave, without defaults. */
function givenOptions(command: Command, { nodes }: ContextNeeds): ContextSelection {
  const { rpc, ...others } = command.opts<ContextSelection>()
  if (command.getOptionValueSource('rpc') === 'cli') return { ...others, rpc: rpc! }
  const variable = nodes === 'one' ? process.env[RPC_VARIABLE] : undefined
  return { ...others, ...(variable !== undefined && { rpc: variable }) }
}

/** The selected context, unless the given options name another network or need nothing from it. */
async function usableContext(given: ContextSelection): Promise<Context | undefined> {
  const isAsked = (given.context ?? given.as) !== undefined
  if (!isAsked && (given.config !== undefined || typeof given.rpc === 'string')) return undefined

  const context = selectedContext(given)
  if (context === undefined) {
    if (!isAsked) return undefined
    throw new SteleError({ code: 'USAGE_CONTEXT', message: '--as needs a saved context' })
  }
  const foreign = await foreignOption(context, given)
  if (foreign === undefined) return context
  if (!isAsked) return undefined
  throw new SteleError({
    code: 'USAGE_CONTEXT',
    message: `${foreign} belongs to another network than the context "${context.name}"`,
  })
}

/** The first given option that belongs to another chain. Only the last resort asks a node. */
async function foreignOption(
  context: Context,
  given: ContextSelection,
): Promise<string | undefined> {
  const { wallet, config, genesis, rpc } = given
  const chains = new Map<string, string | undefined>()
  if (genesis !== undefined) chains.set('--genesis', chainOfGenesis(genesis))
  if (wallet !== undefined && existsSync(wallet)) {
    chains.set('--wallet', parseKeystore(await readKeystore(wallet)).public['chain'])
  }
  if (config !== undefined) {
    const { loadCustodianConfig } = await import('../../../custodian-api/config/config.ts')
    chains.set('--config', chainOfGenesis(loadCustodianConfig(config).genesis))
  }
  if (chains.size === 0 && rpc !== undefined) {
    const { id } = await fetchChain(fallback(nodeTransports([rpc].flat())))
    chains.set(`the node at ${[rpc].flat()[0]}`, toHex(id))
  }
  return [...chains].find(([, chain]) => chain !== toHex(context.chain))?.[0]
}

export const chainOfGenesis = (path: string): string => toHex(chainIdOf(readGenesis(path)))

function valuesFrom(
  context: Context,
  given: ContextSelection,
  { nodes }: ContextNeeds,
  actor: 'person' | 'institution' | undefined,
): ContextSelection {
  if (nodes === 'one') return given.rpc === undefined ? { rpc: context.rpc[0]! } : {}
  const rpc = given.rpc === undefined ? { rpc: context.rpc, addsAnnounced: true } : {}
  if (actor === 'institution') {
    if (given.config !== undefined) return {}
    const found = actorOf(context.institutions, given.as ?? context.institution, context, actor)
    return { ...rpc, ...(found && { as: found.name, config: found.config }) }
  }

  const { wallet } = given
  const person =
    wallet === undefined
      ? actor && actorOf(context.people, given.as ?? context.person, context, actor)
      : context.people.find((each) => each.wallet === resolve(wallet))
  const hasPassphrase = (given.passphraseFile ?? process.env[PASSPHRASE_VARIABLE]) !== undefined
  const passphraseFile = hasPassphrase ? null : (person?.passphraseFile ?? null)
  const signer = {
    ...(person && wallet === undefined && { as: person.name, wallet: person.wallet }),
    ...(passphraseFile !== null && { passphraseFile }),
  }

  if (nodes === 'if named' && (given.rpc ?? given.genesis) === undefined) return signer
  // With both of these flags nobody has compared the nodes' chain yet; the command does that.
  const isComplete = given.rpc !== undefined && wallet !== undefined && existsSync(wallet)
  const genesis = given.genesis === undefined && !isComplete ? { genesis: context.genesis } : {}
  return { ...signer, ...rpc, ...genesis }
}

/** The genesis file of the current context, for a command that verifies offline. */
export function contextGenesis(): string | undefined {
  const context = selectedContext({})
  if (context !== undefined) say(`using the genesis file of context ${context.name}`)
  return context?.genesis
}
