/** Shows a note. Its markup is written anew from the tree, and then passes through DOMPurify. */
import type { JSX } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import {
  attachmentOf,
  contentOf,
  isNoteCut,
  NOTE_ATTRIBUTES,
  NOTE_TAGS,
  type NotePart,
} from 'stele/summary'
import { text as chartText } from '../text/chart/chart.ts'
import { text } from '../text/chart/documents.ts'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Note } from '../ui/page.tsx'
import { blobOf, showIn } from './picture.tsx'
import './documents.css'

const CHARACTERS_MAX = 1_000_000

async function elementsOf(
  note: readonly NotePart[],
  charactersMax: number,
): Promise<{ nodes: Node; isCut: boolean }> {
  const { default: purify } = await import('dompurify')
  const sources: string[] = []
  function write(part: NotePart): string {
    if (typeof part === 'string')
      return part.replace(/[&<>"]/g, (each) => `&#${each.charCodeAt(0)};`)
    const { name, attributes, parts } = part
    const source = attributes['src']
    const kept = source
      ? { alt: parts[0]!, 'data-at': String(sources.push(source) - 1) }
      : attributes
    const pairs = Object.entries<NotePart>(kept).map(([key, value]) => ` ${key}="${write(value)}"`)
    const start = `<${name}${pairs.join('')}>`
    return name === 'br' || name === 'img'
      ? start
      : `${start}${parts.map(write).join('')}</${name}>`
  }
  const html = note.map(write).join('')
  const nodes = purify.sanitize(html.slice(0, charactersMax), {
    ALLOWED_TAGS: NOTE_TAGS,
    ALLOWED_ATTR: [...NOTE_ATTRIBUTES, 'alt'],
    RETURN_DOM_FRAGMENT: true,
  })!
  for (const image of nodes.querySelectorAll('img')) {
    const file = attachmentOf({ url: sources[Number(image.dataset['at'])] })
    if (file.bytes) showIn(image, blobOf(file.bytes, contentOf(file, text.added).format))
  }
  // Most screen readers pass over `del` in silence.
  for (const { dataset } of nodes.querySelectorAll('del'))
    Object.assign(dataset, { start: text.struckStart, end: text.struckEnd })
  // A wide table scrolls, also by keyboard.
  for (const table of nodes.querySelectorAll('table')) table.tabIndex = 0
  return { nodes, isCut: isNoteCut(note) || html.length > charactersMax }
}

export function NoteView({
  note,
  isWhole,
}: {
  readonly note: readonly NotePart[]
  readonly isWhole?: boolean
}): JSX.Element {
  const holder = useRef<HTMLDivElement>(null)
  const load = useLoad(() => elementsOf(note, isWhole ? Infinity : CHARACTERS_MAX), [note])
  useLayoutEffect(() => holder.current!.replaceChildren(load.value?.nodes ?? ''), [load.value])
  return (
    <>
      <Loaded load={load}>
        {({ isCut }) => isCut && <Note tone="warning">{chartText.cutShort}</Note>}
      </Loaded>
      <div class="document" dir="auto" ref={holder} aria-busy={!load.value && !load.error} />
    </>
  )
}
