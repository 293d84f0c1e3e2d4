/** Takes a one-time link out of the address bar as soon as it arrives, and keeps it in memory. */
import { useEffect, useState } from 'preact/hooks'
import { parsePortalLink, type PortalLink } from 'stele/portal'

let arrived: PortalLink | undefined
let fragment = ''

/** Before a reload, so that the new page gets the link too. */
export function putLinkBack(): void {
  if (arrived !== undefined) history.replaceState(null, '', fragment)
}

export function watchForLinks(): void {
  const take = (): void => {
    const [path] = /^#\/(?:join|device|help)(?=\?)/.exec(location.hash) ?? []
    if (path === undefined) return
    fragment = location.hash
    arrived = parsePortalLink(fragment)
    history.replaceState(null, '', path)
  }
  take()
  addEventListener('hashchange', take)
}

/** The link that this screen was opened with. It is forgotten when the screen closes. */
export function useLink(kind: PortalLink['kind']): PortalLink | undefined {
  const [link, setLink] = useState(arrived)
  useEffect(() => {
    const update = (): void => setLink(arrived)
    addEventListener('hashchange', update)
    return () => {
      removeEventListener('hashchange', update)
      if (arrived?.kind === kind) arrived = undefined
    }
  }, [kind])
  return link?.kind === kind ? link : undefined
}
