/**
 * The types of a request that people must approve, such as an account recovery, and the hooks by
 * which each kind of request adapts the common steps in approvals.ts. A petition is the request's
 * counterpart on the ledger, which collects the approvals.
 */
import type { PetitionView } from '../../../client/actions/family/get-family.ts'
import type { ApprovalRequest } from '../../../client/portal/approvals.ts'
import type { GatewayContext } from '../../core/context.ts'
import type { EventKind } from '../../mail/events.ts'

export type NewRequest = Pick<
  ApprovalRequest,
  'kind' | 'patient' | 'name' | 'keys' | 'terms' | 'sentBy'
>

export type Ending = 'completed' | 'stopped' | 'declined' | 'expired'

export interface StoredRequest extends NewRequest {
  readonly id: string
  readonly createdMs: number
  /** The first of this institution's staff who typed the short code. */
  readonly confirmedBy?: string
  /** Set once a petition for this request has been seen on the ledger. */
  readonly hadPetition?: true
  readonly ended?: { readonly state: Ending; readonly atMs: number }
}

export interface ApprovalKind {
  /** The e-mail to the patient and her family, before the ledger knows of the request. */
  readonly announcedAs?: EventKind
  /** A request whose code is confirmed ends the patient's earlier ones of this kind. */
  readonly replacesEarlier?: true
  /** It has no petition, and is complete once `begin` has accepted the confirmation of its code. */
  readonly needsOnlyCode?: true
  isPetitionFor(request: StoredRequest, petition: PetitionView): boolean
  /** Runs for each member of staff who types the code, and throws if that person is a party. */
  requireImpartial?(context: GatewayContext, request: StoredRequest, staff: string): Promise<void>
  /** Runs when the code is confirmed. It must be safe to repeat. */
  begin?(context: GatewayContext, request: StoredRequest): Promise<void>
  /** Runs when the petition has completed. It must be safe to repeat. */
  finish?(context: GatewayContext, request: StoredRequest): Promise<void>
}

export type ApprovalKinds = Readonly<Record<StoredRequest['kind'], ApprovalKind>>
