/** Reads a file of the institution's own sensitive codes, words and labels. */
import { encodingOf } from '../../interop/fhir/import/text.ts'
import { parseLabelLists, type LabelLists } from '../../interop/labels/lists.ts'
import { SteleError } from '../../primitives/error.ts'

/** Decodes and parses a label list. Throws `LABEL_LIST_INVALID` with the file's name. */
export function labelListOf(file: string, bytes: Uint8Array): LabelLists {
  const text = new TextDecoder(encodingOf(bytes)).decode(bytes)
  try {
    if (!text.includes('\uFFFD')) return parseLabelLists(text)
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    const { code, message, details } = error
    throw new SteleError({ code, message, details: { file, ...details } })
  }
  // A word with a wrongly decoded letter would never match.
  const details = { file, rule: 'must be UTF-8 or UTF-16 text' }
  throw new SteleError({
    code: 'LABEL_LIST_INVALID',
    message: 'the label list is invalid',
    details,
  })
}
