/** Turns records into everything that their copy shows, with their files opened. */
import { contentOf, type AttachedFile, type Item, type Kind } from 'stele/summary'
import { detailsOf, UNCUT_WORDS, type Details } from '../chart/details.ts'
import { withoutCitedFiles } from '../chart/files.ts'
import type { PdfAnswer, PdfReader } from '../documents/pdf.ts'
import { text } from '../text/chart/chart.ts'

/** A browser cannot lay out many more for print at once. */
const PART_RECORDS = 2_000
/** More text than this is data, such as a genome, and would fill a thousand pages. */
const PLAIN_TEXT_BYTES_MAX = 3_000_000

export interface OpenedFile {
  readonly file: AttachedFile
  readonly content: ReturnType<typeof contentOf>
  readonly pages?: readonly PdfAnswer[]
}

export interface CopiedRecord extends Omit<Details, 'files'> {
  readonly item: Item
  readonly files: readonly OpenedFile[]
}

/** Sorts by kind and then newest first. Each part is printed by itself, and there is at least one. */
export function splitIntoParts(items: readonly Item[]): Item[][] {
  const byKind = Map.groupBy(withoutCitedFiles(items), ({ kind }) => kind)
  const sorted = (Object.keys(text.kinds) as Kind[]).flatMap((kind) => byKind.get(kind) ?? [])
  const length = Math.max(1, Math.ceil(sorted.length / PART_RECORDS))
  return Array.from({ length }, (_, at) => sorted.slice(at * PART_RECORDS, (at + 1) * PART_RECORDS))
}

type Pdfs = Pick<PdfReader, 'allPages'>

/** A document that wraps another file is followed by that file. */
async function openFile(file: AttachedFile, pdfs: Pdfs): Promise<OpenedFile[]> {
  const content = contentOf(file, UNCUT_WORDS)
  if (content.format === 'pdf') return [{ file, content, pages: await pdfs.allPages(file.bytes!) }]
  const [first] = content.note ?? []
  const isPlain = typeof first === 'object' && first.name === 'pre'
  if (isPlain && file.bytes!.length > PLAIN_TEXT_BYTES_MAX)
    return [{ file, content: { format: content.format } }]
  return [{ file, content }, ...(content.body ? await openFile(content.body, pdfs) : [])]
}

export async function copyRecords(items: readonly Item[], pdfs: Pdfs): Promise<CopiedRecord[]> {
  const copied: CopiedRecord[] = []
  for (const item of items) {
    const details = detailsOf(item, { isWhole: true })
    const files: OpenedFile[] = []
    for (const file of details.files) files.push(...(await openFile(file, pdfs)))
    copied.push({ ...details, item, files })
  }
  return copied
}
