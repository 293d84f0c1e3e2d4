/** The items of a surface, and how a JSON Schema becomes items. */

/** An input is `required` or `optional`. An output is `present` always, or only `sometimes`. */
export type Status = 'required' | 'optional' | 'present' | 'sometimes'
export type Surface = Readonly<Record<string, Status>>
export type Entry = readonly [item: string, status: Status]

export const SEPARATOR = ' > '

export const path = (...parts: string[]): string => parts.join(SEPARATOR)
export const present = (...parts: string[]): Entry => [path(...parts), 'present']
export const input = (item: string, required: boolean): Entry => [
  item,
  required ? 'required' : 'optional',
]

/** The parts of JSON Schema that name fields and choices. */
export interface Schema {
  readonly anyOf?: readonly Schema[]
  readonly items?: Schema | Schema[]
  readonly properties?: Readonly<Record<string, Schema>>
  readonly required?: readonly string[]
  readonly default?: unknown
  readonly enum?: readonly unknown[]
  readonly const?: unknown
}
type Direction = 'input' | 'output'

export function schemaEntries(item: string, schema: Schema, direction: Direction): Entry[] {
  return [present(item), ...fieldEntries(item, [schema], direction)]
}

function* fieldEntries(item: string, schemas: Schema[], direction: Direction): Generator<Entry> {
  const variants = schemas.flatMap(variantsOf)
  if (direction === 'input') {
    const choices = variants.flatMap((variant) => variant.enum ?? variant.const ?? [])
    for (const choice of choices) yield present(item, `choice ${String(choice)}`)
  }
  const objects = variants.filter((variant) => variant.properties !== undefined)
  for (const name of new Set(objects.flatMap((object) => Object.keys(object.properties!)))) {
    const field = path(item, name)
    const inner = objects.flatMap((object) => object.properties![name] ?? [])
    const always = objects.every((object) => object.required?.includes(name))
    if (direction === 'output') yield [field, always ? 'present' : 'sometimes']
    else yield input(field, always && inner.every((schema) => schema.default === undefined))
    yield* fieldEntries(field, inner, direction)
  }
}

/** Flattens unions and arrays. The fields of an array's elements count as fields of the array. */
function variantsOf(schema: Schema): Schema[] {
  const inner = schema.anyOf ?? schema.items
  return inner === undefined ? [schema] : [inner].flat().flatMap(variantsOf)
}
