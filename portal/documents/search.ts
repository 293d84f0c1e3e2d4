/** Reads the words inside notes and files, on this device, once a search begins. */
import { useEffect, useState } from 'preact/hooks'
import { contentOf, foldedWords, isNoteCut, narrativeOf, noteText, textsAt } from 'stele/summary'
import type { AttachedFile, Item, NotePart } from 'stele/summary'
import { filesOf } from '../chart/files.ts'
import { text } from '../text/chart/documents.ts'
import { PdfReader } from './pdf.ts'

const PAGES_MAX = 500
const PAUSE_EVERY_MS = 100
const NARRATIVES = ['text.div', 'section.text.div', 'section.section.text.div']
const UNMARKED = { ...text.added, struck: String, hidden: String, picture: '', cut: '' }

const known = new WeakMap<Item, { words: string; isWhole: boolean }>()
export const wordsInside = (item: Item): string => known.get(item)?.words ?? ''
const plain = (note: readonly NotePart[]): (string | undefined)[] => [
  noteText(note, UNMARKED),
  isNoteCut(note) ? undefined : '',
]

/** Undefined stands for a file or a page without text, or for the rest of a note that is cut. */
async function textsOf(file: AttachedFile, reader: PdfReader): Promise<(string | undefined)[]> {
  const { format, note, body } = contentOf(file, UNMARKED)
  if (format !== 'pdf')
    return [...(note ? plain(note) : [undefined]), ...(body ? await textsOf(body, reader) : [])]
  const texts = []
  while (texts.length < PAGES_MAX) {
    const page = await reader.page(file.bytes!, texts.length + 1)
    if (typeof page === 'string') break
    if (texts.push(page.words || undefined) === page.pages) return texts
  }
  return [...texts, undefined]
}

interface Progress {
  readonly notice: string
  readonly isReading?: true
}

/** The result is a new object whenever more has been read. */
export function useNoteSearch(items: readonly Item[], isWanted: boolean): Progress {
  const [state, setState] = useState<Progress>({ notice: '' })
  useEffect(() => {
    if (!isWanted) return setState({ notice: '' })
    const reader = new PdfReader()
    let isOver = false
    let pausedMs = -Infinity
    async function readAll(): Promise<void> {
      for (const item of items.filter((each) => !known.has(each))) {
        if (performance.now() - pausedMs > PAUSE_EVERY_MS) {
          setState({ notice: text.searching, isReading: true })
          await new Promise((resolve) => setTimeout(resolve))
          pausedMs = performance.now()
        }
        const narratives = NARRATIVES.flatMap((path) => textsAt(item.json, path))
        const texts: unknown[] = narratives.flatMap((each) => plain(narrativeOf(each, UNMARKED)))
        for (const file of filesOf(item))
          texts.push(file.title ?? '', ...(await textsOf(file, reader)))
        if (isOver) return
        const words = [...new Set(foldedWords(texts.join(' ')))].join(' ')
        known.set(item, { words, isWhole: !texts.includes(undefined) })
      }
    }
    void readAll().finally(() => {
      reader.close()
      const count = items.filter((item) => !known.get(item)?.isWhole).length
      if (!isOver) setState({ notice: count > 0 ? text.unsearched(count) : '' })
    })
    return () => {
      isOver = true
      reader.close()
    }
  }, [items, isWanted])
  return state
}
