/** Reads YAML configuration files and checks them against a schema. */
import type { TSchema } from 'typebox'
import { Value } from 'typebox/value'
import { isAlias, isMap, isScalar, isSeq, LineCounter, parseDocument, visit } from 'yaml'
import type { Document } from 'yaml'
import { SteleError, errorCode } from '../primitives/error.ts'
import { nearestWord } from '../primitives/nearest-word.ts'
import { readTextFile } from './text.ts'
import { findAliasFault } from './yaml-aliases.ts'

/** Text of a configuration file; `CONFIG_UNREADABLE`. */
export function readText(path: string): string {
  try {
    return readTextFile(path)
  } catch (cause) {
    throw new SteleError({
      code: 'CONFIG_UNREADABLE',
      message: 'the configuration file cannot be read',
      details: { path, reason: errorCode(cause) },
      cause,
    })
  }
}

/** What `Compile` gives, as far as it is needed here. */
interface CompiledSchema<T> {
  Check(value: unknown): value is T
  Errors(
    value: unknown,
  ): Iterable<{ readonly instancePath: string; readonly keyword: string; readonly message: string }>
}

/** YAML text completed with the schema's defaults and checked against it. Throws `CONFIG_SYNTAX` or `CONFIG_INVALID` naming key, line and rule. */
export function parseYaml<T>(
  schema: TSchema,
  check: CompiledSchema<T>,
  text: string,
  path: string,
  /** `failsafe` keeps every scalar as the text that was written. */
  scalars: 'core' | 'failsafe' = 'core',
): T {
  const lines = new LineCounter()
  const document = parseDocument(text.replace(/\r(?!\n)/g, '\n'), {
    lineCounter: lines,
    merge: true,
    ...(scalars === 'failsafe' && { schema: scalars }),
    logLevel: 'error',
  })
  const written = normalize(schema, valueOf(document, lines, path))
  const config = Value.Default(schema, Value.Clone(written)) as unknown
  if (!check.Check(config))
    throw configFault(schema, [...check.Errors(config)][0], document, lines, path)
  return config
}

/** The document as plain values, with its aliases expanded. Throws `CONFIG_SYNTAX`. */
function valueOf(document: Document, lines: LineCounter, path: string): unknown {
  // The parser's text quotes the file, which may be another one than was meant: a passphrase, say.
  const refuse = (reason: string, offset?: number): SteleError => {
    const at = offset === undefined ? undefined : lines.linePos(offset)
    return new SteleError({
      code: 'CONFIG_SYNTAX',
      message: 'the configuration file is not valid YAML',
      details: { path, ...(at && { line: at.line, column: at.col }), reason },
    })
  }
  const [syntax] = document.errors
  if (syntax !== undefined)
    throw refuse(syntax.code.toLowerCase().replaceAll('_', ' '), syntax.pos[0])
  const alias = findAliasFault(document)
  if (alias !== undefined) throw refuse(alias.reason, alias.offset)
  visit(document, {
    Scalar(_key, { value, range }) {
      // In a path, such a character would silently name another folder.
      if (typeof value === 'string' && value.includes('\ufffd'))
        throw refuse('a value is not UTF-8; save the file as UTF-8', range?.[0])
    },
    Pair(_key, { key, value }) {
      if (!isScalar(key) || typeof key.value !== 'symbol') return
      const resolved = (node: unknown): unknown => (isAlias(node) ? node.resolve(document) : node)
      const merged = resolved(value)
      if (!(isSeq(merged) ? merged.items.map(resolved) : [merged]).every(isMap))
        throw refuse('only a section can be merged with <<', key.range?.[0])
    },
  })
  return document.toJS({ maxAliasCount: -1 })
}

/** The parts of a JSON schema that are read here. */
interface Shape {
  readonly type?: string
  readonly enum?: readonly unknown[]
  readonly const?: unknown
  readonly properties?: Readonly<Record<string, Shape>>
  readonly items?: Shape
}

const childOf = ({ properties = {}, items = {} }: Shape, key: string): Shape =>
  Object.hasOwn(properties, key) ? properties[key]! : items

/**
 * Accepts a choice in any letter case, and a section or list whose entries are all commented out.
 * An empty scalar stays an error: it is often a template variable that was not filled in.
 */
function normalize(shape: Shape, value: unknown): unknown {
  if (typeof value === 'string')
    return shape.enum?.find((each) => String(each).toLowerCase() === value.toLowerCase()) ?? value
  if (shape.properties === undefined || typeof value !== 'object' || Array.isArray(value))
    return value
  return Object.fromEntries(
    Object.entries(value ?? {})
      .filter(([key, inner]) => inner !== null || childOf(shape, key).type !== 'array')
      .map(([key, inner]) => [key, normalize(childOf(shape, key), inner)]),
  )
}

function configFault(
  schema: TSchema,
  first:
    | { readonly instancePath: string; readonly keyword: string; readonly message: string }
    | undefined,
  document: Document,
  lines: LineCounter,
  path: string,
): SteleError {
  const keys = (first?.instancePath ?? '').split('/').slice(1)
  // A closed object gives every key it does not know the schema `false`.
  const extra = first?.keyword === 'boolean' ? keys.at(-1) : undefined
  const node: unknown = document.getIn(keys, true)
  const range =
    typeof node === 'object' && node !== null && 'range' in node
      ? (node.range as [number, number, number] | null | undefined)
      : undefined
  const line = range === null || range === undefined ? undefined : lines.linePos(range[0]).line
  const suggestion =
    extra === undefined
      ? undefined
      : nearestWord(extra, Object.keys(shapeAt(schema, keys.slice(0, -1)).properties ?? {}))
  return new SteleError({
    code: 'CONFIG_INVALID',
    message: 'the configuration file breaks a rule',
    details: {
      path,
      key: keys.join('.') || '(root)',
      ...(line === undefined ? {} : { line }),
      rule:
        extra === undefined
          ? (choicesOf(shapeAt(schema, keys)) ?? first?.message ?? 'does not fit')
          : 'unknown key',
      ...(suggestion === undefined ? {} : { didYouMean: suggestion }),
    },
  })
}

const shapeAt = (root: Shape, keys: readonly string[]): Shape => keys.reduce(childOf, root)

function choicesOf(shape: Shape): string | undefined {
  if (shape.enum !== undefined) return `must be one of ${shape.enum.join(', ')}`
  return shape.const === undefined ? undefined : `must be the ${shape.type} ${shape.const}`
}

export function deepFreeze<T extends object>(value: T): T {
  for (const inner of Object.values(value))
    if (typeof inner === 'object' && inner !== null) deepFreeze(inner)
  return Object.freeze(value)
}
