/**
 * Renders rpc/calls/outcomes.json: the result codes and events of each call in the newest version
 * of its contract. They are read from the contracts' source (ADR 0172).
 */
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { parseAst } from 'rolldown/parseAst'
import { builtInRegistry } from '../../contracts/index.ts'
import { PROTOCOLS } from '../../contracts/protocols.ts'
import { RUNTIME_CODES } from '../../contracts/runtime/codes.ts'
import type { Contract } from '../../contracts/runtime/contract.ts'
import type { CallOutcomes, Outcomes } from '../../rpc/calls/catalogue.ts'
import { declare, literal, property, reach, type Term } from './reach.ts'
import { ROOT } from './sources.ts'

/** What a call's shared code can produce only for other calls. Tests fail if one of these occurs. */
const RULED_OUT: Readonly<Record<string, readonly string[]>> = {
  // The sender is always the patient herself.
  'consent.revoke': [
    'revokedFor',
    'CONSENT_UNKNOWN',
    'NOT_REPRESENTATIVE',
    'REFUSAL_OF_PATIENT',
    'PATIENT_SUSPENDED',
  ],
  // A round drops the events of its items.
  'charts.registerRound': ['changed'],
}

/** The top-level definitions of all contracts. Bundling gives each of them a name of its own. */
async function readDefinitions(): Promise<Term[]> {
  const { outputFiles } = await build({
    entryPoints: [fileURLToPath(new URL('contracts/index.ts', ROOT))],
    bundle: true,
    write: false,
    format: 'esm',
    platform: 'node',
    packages: 'external',
    conditions: ['stele-source'],
  })
  return [...declare(parseAst(outputFiles[0]!.text).body).values()]
}

function emittedEvent({ node, scope }: Term): string[] {
  if (node.type !== 'CallExpression' || node.callee.type !== 'MemberExpression') return []
  const method = node.callee.property
  if (method.type !== 'Identifier' || method.name !== 'emit') return []
  const name = literal({ node: node.arguments[0]!, scope })
  if (typeof name !== 'string') throw new Error('pass `emit` the name of its event as a literal')
  return [name]
}

function firstProtocol(contract: string, call: string): number {
  const hasCall = ({ name, calls }: Contract): boolean => name === contract && call in calls
  const fromGenesis = builtInRegistry().all()
  if (fromGenesis.some((each) => hasCall(each.contract))) return 1
  return PROTOCOLS.find((each) => [each, ...(each.brings ?? [])].some(hasCall))!.version
}

function findCallOutcomes(contract: Contract, call: string, source?: Term): CallOutcomes {
  const definition = property(property(source, 'calls'), call)
  const check = property(definition, 'check')
  const apply = property(definition, 'apply')
  if (check === undefined || apply === undefined)
    throw new Error(`cannot find ${contract.name}.${call}; define it as call({args, check, apply})`)
  const literals = new Set(
    reach(check).flatMap(({ node }) => (node.type === 'Literal' ? [node.value] : [])),
  )
  const isPossible = (name: string): boolean =>
    !RULED_OUT[`${contract.name}.${call}`]?.includes(name)
  return {
    protocol: firstProtocol(contract.name, call),
    events: [...new Set(reach(apply).flatMap(emittedEvent))].filter(isPossible).sort(),
    codes: Object.keys(contract.codes)
      .filter((code) => literals.has(code) && isPossible(code))
      .sort(),
  }
}

async function findOutcomes(): Promise<Outcomes> {
  const definitions = await readDefinitions()
  const registry = builtInRegistry()
  const contracts = registry.newest().map(({ name, version }) => {
    const contract = registry
      .contracts()
      .find((each) => each.name === name && each.version === version)!
    const source = definitions.find(
      (each) =>
        literal(property(each, 'name')) === name && literal(property(each, 'version')) === version,
    )
    const calls = Object.keys(contract.calls).map(
      (call) => [call, findCallOutcomes(contract, call, source)] as const,
    )
    const used = calls.flatMap(([, { codes }]) => codes).sort()
    const codes = Object.fromEntries(used.map((code) => [code, contract.codes[code]]))
    return [name, { codes, calls: Object.fromEntries(calls) }]
  })
  return { codes: RUNTIME_CODES, contracts: Object.fromEntries(contracts) }
}

let found: Promise<Outcomes> | undefined

/** Analyses the source once, for all the files that are generated from it. */
export const readOutcomes = (): Promise<Outcomes> => (found ??= findOutcomes())

export const renderOutcomes = async (): Promise<string> =>
  `${JSON.stringify(await readOutcomes(), undefined, 2)}\n`
