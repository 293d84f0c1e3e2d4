/** Tells the lists of a chart when they are printed, and gives each printed page its header. */
import { useLayoutEffect, useState } from 'preact/hooks'
import { dayWords } from 'stele/summary'
import { text } from '../text/chart/summary.ts'
import './print.css'

/** Preact renders later than a script's `print()` takes the page, so the button announces it. */
const SOON = 'printsoon'

const DRAWING_PAUSE_MS = 100

const isDrawing = (): boolean =>
  document.querySelector('[aria-busy=true]') !== null ||
  [...document.images].some(({ complete }) => !complete)

function printWhenDrawn(): void {
  if (isDrawing()) setTimeout(printWhenDrawn, DRAWING_PAUSE_MS)
  else print()
}

/** Unfolds every list, waits for notes and pictures, and opens the browser's dialog. */
export function printPage(): void {
  dispatchEvent(new Event(SOON))
  setTimeout(printWhenDrawn)
}

/** True while the page is printed, by `printPage` or from the browser's menu. */
export function usePrinting(): boolean {
  const [isPrinting, setPrinting] = useState(false)
  useLayoutEffect(() => {
    const listening = new AbortController()
    const { signal } = listening
    addEventListener(SOON, () => setPrinting(true), { signal })
    addEventListener('beforeprint', () => setPrinting(true), { signal })
    addEventListener('afterprint', () => setPrinting(false), { signal })
    const paper = matchMedia('print')
    paper.addEventListener('change', ({ matches }) => setPrinting(matches), { signal })
    return () => listening.abort()
  }, [])
  return isPrinting
}

/** The date and time by this device's clock, written as the chart writes them. */
export function momentWords(ms: number): string {
  const localMs = ms - new Date(ms).getTimezoneOffset() * 60_000
  return `${dayWords(localMs)}, ${new Date(localMs).toISOString().slice(11, 16)}`
}

export const zoneWords = (): string =>
  text.zone(new Intl.DateTimeFormat().resolvedOptions().timeZone.replaceAll('_', ' '))

/** Hands print.css its words. The page's title is not used, because the browser's history keeps it. */
export function usePageHeader(patient: string): void {
  const isPrinting = usePrinting()
  useLayoutEffect(() => {
    const { style, classList } = document.documentElement
    const properties = Object.entries({
      '--print-header': `${patient}\n${text.printed(momentWords(Date.now()))} ${zoneWords()}`,
      '--print-page': text.page,
      '--print-of': text.pageOf,
    })
    for (const [name, words] of properties) style.setProperty(name, `"${CSS.escape(words)}"`)
    classList.add('named-pages')
    return () => {
      classList.remove('named-pages')
      for (const [name] of properties) style.removeProperty(name)
    }
  }, [patient, isPrinting])
}
