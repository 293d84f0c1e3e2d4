/** Routes by the URL's fragment. The portal puts no name, id or anything else of a patient into a URL. */
import type { ComponentType } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { Feature } from 'stele/portal'
import type { Guide } from '../ui/guide-link.tsx'
import type { IconName } from '../ui/icon.tsx'
import type { Session } from './session.ts'

export interface Route {
  /** Such as `/sharing/new`. */
  readonly path: string
  /** Who may open it. Without this, the screen needs no session. */
  readonly isFor?: (session: Session) => boolean
  /** It also opens while the person acts for another. Other screens then do not. */
  readonly forWard?: true
  /** A screen for staff that is translated. Their other screens open only in English. */
  readonly isTranslated?: true
  /** Lists it in the navigation. On a phone, those after the first four go under "More". */
  readonly menu?: { readonly label: string; readonly icon: IconName; readonly order: number }
  /** The navigation leaves it out while this feature is off. Its address still opens it. */
  readonly feature?: Feature
  /** The page that explains the screen. A function chooses it where kinds of user need different ones. */
  readonly guide: Guide | ((session: Session | undefined) => Guide)
  readonly load: () => Promise<{ readonly default: ComponentType }>
}

export const isPatient = ({ patientAccounts }: Session): boolean => patientAccounts.length > 0
export const isAnyone = (): boolean => true

export const currentPath = (): string => location.hash.slice(1).split('?', 1)[0] || '/'

export const href = (path: string): string => `#${path}`

export function navigate(path: string, { replace = false } = {}): void {
  if (replace) location.replace(href(path))
  else location.assign(href(path))
}

export function usePath(): string {
  const [path, setPath] = useState(currentPath)
  useEffect(() => {
    const update = (): void => setPath(currentPath())
    addEventListener('hashchange', update)
    update()
    return () => removeEventListener('hashchange', update)
  }, [])
  return path
}
