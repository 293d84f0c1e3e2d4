/** Describes every contract call, for `rpc.discover` and for the pages in docs/reference/calls/. */
import { CALLERS, callersOf } from '../../primitives/authority/authority-callers.ts'
import { AUTHORITY } from '../../primitives/authority/authority.ts'
import {
  callSchema,
  eventSchema,
  LICENCES,
  ROLES,
  SPECIALTIES,
} from '../../primitives/calls/index.ts'
import { encode, fromJson, toHex, type JsonValue } from '../../primitives/codec.ts'
import { pascalCase } from '../schema-titles.ts'
import examples from './examples.json' with { type: 'json' }
import { jsonSchema, objectSchema, type CodecJsonSchema } from './json-schema.ts'
import { MEANINGS } from './meanings.ts'
import generatedOutcomes from './outcomes.json' with { type: 'json' }
import { SUMMARIES } from './summaries.ts'

type ByName<T> = Readonly<Record<string, T>>

export interface CallOutcomes {
  /** The first protocol that has the call. */
  readonly protocol: number
  readonly events: readonly string[]
  readonly codes: readonly string[]
}

/** The content of outcomes.json, which `npm run docs` writes. `codes` map codes to meanings. */
export interface Outcomes {
  readonly codes: ByName<string>
  readonly contracts: ByName<{
    readonly codes: ByName<string>
    readonly calls: ByName<CallOutcomes>
  }>
}

/** One row of the table of authority. `when` tells the rows of one call apart. */
export interface CallerRule {
  readonly anyOf: readonly string[]
  readonly when?: string
  readonly note?: string
}

export interface CallDescription extends CallOutcomes {
  readonly summary: string
  readonly callers: readonly CallerRule[]
  readonly args: CodecJsonSchema
  readonly example: { readonly args: JsonValue; readonly bytes: string }
}

export interface ContractDescription {
  readonly calls: ByName<CallDescription>
  readonly events: ByName<CodecJsonSchema>
  readonly codes: ByName<string>
}

export interface Catalogue {
  readonly encoding: readonly string[]
  readonly notation: readonly string[]
  readonly callers: ByName<string>
  readonly codes: ByName<string>
  readonly attributeValues: ByName<ByName<number>>
  readonly contracts: ByName<ContractDescription>
}

const ENCODING = [
  'Arguments and event data are canonical MessagePack. Schemas and examples show their JSON form.',
  'A map has all its fields, sorted by the bytes of their names. An absent optional value is nil.',
  'A `u64` or `i64` always takes nine bytes: `d3`, or `cf` from 2^63 on, then the value in big-endian order. In JSON it is a decimal string, whose schema has the `x-codec` `u64` or `i64`.',
  'Bytes are a MessagePack bin. In JSON they are lower-case hex, whose schema has the `x-codec` `bytes`.',
  'Every other integer, and every length, takes its shortest form.',
  'A choice between forms is a map of `kind` and `value`.',
  "A transaction's body is the map {account: bytes, args: bytes, call: string, chain: bytes, contract: string, salt: 16 random bytes, signers: [01 ‖ Ed25519 public key], v: 1, validUntil: u64}. `validUntil` is in ms since 1970, and at most 10 minutes ahead.",
  '`tx_send` takes the hex of the map {body: bytes, signatures: [bytes]}. The signature is Ed25519 over prefix("tx-sign") ‖ chain ‖ body.',
]

const NOTATION = [
  '‖ joins bytes. In such a formula, u32 and u64 are 4 and 8 bytes in big-endian order, and text is UTF-8.',
  'prefix(domain) is the text "stele/" + domain + "/v1", after one byte with its length.',
  'hash(domain, parts) is the SHA-256 of prefix(domain) ‖ parts.',
  "governance(domain, parts) is the Ed25519 signature of the member's governance key over prefix(domain) ‖ chain ‖ parts.",
  'The signature of a yes ballot for an id is governance("ballot", canonical {proposal: id, reason: "agreed", text: null, vote: "yes"}).',
]

function callerRules(name: string): CallerRule[] {
  return Object.entries(AUTHORITY.contracts)
    .filter(([use]) => use === name || use.startsWith(`${name} `))
    .map(([use, row]) => {
      const when = use.slice(name.length + 1)
      const note = row.find((each) => each.startsWith('('))?.slice(1, -1)
      return { anyOf: callersOf(row), ...(when && { when }), ...(note && { note }) }
    })
}

/** Undefined while a new call lacks its summary or a fitting example. `npm run docs` reports that. */
function describeCall(
  contract: string,
  call: string,
  outcomes: CallOutcomes,
): CallDescription | undefined {
  const name = `${contract}.${call}`
  const schema = callSchema(contract, call)
  const summary = SUMMARIES[name]
  const example = (examples as ByName<unknown>)[name]
  if (summary === undefined || schema?.shape.kind !== 'struct') return undefined
  if ('fault' in schema.fromJson(example)) return undefined
  const value = fromJson(schema, example)
  const meaning = (field: string): string | undefined =>
    summary.includes(`\`${field}\``)
      ? undefined
      : (MEANINGS[`${contract}.${field}`] ?? MEANINGS[field])
  return {
    summary,
    callers: callerRules(name),
    args: { title: pascalCase(name, 'args'), ...objectSchema(schema.shape.fields, meaning) },
    ...outcomes,
    example: { args: schema.toJson(value), bytes: toHex(encode(schema, value)) },
  }
}

function describeContract(
  contract: string,
  outcomes: Outcomes['contracts'][string],
): ContractDescription {
  const calls: Record<string, CallDescription> = {}
  const events: Record<string, CodecJsonSchema> = {}
  for (const [call, listed] of Object.entries(outcomes.calls)) {
    const description = describeCall(contract, call, listed)
    if (description !== undefined) calls[call] = description
    for (const event of listed.events) {
      const schema = eventSchema(contract, event)
      if (schema === undefined) continue
      events[event] = { title: pascalCase(contract, event, 'event'), ...jsonSchema(schema.shape) }
    }
  }
  return { calls, events, codes: outcomes.codes }
}

export function describeContracts(outcomes: Outcomes = generatedOutcomes): Catalogue {
  const contracts = Object.entries(outcomes.contracts).map(([name, each]) => [
    name,
    describeContract(name, each),
  ])
  const callers = Object.values(AUTHORITY.contracts)
    .flatMap(callersOf)
    .sort()
    .map((word) => [
      word,
      (CALLERS as ByName<string>)[word] ?? "The institution's staff with this role.",
    ])
  return {
    encoding: ENCODING,
    notation: NOTATION,
    callers: Object.fromEntries(callers),
    codes: outcomes.codes,
    attributeValues: { role: ROLES, specialty: SPECIALTIES, licence: LICENCES },
    contracts: Object.fromEntries(contracts),
  }
}
