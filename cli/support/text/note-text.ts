/** The text of a record's notes and files, for the terminal. */
import {
  contentOf,
  filesIn,
  narrativeOf,
  type AttachedFile,
} from '../../../client/documents/content.ts'
import { noteText } from '../../../client/documents/note.ts'
import { joined, textAt, textsAt } from '../../../clinical/json.ts'
import type { Entry, Links } from '../../../clinical/links.ts'
import { readPdf } from '../../../interop/labels/pdf-text.ts'

const CHARACTERS_MAX = 2000
const PROBLEMS = { elsewhere: '[file kept elsewhere]', damaged: '[damaged file]' }

export const isDocument = ({ json }: Entry): boolean =>
  /^(?:DocumentReference|Composition|Media)$/.test(textAt(json, 'resourceType')) ||
  json?.['presentedForm'] !== undefined
export const isBinary = ({ json }: Entry): boolean => json?.['resourceType'] === 'Binary'

function fileText(file: AttachedFile): string {
  if (file.problem) return PROBLEMS[file.problem]
  const { format, note, body } = contentOf(file)
  if (note) return body ? fileText(body) : noteText(note)
  const words = format === 'pdf' && readPdf(file.bytes!).text.trim()
  return words ? `[PDF, text only] ${words}` : `[${format} file]`
}

/** On one line, and cut between words. Empty for a record that is no document. */
export function documentText(entry: Entry, links: Links<Entry>): string {
  if (!isDocument(entry) && !isBinary(entry)) return ''
  const files = filesIn(entry.json!, (reference) => links.target(entry, reference))
  const narratives = ['text.div', 'section.text.div'].flatMap((path) => textsAt(entry.json, path))
  const texts = files[0]
    ? files.map(fileText)
    : narratives.map((each) => noteText(narrativeOf(each)))
  const all = joined(texts, '\n').replaceAll('\n', ' ¶ ')
  if (all.length <= CHARACTERS_MAX) return all
  // A copy, because a slice would keep the whole text in memory.
  return structuredClone(`${all.slice(0, CHARACTERS_MAX).replace(/ \S*$/, '')}…`)
}
