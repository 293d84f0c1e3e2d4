/**
 * Replaces the displays of other records in a resource with placeholders, so that it cannot reveal
 * a record that its reader may not open (docs/reference/spec/links.md#names).
 */
import { NAME_OF } from '../../client/charts/record-names.ts'
import { parseWithDecimals } from '../../interop/fhir/decimals.ts'
import { ownWords, type NamedReference } from '../../interop/fhir/displays.ts'
import { arraySpans, objectSpans, wholeSpan, type Span } from '../../interop/fhir/json-spans.ts'
import type { JsonObject } from '../../interop/fhir/json.ts'
import { hasPhrase, phraseReplacer } from '../../interop/fhir/narrative-phrases.ts'
import { toHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'

/** The id in the placeholder of a record that is not in the chart, or cannot be told. */
export const UNKNOWN_RECORD: Uint8Array = new Uint8Array(32)

/** The quoted name of a member, in the JSON text that comes before its value. */
const MEMBER_NAME = /".*"/
const LEADING_COMMA = /^\s*,/

/** A Reference object (`holder`) with a display, and the id of the record that it leads to. */
export interface NamedRecord extends Pick<NamedReference, 'holder' | 'display'> {
  readonly record: Uint8Array
}

/** Returns a function that takes these names out of a narrative of the resource. */
export function narrativeEditor(
  resource: JsonObject,
  named: readonly NamedRecord[],
): (html: string) => string {
  // A name that the resource also has in its own elements reveals nothing more, so it stays.
  const resourceWords = ownWords(resource)
  const revealing = named.filter(({ display }) => !hasPhrase(resourceWords, display))
  return phraseReplacer(
    new Map(revealing.map(({ display, record }) => [display, `[${NAME_OF}:${toHex(record)}]`])),
  )
}

/**
 * Returns the resource with a placeholder for each display in `named`. It edits the text, so that
 * decimals and layout stay. `resource` is parsed from `bytes`.
 */
export function withPlaceholders(
  bytes: Uint8Array,
  resource: JsonObject,
  named: readonly NamedRecord[],
): Uint8Array {
  const text = new TextDecoder().decode(bytes)
  try {
    return Buffer.from(editText(text, resource, named))
  } catch (error) {
    if (errorCode(error) !== 'FHIR_NOT_JSON') throw error
    // A member is repeated, so the text is first rewritten without the repeat. The last one counts,
    // as it does for every reader.
    return Buffer.from(editText(JSON.stringify(parseWithDecimals(text)), resource, named))
  }
}

/**
 * Copies the JSON text, and edits only the narratives and the displays of the `named` references.
 */
function editText(text: string, resource: JsonObject, named: readonly NamedRecord[]): string {
  const records = new Map<unknown, Uint8Array>(named.map(({ holder, record }) => [holder, record]))
  const editNarrative = narrativeEditor(resource, named)

  /** Returns the new text of `value`, which stands at `span` as the member or index `member`. */
  function edit(value: unknown, span: Span, member: string | number): string {
    if (member === 'div' && typeof value === 'string') {
      const edited = editNarrative(value)
      if (edited !== value) return JSON.stringify(edited)
    }
    if (typeof value !== 'object' || value === null) return text.slice(span.start, span.end)
    const record = records.get(value)
    const parts = Array.isArray(value) ? arraySpans(text, span).entries() : objectSpans(text, span)
    const pieces: string[] = []
    let copiedUpTo = span.start + 1
    for (const [name, inner] of parts) {
      // The comma, the member's name and the white space before the value.
      const before = text.slice(copiedUpTo, inner.start)
      copiedUpTo = inner.end
      // The extensions of a display are its translations, so they are dropped with it.
      if (record !== undefined && name === '_display') continue
      if (record !== undefined && name === 'display') {
        const placeholder = { extension: [{ url: NAME_OF, valueString: toHex(record) }] }
        // FHIR puts the extensions of `display` under `_display`, so the member is renamed.
        pieces.push(before.replace(MEMBER_NAME, '"_display"') + JSON.stringify(placeholder))
      } else pieces.push(before + edit((value as JsonObject)[name], inner, name))
    }
    // If the first member was dropped, the second must lose its comma.
    const members = pieces.join('').replace(LEADING_COMMA, '')
    const opening = text[span.start]
    const closing = text.slice(copiedUpTo, span.end)
    return opening + members + closing
  }
  return edit(resource, wholeSpan(text), '')
}
