/**
 * Gives every schema in the OpenRPC document a title, because client generators name their types
 * by titles, and by hashes where one is missing. A schema that rpc/schema.ts or rpc/shapes/ exports
 * as `txStatus` is `RpcTxStatus`, because generators take `TxStatus` for the method `tx_status`.
 * Any other is named after its place, such as `RpcTxReceiptEventsItem`.
 */
import * as common from './schema.ts'
import * as shapeModules from './shape-modules.ts'

/** The keywords that hold other schemas. */
interface Nested {
  readonly anyOf?: readonly object[]
  readonly items?: object | object[]
  readonly properties?: Readonly<Record<string, object>>
}

export const pascalCase = (...words: string[]): string =>
  words.join('_').replaceAll(/(?:^|[_.-])(.)/g, (_, letter: string) => letter.toUpperCase())

/** Titles by the JSON text of their schema. TypeBox copies schemas, so identity is no key. */
const SHARED = new Map<string, string>([['{"type":"null"}', 'Null']])
for (const module of [...Object.values(shapeModules), common]) {
  for (const [name, value] of Object.entries<unknown>(module)) {
    if (typeof value === 'object' && value !== null && '~kind' in value)
      SHARED.set(JSON.stringify(value), pascalCase('rpc', name))
  }
}

function sharedTitle(schema: Nested): string | undefined {
  const own = SHARED.get(JSON.stringify(schema))
  if (own !== undefined || schema.anyOf === undefined || 'description' in schema) return own
  const options = schema.anyOf.map(sharedTitle)
  return options.includes(undefined) ? undefined : options.join('Or')
}

/** A copy of `schema` with titles at every depth. `place` is its title unless it is shared. */
export function withTitles(schema: Nested | object, place: string): object {
  const { anyOf, items, properties } = schema as Nested
  const title = sharedTitle(schema) ?? place
  const inner = (child: object, name: string): object => withTitles(child, pascalCase(title, name))
  const titled: Record<string, unknown> = { title, ...schema }
  if (anyOf !== undefined) {
    const isNullable = anyOf.length === 2 && sharedTitle(anyOf[1]!) === 'Null'
    titled['anyOf'] = anyOf.map((each, i) => inner(each, isNullable ? 'value' : `option${i + 1}`))
  }
  if (Array.isArray(items)) titled['items'] = items.map((each, i) => inner(each, `item${i + 1}`))
  else if (items !== undefined) titled['items'] = inner(items, 'item')
  if (properties !== undefined) {
    const fields = Object.entries(properties).map(([name, each]) => [name, inner(each, name)])
    titled['properties'] = Object.fromEntries(fields)
  }
  return titled
}
