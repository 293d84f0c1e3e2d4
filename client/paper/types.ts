/** What the gateway and the portal say to each other about choices on paper. Ids are in hex. */
import type { PaperKind } from '../../primitives/calls/paper.ts'
import type { SharingChoices } from '../portal/sharing/choices.ts'
import type { PlainRule } from '../portal/sharing/plain-rules.ts'
import type { EmergencyRule } from '../emergency/rules.ts'

export type { EmergencyRule, PaperKind }
export type PaperGrantee = { readonly account: string } | { readonly member: number }

/** What the patient asks for. A refusal without a grantee is for everyone, and needs topics. */
export type PaperWish =
  | ({
      readonly to: 'share'
      readonly grantee: PaperGrantee
      readonly types?: readonly string[]
    } & Pick<SharingChoices, 'topics' | 'withUnsorted' | 'purpose' | 'until'>)
  | ({ readonly to: 'refuse'; readonly grantee?: PaperGrantee } & Pick<SharingChoices, 'topics'>)
  | { readonly to: 'end'; readonly consents: readonly string[] }
  | { readonly to: 'allowCopy'; readonly member: number }
  | { readonly to: EmergencyRule | 'closeCurrent' | 'openCurrent' | 'refuseResearch' }

/** A directive without its tags. */
export interface PaperTerms {
  readonly rules: readonly PlainRule[]
  /** Set if the sharing steps could have made it. The grantee is the first rule's actor. */
  readonly choices?: Omit<SharingChoices, 'grantee'> | undefined
  readonly emergency?: EmergencyRule | undefined
}

/** All that a choice does. Directives that mean the same at several accounts are listed once. */
export interface PaperEffect {
  readonly kind: PaperKind
  readonly adds: readonly PaperTerms[]
  readonly ends: readonly PaperTerms[]
  /** She has other refusals, which win over what this opens. */
  readonly leavesRefusals: boolean
}

export interface PaperDraft extends PaperEffect {
  /** The encoded arguments of `consent.recordChoice`. */
  readonly args: string
}

export interface PaperProposal extends PaperEffect {
  readonly id: string
  readonly patient: {
    readonly account: string
    readonly name: string
    readonly birthDate: string
    readonly numbers: readonly string[]
  }
  readonly officer: string
  readonly timeMs: number
  /** Why the caller cannot approve it. */
  readonly obstacle?: string | undefined
}

export interface PaperInForce extends PaperTerms {
  readonly consents: readonly string[]
  /** `limits` are those of a stopped sharing. */
  readonly status: 'sharing' | 'refusal' | 'limits'
}

export interface PaperChoices {
  readonly inForce: readonly PaperInForce[]
  /** Whether her answer, or the default, opens her current sensitive items in an emergency. */
  readonly opensCurrent: boolean
  /** Void ones too, until they expire or are declined. */
  readonly waiting: readonly PaperProposal[]
}
