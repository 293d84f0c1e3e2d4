/** What the sharing steps start from. It is kept in memory, never in the URL. */
import type { Holder } from 'stele'
import type { Grantee, SharingPurpose } from 'stele/portal'
import type { Session } from '../app/session.ts'
import type { Named } from './names.ts'

export interface SharingDraft extends Named {
  readonly grantee: Grantee
  readonly purpose?: SharingPurpose
  /** What a clinician asked for, and how to clear the request afterwards. */
  readonly request?: { readonly days: number; close(): Promise<void> }
}

let waiting: SharingDraft | undefined

/** Call it just before going to the steps. */
export function startWith(draft: SharingDraft): void {
  waiting = draft
}

export function takeDraft(): SharingDraft | undefined {
  const draft = waiting
  waiting = undefined
  return draft
}

/** The name for the grantee's note, and how the SDK saves the wallet. */
export const savingOf = (
  session: Session,
): { holder: Holder | undefined; saveWallet: () => Promise<void> } => ({
  holder:
    session.ward ??
    session.wallet.holder ??
    (session.name.trim() ? { name: session.name } : undefined),
  saveWallet: () => session.save(),
})
