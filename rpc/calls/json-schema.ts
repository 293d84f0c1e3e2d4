/** Describes a type of the codec as the JSON Schema of its JSON form. */
import type { SchemaShape } from '../../primitives/codec.ts'

export interface CodecJsonSchema {
  /** The type in the canonical bytes, where the JSON type does not tell it. */
  readonly 'x-codec'?: 'u64' | 'i64' | 'bytes'
  readonly properties?: Readonly<Record<string, CodecJsonSchema>>
  readonly description?: string
  readonly [keyword: string]: unknown
}

type Fields = Readonly<Record<string, SchemaShape>>

/** `describe` gives the meaning of a field, if it has one. */
export function objectSchema(
  fields: Fields,
  describe: (name: string) => string | undefined = () => undefined,
): CodecJsonSchema {
  const properties = Object.entries(fields).map(([name, shape]) => {
    const description = describe(name)
    return [name, { ...jsonSchema(shape), ...(description && { description }) }]
  })
  return {
    type: 'object',
    properties: Object.fromEntries(properties),
    required: Object.keys(fields).filter((name) => fields[name]!.kind !== 'optional'),
    additionalProperties: false,
  }
}

export function jsonSchema(shape: SchemaShape): CodecJsonSchema {
  switch (shape.kind) {
    case 'struct':
      return objectSchema(shape.fields)
    case 'variant':
      return {
        oneOf: Object.entries(shape.options).map(([kind, value]) =>
          objectSchema({ kind: { kind: 'oneOf', values: [kind] }, value }),
        ),
      }
    case 'array':
      return {
        type: 'array',
        items: jsonSchema(shape.of),
        minItems: shape.min,
        maxItems: shape.max,
      }
    case 'optional':
      return { anyOf: [jsonSchema(shape.of), { type: 'null' }] }
    case 'oneOf':
      return { type: 'string', enum: shape.values }
    case 'text':
      return { type: 'string', maxLength: shape.max }
    case 'fixedBytes':
      return { type: 'string', pattern: `^[0-9a-f]{${2 * shape.length}}$`, 'x-codec': 'bytes' }
    case 'bytes':
      return {
        type: 'string',
        pattern: '^([0-9a-f]{2})*$',
        maxLength: 2 * shape.max,
        'x-codec': 'bytes',
      }
    case 'boolean':
      return { type: 'boolean' }
    case 'u32':
      return { type: 'integer', minimum: 0, maximum: 0xffff_ffff }
    case 'u64':
      return { type: 'string', pattern: '^(0|[1-9][0-9]{0,19})$', 'x-codec': 'u64' }
    case 'i64':
      return { type: 'string', pattern: '^(0|-?[1-9][0-9]{0,18})$', 'x-codec': 'i64' }
  }
}
