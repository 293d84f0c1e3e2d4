/** Reading notes and attached files, for `stele/summary`. */
export { attachmentOf, attachmentsIn, binaryAt, contentOf, filesIn } from './content.ts'
export { isAttachment, namesAnother, narrativeOf, type AttachedFile } from './content.ts'
export { isNoteCut, NOTE_ATTRIBUTES, NOTE_TAGS, noteText } from './note.ts'
export { addPdfPolyfills } from '../../primitives/platform/pdf-polyfills.ts'
export type { Part as NotePart } from './tree.ts'
