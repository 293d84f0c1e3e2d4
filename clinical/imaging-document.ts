/** The extension by which a finding names the C-CDA imaging report that it comes from. */
import { textAt, valuesAt, type Json } from './json.ts'

const IMAGING_DOCUMENT_URI = 'urn:stele:ccda:imaging-report'

export interface ImagingDocument {
  /** The id of the original's DocumentReference. */
  readonly id: string
  /** The study's name. */
  readonly name: string
  /** When the study was made, or ''. */
  readonly date: string
  /** The finding's place in the document. */
  readonly position: number
}

export const imagingExtension = ({ id, name, date, position }: ImagingDocument): Json => ({
  url: IMAGING_DOCUMENT_URI,
  extension: [
    { url: 'document', valueId: id },
    { url: 'name', valueString: name },
    ...(date ? [{ url: 'date', valueDateTime: date }] : []),
    { url: 'position', valueInteger: position },
  ],
})

export function imagingDocumentOf(finding: unknown): ImagingDocument | undefined {
  const own = valuesAt(finding, 'extension').find(
    (each) => textAt(each, 'url') === IMAGING_DOCUMENT_URI,
  )
  if (own === undefined) return undefined
  return {
    id: textAt(own, 'extension.valueId'),
    name: textAt(own, 'extension.valueString'),
    date: textAt(own, 'extension.valueDateTime'),
    position: Number(valuesAt(own, 'extension.valueInteger')[0] ?? 0),
  }
}
