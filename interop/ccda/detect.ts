/** Recognizes a CDA document without loading the converter. */
import { encodingOf } from '../fhir/import/text.ts'

/** Whether the first element in these bytes is a `ClinicalDocument`. */
export function looksLikeCcda(head: Uint8Array): boolean {
  const text = new TextDecoder(encodingOf(head)).decode(head)
  // The XML declaration, processing instructions and comments before it are skipped.
  const prolog = /\s*(?:<\?[^]*?\?>|<!--[^]*?-->)/y
  let start = 0
  while (prolog.test(text)) start = prolog.lastIndex
  return /^\s*<(?:!DOCTYPE\s+)?(?:[\w.-]+:)?ClinicalDocument[\s/>[]/.test(text.slice(start))
}
