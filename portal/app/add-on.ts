/** What an add-on brings to the portal. */
import { createContext, type ComponentChildren } from 'preact'
import { useContext } from 'preact/hooks'
import type { IconName } from '../ui/icon.tsx'
import type { Network } from './network.ts'
import type { Route } from './router.ts'
import type { Session } from './session.ts'

export interface PortalAddOn {
  readonly routes: readonly Route[]
  /** Finds what a patient must see at the top of Home. */
  readonly loadWarnings?: (network: Network, session: Session) => Promise<Warnings>
  readonly proofKind?: ProofKind
}

/** A kind of file that "Check a proof" takes. */
export interface ProofKind {
  /** Matches the text of such a file. */
  readonly pattern: RegExp
  /** Verifies the text, and throws if it proves nothing. */
  readonly check: (network: Network, text: string) => Promise<ProofVerdict>
}

export interface ProofVerdict {
  readonly title: string
  readonly content: ComponentChildren
}

export interface Warnings {
  readonly rows: readonly { readonly icon: IconName; readonly title: string; readonly to: string }[]
  /** Whether a hospital did not answer. */
  readonly isPartial: boolean
}

export const AddOnsContext = createContext<readonly PortalAddOn[]>([])

export const useAddOns = (): readonly PortalAddOn[] => useContext(AddOnsContext)
