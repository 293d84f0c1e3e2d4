import { stat, readFile } from 'node:fs/promises'
import { isMap, isNode, isScalar, isSeq, LineCounter, parseDocument, visit } from 'yaml'
import type { Document } from 'yaml'
import { readMapping } from '../../interop/deidentify/mapping.ts'
import type { Mapping } from '../../interop/deidentify/mapping.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { readSpec } from './spec.ts'
import type { PartialSpec } from './spec.ts'
import { decodeText } from '../../host/text.ts'

/** Larger than any mapping or definition, hierarchies stand in files of their own. */
const DEFINITION_BYTES_MAX = 4 * 1024 * 1024

/** What a YAML or JSON file holds, without judging it. Repeated members, aliases and tags are refused. Throws `DEFINITION_INVALID`, `TABLE_UNREADABLE`. */
export async function readYamlFile(path: string): Promise<unknown> {
  return (await parseYamlFile(path)).value
}

/** Reads and validates a definition file. `DEFINITION_INVALID` names the file, the line and the key. */
export async function readDefinitionFile(path: string): Promise<PartialSpec> {
  const { value, lineOf } = await parseYamlFile(path)
  try {
    return readSpec(value)
  } catch (cause) {
    if (!(cause instanceof SteleError)) throw cause
    throw new SteleError({ code: cause.code, message: cause.message, details: { file: path, line: lineOf(String(cause.details['member'])), ...cause.details }, cause })
  }
}

/** Reads and validates a mapping for `stele deidentify`. Errors name the file and, where one key is at fault, its line. */
export async function readMappingFile(path: string): Promise<Mapping> {
  const { document, lineOf } = await parseYamlFile(path)
  visit(document, {
    // YAML reads the codes 042 and 250.00 as the numbers 42 and 250, which would match nothing.
    Pair: (_, { key, value }) => {
      if (!isScalar(key) || !['is', 'path', 'unit', 'values', 'omit'].includes(String(key.value))) return
      for (const item of isSeq(value) ? value.items : [value]) {
        if (isScalar(item) && typeof item.value === 'number') item.value = item.source
      }
    },
  })
  try {
    return readMapping(document.toJS())
  } catch (cause) {
    if (!(cause instanceof SteleError)) throw cause
    const { member } = cause.details
    throw new SteleError({ code: cause.code, message: cause.message, details: { file: path, ...(typeof member === 'string' && { line: lineOf(member) }), ...cause.details }, cause })
  }
}

async function parseYamlFile(path: string): Promise<{ readonly document: Document; readonly value: unknown; readonly lineOf: (member: string) => number }> {
  let text: string
  try {
    const { size } = await stat(path)
    if (size > DEFINITION_BYTES_MAX) throw new SteleError({ code: 'DEFINITION_INVALID', message: 'the file is larger than a definition may be', details: { file: path, bytes: size, bytesMax: DEFINITION_BYTES_MAX } })
    // YAML allows CR alone as a line end, but the parser does not.
    text = decodeText(await readFile(path)).replaceAll(/\r\n?/g, '\n')
  } catch (cause) {
    if (cause instanceof SteleError) throw cause
    throw new SteleError({ code: 'TABLE_UNREADABLE', message: 'the file cannot be read', details: { file: path, reason: errorCode(cause) }, cause })
  }
  const lineCounter = new LineCounter()
  const document = parseDocument(text, { uniqueKeys: true, schema: 'core', lineCounter })
  const refuse = (message: string, offset: number, details: Record<string, unknown>): SteleError => new SteleError({ code: 'DEFINITION_INVALID', message, details: { file: path, line: lineCounter.linePos(offset).line, ...details } })
  const error = document.errors[0] ?? document.warnings.find(({ code }) => code === 'TAG_RESOLVE_FAILED')
  if (error?.code === 'DUPLICATE_KEY') throw refuse('a key appears twice', error.pos[0], { member: keyAt(document, error.pos[0]), rule: error.code })
  if (error !== undefined) throw refuse('the file is not well-formed YAML or JSON', error.pos[0], { rule: error.code })
  visit(document, {
    Alias: (_, { range }) => {
      throw refuse('the file uses aliases', range?.[0] ?? 0, { rule: 'write repeated parts out' })
    },
  })
  return { document, value: document.toJS() as unknown, lineOf: (member) => lineCounter.linePos(offsetOf(document, member)).line }
}

function keyAt(document: Document, offset: number): string | undefined {
  let found: string | undefined
  visit(document, {
    Pair: (_, { key }) => {
      if (isScalar(key) && key.range?.[0] === offset) found = String(key.value).slice(0, 64)
    },
  })
  return found
}

/** Where a path such as `attributes[2].role` starts in the text. For an absent key, where its parent starts. */
function offsetOf(document: Document, member: string): number {
  let node: unknown = document.contents
  let offset = document.contents?.range?.[0] ?? 0
  for (const step of member.replace(/^definition\b/, '').match(/[^.[\]]+/g) ?? []) {
    const pair = isMap(node) ? node.items.find(({ key }) => isScalar(key) && String(key.value) === step) : undefined
    const place: unknown = isSeq(node) ? node.items[Number(step)] : pair?.key
    if (!isNode(place)) break
    offset = place.range?.[0] ?? offset
    node = pair === undefined ? place : pair.value
  }
  return offset
}
