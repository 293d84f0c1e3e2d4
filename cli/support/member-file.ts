import { writeFileSync } from 'node:fs'
import { fromJson, toJson } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { chainIdOf, checkGenesis, DEFAULT_PARAMETERS, genesisSchema, PRODUCTION_PARAMETERS } from '../../primitives/genesis.ts'
import type { Genesis, GenesisMember } from '../../primitives/genesis.ts'
import { NEWEST_PROTOCOL } from '../../primitives/protocol.ts'
import { readTextFile } from '../../host/text.ts'

const FORMAT = 'stele-member'
const FILE_BYTES_MAX = 64 * 1024

/** The public descriptor of an institution, which it hands to whoever composes genesis: public keys, the certified node, its addresses. Nothing secret. */
export function memberFileText(member: GenesisMember): string {
  return `${JSON.stringify({ format: FORMAT, version: 1, member: memberJson(member) }, null, 2)}\n`
}

export function writeMemberFile(path: string, member: GenesisMember): void {
  writeFileSync(path, memberFileText(member), { flag: 'wx', mode: 0o644 })
}

/** A genesis around this one member: the codec speaks of whole genesis files. */
function around(members: readonly GenesisMember[], network = 'x'): Genesis {
  return { v: NEWEST_PROTOCOL, network, kind: 'production', timeMs: 0n, parameters: DEFAULT_PARAMETERS, members: [...members] }
}

function memberJson(member: GenesisMember): unknown {
  return (toJson(genesisSchema, around([member])) as { members: unknown[] }).members[0]
}

/** The line that a JSON syntax error names, if any. The rest of its message may quote the file. */
function placeOf(error: unknown): { readonly line?: number } {
  const found = /\(line (\d+) column \d+\)$/.exec(String(error))
  return found === null ? {} : { line: Number(found[1]) }
}

/** Reads one descriptor strictly. `MEMBER_FILE_INVALID` names file, path and rule; whether the members fit together is for `composeGenesis`. */
export function readMemberFile(path: string): GenesisMember {
  const refuse = (rule: string, details: Readonly<Record<string, unknown>> = {}, cause?: unknown): SteleError => new SteleError({ code: 'MEMBER_FILE_INVALID', message: 'this is no descriptor of a member; it is the member.json that stele keygen wrote', details: { file: path, rule, ...details }, cause })
  let value: unknown
  try {
    const text = readTextFile(path)
    if (text.length > FILE_BYTES_MAX) throw refuse('must be small')
    value = JSON.parse(text)
  } catch (cause) {
    if (cause instanceof SteleError) throw cause
    throw refuse(errorCode(cause) === undefined ? 'must be JSON' : `must be readable (${errorCode(cause)})`, placeOf(cause), cause)
  }
  const { format, version, member, ...rest } = (typeof value === 'object' && value !== null ? value : {}) as { readonly format?: unknown; readonly version?: unknown; readonly member?: unknown }
  if (format !== FORMAT || version !== 1 || Object.keys(rest).length > 0) throw refuse(`must be a ${FORMAT} of version 1 with no other members`)
  const empty = toJson(genesisSchema, around([])) as Record<string, unknown>
  try {
    return fromJson(genesisSchema, { ...empty, members: [member] } as never).members[0]!
  } catch (cause) {
    if (!(cause instanceof SteleError)) throw cause
    throw refuse(String(cause.details['rule']), { path: String(cause.details['path']).replace(/^members\.?\[?0\]?\.?/, '') }, cause)
  }
}

/**
 * Genesis of the members in the order of their numbers, which must be 1 to n, each once, since every governance key certified its node under that number.
 * Throws `GENESIS_INVALID` naming the rule.
 */
export function composeGenesis(network: string, kind: Genesis['kind'], timeMs: number, members: readonly GenesisMember[], policy?: Genesis['policy']): { readonly genesis: Genesis; readonly chain: Uint8Array } {
  const parameters = kind === 'production' ? PRODUCTION_PARAMETERS : DEFAULT_PARAMETERS
  const genesis: Genesis = { ...around([...members].sort((a, b) => a.member - b.member), network), kind, timeMs: BigInt(timeMs), parameters, ...(policy && { policy }) }
  checkGenesis(genesis)
  return { genesis, chain: chainIdOf(genesis) }
}
