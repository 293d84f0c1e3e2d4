/** A narrative's XHTML as plain text, in which struck-out words are named as such. */
import { narrativeOf, noteText } from 'stele/summary'
import { text } from '../text/chart/documents.ts'

export const narrativeText = (xhtml: string): string =>
  noteText(narrativeOf(xhtml, text.added), text.added)
