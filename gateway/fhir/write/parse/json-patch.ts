/** JSON Patch (RFC 6902) for FHIR JSON, whose decimals keep their text. */
import { isDeepStrictEqual } from 'node:util'
import { applyPatch, Pointer } from 'rfc6902'
import { asObject } from '../../../../interop/fhir/json.ts'
import { badRequest, Refusal, tooLarge } from '../../../core/refusal.ts'
import { DEPTH_MAX, parseFhirJson, type FhirJson } from '../../json.ts'
import { isLeaf } from '../shared/rewrite.ts'

/** Bounds one patch. A few copies of a resource into itself would otherwise fill the memory. */
export const PATCH_LIMITS = { operations: 1000, readBytes: 64 * 2 ** 20 } as const
const WITH_VALUE: readonly unknown[] = ['add', 'replace', 'test']
const WITHOUT_VALUE: readonly unknown[] = ['remove', 'move', 'copy']

const POINTER_LENGTH_MAX = 4096
/** Empty, or starts with a slash. A tilde occurs only in the escapes `~0` and `~1`. */
const JSON_POINTER = /^(?:\/(?:[^~]|~[01])*)?$/

/** Parses a pointer into the resource, which `patched` keeps under `root`, so it can be replaced. */
function parsePointer(text: unknown): Pointer {
  if (typeof text !== 'string' || text.length > POINTER_LENGTH_MAX || !JSON_POINTER.test(text))
    throw badRequest('path and from must be JSON Pointers, such as /name/0/family')
  const pointer = Pointer.fromJSON(`/root${text}`)
  const isInherited = (name: string): boolean => name in {} || name === 'prototype'
  if (pointer.tokens.length > DEPTH_MAX || pointer.tokens.some(isInherited))
    throw badRequest('a path of the patch can name no element of FHIR')
  return pointer
}

/**
 * Reads the value at a pointer. The library would also find the length of a list, and the letters
 * of a string.
 */
const valueAt = (document: unknown, { tokens }: Pointer): unknown =>
  tokens.slice(1).reduce((value, name) => {
    const isMember = !isLeaf(value) && Object.prototype.propertyIsEnumerable.call(value, name)
    return isMember ? (value as FhirJson)[name] : undefined
  }, document)

/** Parses any JSON value. The parser takes only an object or a list, so it is put in a list. */
const parseValue = (text: string): unknown => parseFhirJson(Buffer.from(`[${text}]`), '[')[0]

/**
 * Applies a patch to a copy of the resource, and returns the result as JSON. FHIR has no empty
 * lists, so `add` begins a missing one, and one that ends empty is dropped.
 */
export function patched(
  resource: FhirJson,
  patch: Uint8Array | undefined,
  readBytesMax: number = PATCH_LIMITS.readBytes,
): Uint8Array {
  const operations = parseFhirJson(patch, '[') as unknown as unknown[]
  if (operations.length > PATCH_LIMITS.operations)
    throw tooLarge(`a patch has at most ${PATCH_LIMITS.operations} operations`)
  const document = { root: parseValue(JSON.stringify(resource)) }
  let readBytes = 0
  for (const [at, operation] of operations.entries()) {
    const { op, path, from, value } = asObject(operation) ?? {}
    // An unknown op is in neither list.
    const isComplete = WITH_VALUE.includes(op) ? value !== undefined : WITHOUT_VALUE.includes(op)
    if (!isComplete)
      throw badRequest(`operation ${at} needs an op of JSON Patch, and the value that it takes`)
    const failed = (why: string): Refusal =>
      new Refusal(422, 'GATEWAY_PATCH_FAILED', `operation ${at} failed: ${why}`)
    const hasSource = op === 'move' || op === 'copy'
    const target = parsePointer(path)
    const source = parsePointer(hasSource ? from : path)
    const sourceValue = valueAt(document, source)
    if (sourceValue === undefined && op !== 'add') throw failed('the element does not exist')
    if (op === 'move' && String(target).startsWith(`${source}/`)) throw failed('it contains itself')
    const readsSource = hasSource || op === 'test'
    const sourceText = readsSource ? JSON.stringify(sourceValue) : ''
    readBytes += sourceText.length
    if (readBytes > readBytesMax) throw tooLarge('the patch copies, moves or tests too much')
    if (
      op === 'test' &&
      !isDeepStrictEqual(JSON.parse(sourceText), JSON.parse(JSON.stringify(value)))
    )
      throw failed('the element has another value')
    if (op === 'remove' || op === 'move')
      applyPatch(document, [{ op: 'remove', path: `${source}` }])
    if (op === 'remove' || op === 'test') continue
    const slot = op === 'replace' ? target : insertSlot(document, target)
    if (slot === undefined) throw failed('the path leads nowhere')
    // The library's own copy of a value would turn a decimal into an object.
    slot.set(document, hasSource ? parseValue(sourceText) : value)
  }
  const withoutEmpty = (_name: string, value: unknown): unknown =>
    Array.isArray(value) && value.length === 0 ? undefined : value
  return Buffer.from(JSON.stringify(document.root, withoutEmpty) ?? '')
}

/** Inserts a dummy value at `target`, and returns the pointer to it, or undefined if it has no parent. */
function insertSlot(document: object, target: Pointer): Pointer | undefined {
  const isEnd = target.tokens.at(-1) === '-'
  if (isEnd && valueAt(document, target.parent()) === undefined)
    insertSlot(document, target.parent())?.set(document, [])
  const parent = valueAt(document, target.parent())
  if (isLeaf(parent)) return undefined
  const isAppend = isEnd && Array.isArray(parent)
  const slot = isAppend ? new Pointer([...target.parent().tokens, String(parent.length)]) : target
  const [error] = applyPatch(document, [{ op: 'add', path: `${slot}`, value: 0 }])
  return error ? undefined : slot
}
