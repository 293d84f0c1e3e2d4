/**
 * Fills in the names of other records. A stored resource has placeholders for them
 * (docs/reference/spec/links.md#names), and a reader takes each name from the record's own descriptor.
 */
import { utf8Bytes } from '../../primitives/bytes.ts'
import type { Descriptor } from '../packs/descriptor.ts'

/** The URL of the extension that replaces a display. In a narrative, it starts the placeholder. */
export const NAME_OF = 'urn:stele:name-of'
/** The `_display` of a reference to a record that the reader may not open. */
export const MASKED = {
  extension: [
    { url: 'http://hl7.org/fhir/StructureDefinition/data-absent-reason', valueCode: 'masked' },
  ],
}

/** Looks up a record's name by its id in hex. Returns undefined if the reader may not open it. */
export type FindName = (record: string) => string | undefined

const NARRATIVE = /"div"\s*:\s*"[^"\\]*(?:\\.[^"\\]*)*/g
const IN_REFERENCE =
  /"_display"(\s*:\s*)\{"extension":\[\{"url":"urn:stele:name-of","valueString":"(\w{64})"\}\]\}/g
/** The id in either kind of placeholder. Zeros stand for an unknown record. */
const KNOWN_ID = /urn:stele:name-of(?::|","valueString":")(?!0{64})([\da-f]{64})/g

export const nameInDescriptor = ({ title, codes, resourceType }: Descriptor): string | undefined =>
  title ?? codes[0]?.code ?? resourceType

/**
 * Replaces the placeholders in a narrative with names. The escapes are safe in XHTML, and need no
 * further escaping in JSON.
 */
export const fillNarrative = (text: string, findName: FindName): string =>
  text.replace(/\[urn:stele:name-of:(\w{64})\]/g, (_, record: string) =>
    (findName(record) ?? '[…]')
      .replace(/\p{Cc}/gu, ' ')
      .replace(/[<>&"'\\]/g, (sign) => `&#${sign.charCodeAt(0)};`),
  )

/**
 * Whether stored content has names to fill in. Content that does not start with `{`, or is too long
 * for a string, is not decoded.
 */
export const hasPlaceholders = (bytes: Uint8Array | undefined): boolean =>
  bytes?.[0] === 0x7b && bytes.length < 2 ** 28 && new TextDecoder().decode(bytes).includes(NAME_OF)

/** Lists the records whose names a stored resource lacks, by their ids in hex. */
export const namedIn = (bytes: Uint8Array): string[] =>
  Array.from(new TextDecoder().decode(bytes).matchAll(KNOWN_ID), ([, record]) => record!)

/** Returns a stored resource with its placeholders filled in. No other byte changes. */
export function fillNames(bytes: Uint8Array, findName: FindName): Uint8Array {
  const text = new TextDecoder()
    .decode(bytes)
    .replace(NARRATIVE, (div) => fillNarrative(div, findName))
  return utf8Bytes(
    text.replace(IN_REFERENCE, (_, colon: string, record: string) => {
      const name = findName(record)
      return `"${name ? '' : '_'}display"${colon}${JSON.stringify(name || MASKED)}`
    }),
  )
}
