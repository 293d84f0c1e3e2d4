/** Takes a link to a chart out of the address bar as soon as it arrives, and keeps it in memory. */
import { currentPath } from '../app/router.ts'

export const LINK_PATH = '/chart'

export interface ArrivedLink {
  /** Such as `#/chart?system=urn:example:mrn&number=1001`. */
  readonly fragment: string
  readonly arrivedMs: number
}

let waiting: ArrivedLink | undefined

export function watchForChartLinks(): void {
  const hide = (): void => {
    if (currentPath() !== LINK_PATH) waiting = undefined
    if (!location.hash.startsWith(`#${LINK_PATH}?`)) return
    waiting = { fragment: location.hash, arrivedMs: Date.now() }
    history.replaceState(null, '', `#${LINK_PATH}`)
  }
  hide()
  addEventListener('hashchange', hide)
}

/** Gives the link only once. */
export function takeChartLink(): ArrivedLink | undefined {
  const link = waiting
  waiting = undefined
  return link
}

/** Call it before a reload, so that the new page gets a link that nobody has taken yet. */
export function putChartLinkBack(): void {
  if (waiting) history.replaceState(null, '', waiting.fragment)
}
