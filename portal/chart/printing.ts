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

/** The page has one state, so that a list which first appears during a printing is unfolded too. */
const state = { isPrinting: false, isAnnounced: false }
const watchers = new Set<(isPrinting: boolean) => void>()
let paper: MediaQueryList | undefined

function tell(isPrinting: boolean): void {
  state.isPrinting = isPrinting
  for (const watcher of watchers) watcher(isPrinting)
}

function announce(isAnnounced: boolean): void {
  state.isAnnounced = isAnnounced
  tell(isAnnounced)
}

function listen(): void {
  if (paper !== undefined) return
  addEventListener(SOON, () => announce(true))
  addEventListener('beforeprint', () => announce(true))
  addEventListener('afterprint', () => announce(false))
  paper = matchMedia('print')
  // The end of the last printing comes a frame late, and must not fold the lists of the next.
  paper.addEventListener('change', ({ matches }) => tell(matches || state.isAnnounced))
}

/** True while the page is printed, by `printPage` or from the browser's menu. */
export function usePrinting(): boolean {
  const [isPrinting, setPrinting] = useState(state.isPrinting)
  useLayoutEffect(() => {
    listen()
    watchers.add(setPrinting)
    return () => {
      watchers.delete(setPrinting)
      if (watchers.size === 0) announce(false)
    }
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

/** Adds a warning to the header of each printed page. */
export function usePageCaution(words: string): void {
  useLayoutEffect(() => {
    const { style } = document.documentElement
    style.setProperty('--print-caution', `"${CSS.escape(`\n${words}`)}"`)
    return () => void style.removeProperty('--print-caution')
  }, [words])
}
