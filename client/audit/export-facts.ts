/** What both formats of an export say about an entry. */
import { printable } from '../../primitives/staff-directory/staff-directory.ts'
import type { ExportedEntry } from './exported-entry.ts'
import { auditSentence } from './sentence.ts'

/** One line without control characters, which neither FHIR nor a terminal should get. */
export const oneLine = (text: string): string =>
  printable(text)
    .replaceAll(/[\s\ufffe\uffff]+/g, ' ')
    .trim()

/** In the third person, whoever exports it. */
export const descriptionOf = (entry: ExportedEntry): string =>
  oneLine(auditSentence(entry, new Uint8Array()))

export function proofOf({ bundle, timeMs, outage }: ExportedEntry): string {
  if (bundle !== undefined) return 'proven'
  // It keeps its time when its block is pruned, so the time does not tell why the proof is missing.
  if (outage !== undefined) return 'not proven'
  return timeMs === undefined ? 'block pruned, time approximate' : 'not final'
}

/** What the requester typed. Nobody has checked it. */
export const statedReasonOf = ({ details }: ExportedEntry): string => oneLine(details?.reason ?? '')
