/** Links between the accounts of one member of staff (contracts/identity/README.md). */
import { u32Bytes } from '../bytes.ts'
import { array, boolean, fixedBytes, oneOf, optional, struct, u32, u64 } from '../codec.ts'
import type { Infer } from '../codec.ts'
import { domainBytes } from '../hash.ts'
import { accountId } from '../ids.ts'

/** The kinds of account that belong to a member of staff. */
export const PERSON_KINDS: readonly string[] = ['clinician', 'researcher', 'auditor']

/** Other accounts that one account is or was linked to. */
export const LINKS_MAX = 7

const link = struct({
  account: accountId,
  state: oneOf('linked', 'confirmed', 'former'),
  /** The block in which the accounts were first linked. An earlier release of data is not judged by it. */
  sinceHeight: u64,
  sinceMs: u64,
})

export const personRow = struct({
  /**
   * A refusal of any of these accounts holds for this one. `confirmed`: so do the consents given to
   * it. `former`: it no longer counts as the same person, and only its refusals remain.
   */
  links: array(link, { max: LINKS_MAX }),
  /**
   * Whether a gateway holds the account for a user of the identity provider. `unmatched`: nobody has
   * said yet whether that user also has another account.
   */
  signIn: oneOf('none', 'unmatched', 'matched'),
  /** Rises when the account is unlinked, so that an approval cannot be used again. */
  revision: u32,
})
export type PersonRow = Infer<typeof personRow>

export const NO_LINKS: PersonRow = { links: [], signIn: 'none', revision: 0 }

/** The accounts that are the same person as the row's own. */
export const linkedIn = ({ links }: PersonRow): Uint8Array[] =>
  links.filter(({ state }) => state !== 'former').map(({ account }) => account)

/** What the governance key signs. `accounts` are those of the call, each with its row's revision. */
export const linkApproval = (
  chain: Uint8Array,
  call: 'link' | 'unlink',
  accounts: readonly { readonly account: Uint8Array; readonly revision: number }[],
): Uint8Array =>
  domainBytes(
    call === 'link' ? 'account-link' : 'account-unlink',
    chain,
    ...accounts.flatMap(({ account, revision }) => [account, u32Bytes(revision)]),
  )

const approval = optional(fixedBytes(64))

export const personCalls = {
  link: struct({ account: accountId, other: accountId, approval }),
  confirmLink: struct({ other: accountId, confirmed: boolean }),
  unlink: struct({ account: accountId, approval }),
  setSignIn: struct({ account: accountId, matched: boolean }),
} as const

export const personEvents = {
  linked: struct({ account: accountId, other: accountId, approved: boolean }),
  linkConfirmed: struct({ account: accountId, other: accountId, confirmed: boolean }),
  unlinked: struct({ account: accountId, approved: boolean }),
  signInSet: personCalls.setSignIn,
} as const
