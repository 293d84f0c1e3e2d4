/** A picture, or the pages of a PDF. */
import type { JSX } from 'preact'
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { usePrinting } from '../chart/printing.ts'
import { text } from '../text/chart/documents.ts'
import { Button } from '../ui/button.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Note } from '../ui/page.tsx'
import { PdfReader, type PdfAnswer } from './pdf.ts'

export const PICTURES = /^(?:png|jpg|gif|webp|bmp|svg)$/

export const blobOf = (bytes: Uint8Array, format: string): Blob =>
  new Blob([bytes as BlobPart], { type: `image/${format === 'svg' ? 'svg+xml' : format}` })

/** In `img`, an SVG runs and fetches nothing. Its URL ends at once, so it cannot open as a page. */
export function showIn(image: HTMLImageElement, blob: Blob): void {
  const url = URL.createObjectURL(blob)
  for (const name of ['load', 'error']) image.addEventListener(name, () => URL.revokeObjectURL(url))
  image.src = url
}

export function Picture({ blob, alt }: { readonly blob: Blob; readonly alt: string }): JSX.Element {
  const image = useRef<HTMLImageElement>(null)
  const [isLarge, setLarge] = useState(false)
  const [broken, setBroken] = useState<Blob>()
  useLayoutEffect(() => showIn(image.current!, blob), [blob])
  if (broken === blob) return <Note tone="warning">{text.failed}</Note>
  return (
    <>
      <div class="actions no-print">
        <Button onClick={() => setLarge(!isLarge)}>{isLarge ? text.smaller : text.larger}</Button>
      </div>
      <div class={isLarge ? 'picture picture-large' : 'picture'} tabIndex={isLarge ? 0 : undefined}>
        <img ref={image} alt={alt} onError={() => setBroken(blob)} />
      </div>
    </>
  )
}

export function AllPages({ pages }: { readonly pages: readonly PdfAnswer[] }): JSX.Element {
  return (
    <>
      {pages.map((page, at) =>
        typeof page === 'string' ? (
          <Note key={at} tone="warning">
            {text[page]}
          </Note>
        ) : (
          <div key={at}>
            {page.isPartial && <Note tone="warning">{text.partial}</Note>}
            <Picture blob={page.picture!} alt={`${text.page(at + 1, page.pages)}. ${page.words}`} />
          </div>
        ),
      )}
    </>
  )
}

/** Shows one page at a time, and prints them all. */
export function PdfPages({ bytes }: { readonly bytes: Uint8Array }): JSX.Element {
  const reader = useMemo(() => new PdfReader(), [])
  useEffect(() => () => reader.close(), [])
  const [number, setNumber] = useState(1)
  const load = useLoad(() => reader.page(bytes, number, true), [bytes, number])
  const pages = useRef(1)
  if (typeof load.value === 'object') pages.current = load.value.pages
  const place = text.page(number, pages.current)
  const isPrinting = usePrinting()
  const all = useLoad(async () => isPrinting && reader.allPages(bytes), [bytes, isPrinting])
  if (all.value) return <AllPages pages={all.value} />
  return (
    <>
      {isPrinting && all.error === undefined && <span aria-busy />}
      {pages.current > 1 && (
        <div class="actions">
          <Button busy={number === 1} onClick={() => setNumber(number - 1)}>
            {text.previous}
          </Button>
          <Button busy={number === pages.current} onClick={() => setNumber(number + 1)}>
            {text.next}
          </Button>
          <strong role="status">{place}</strong>
        </div>
      )}
      <Loaded load={load}>
        {(page) =>
          typeof page === 'string' ? (
            <Note tone="warning">{text[page]}</Note>
          ) : (
            <>
              {page.isPartial && <Note tone="warning">{text.partial}</Note>}
              <Picture blob={page.picture!} alt={place} />
              <details open>
                <summary>{text.pageText}</summary>
                <p class="muted">{page.words ? text.pageTextHint : text.noText}</p>
                <p class="written">{page.words}</p>
              </details>
            </>
          )
        }
      </Loaded>
    </>
  )
}
