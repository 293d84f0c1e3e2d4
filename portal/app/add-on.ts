/** What an add-on brings to the portal. */
import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import type { IconName } from '../ui/icon.tsx'
import type { Network } from './network.ts'
import type { Route } from './router.ts'
import type { Session } from './session.ts'

export interface PortalAddOn {
  readonly routes: readonly Route[]
  /** Finds what a patient must see at the top of Home. */
  readonly loadWarnings?: (network: Network, session: Session) => Promise<Warnings>
}

export interface Warnings {
  readonly rows: readonly { readonly icon: IconName; readonly title: string; readonly to: string }[]
  /** Whether a hospital did not answer. */
  readonly isPartial: boolean
}

export const AddOnsContext = createContext<readonly PortalAddOn[]>([])

export const useAddOns = (): readonly PortalAddOn[] => useContext(AddOnsContext)
