/** Who makes a FHIR request, under which ledger account, and for what purpose. */
import type { Client } from '../../client/create-client.ts'
import { isPurpose, type Purpose } from '../../primitives/calls/purposes.ts'
import type { GatewayContext } from '../core/context.ts'
import type { EarlyLogs } from '../core/early-logs.ts'
import { notInOutage } from '../core/outage-rules.ts'
import { badRequest, forbidden } from '../core/refusal.ts'
import { CallerAccounts, type Admitted, type Profile } from './accounts.ts'
import { admitInOutage, ONLY_READ_BACK } from './outage-admission.ts'
import { ReadScopes, Scopes, WriteScopes, type Permission } from './scopes.ts'

/** One account of a patient, and who signs the requests for it. */
export interface ApprovedChart {
  readonly subject: Uint8Array
  readonly client: Client
}

/** The person for whom an application writes. */
export interface Author {
  /** Her own account, in hex. */
  readonly account: string
  readonly isPatient: boolean
  /** The application's client id. */
  readonly client: string
  readonly scope: string
  /** Whether the ledger and the registration still allow all of `scope`. */
  readonly isStillApproved: () => Promise<boolean>
}

/** What a valid token says. Background work stores it, and calls `Tokens.renewGrant` before each use. */
export interface Grant {
  readonly profile: Profile
  readonly scope: string
  readonly purpose?: Purpose | undefined
  /** The approval behind an application's token. Such a grant lasts one request, and is never stored. */
  readonly connection?: string | undefined
  /** Names the application and its person, whose copies of records outlast one approval. */
  readonly copyHolder?: string | undefined
  /** The application's name, for the audit trail. */
  readonly application?: string | undefined
  /** Set if the application has a scope to write. */
  readonly author?: Author | undefined
  /** The connection's patient. The first account gives the Patient its id. */
  readonly charts?: readonly ApprovedChart[] | undefined
  /** A clinician approved no patient scope, so `charts` does not confine the token. */
  readonly isForAnyPatient?: boolean
}

export interface Caller {
  /** The token's grant, with the name, role and read-back that are in force on the ledger. */
  readonly grant: Grant
  /** Throws if the caller has been shut out since. Work that outlasts its request calls it. */
  readonly recheck: () => Promise<void>
  /** A height that includes every block committed before the admission began. */
  readonly admittedAt?: number | undefined
  /** Lets the first reads of a request share the admission's confirmation by a quorum (ADR 0089). */
  readonly freshness?: (use: 'read' | 'write') => { readonly minHeight?: number }
  /** The chart that a single write has read together with its admission (ADR 0125). */
  readonly logs?: EarlyLogs | undefined
  /** Signs as the caller's own account. Every read must use it, never the institution's. */
  readonly client: Client
  /** The token's scopes. An application's allow no read here, and only `openReading` adds those. */
  readonly scopes: Pick<Scopes, 'allows'>
  /** If set, the caller sees only these charts, as one Patient, and their institutions' directories. */
  readonly charts?: readonly ApprovedChart[] | undefined
  readonly purpose: Purpose
  /** What the patient reads about the request, apart from the reason. */
  readonly details: { readonly who: string; readonly device: string }
}

/** Admits a caller by the ledger, or in the context of an outage by the own node alone. */
export const admit = (context: GatewayContext, profile: Profile): Promise<Admitted> =>
  context.outage ? admitInOutage(context, profile) : context.service(CallerAccounts).admit(profile)

/**
 * Admits the holder of a grant, which asks the ledger and may enrol an account. The purpose is
 * `stated` (the header `X-Purpose-Of-Use`), or else the token's, or else TREAT.
 */
export async function callerOf(
  context: GatewayContext,
  grant: Grant,
  stated?: string,
): Promise<Caller> {
  const purpose = stated ?? grant.purpose ?? 'TREAT'
  if (!isPurpose(purpose))
    throw badRequest('X-Purpose-Of-Use must be an HL7 purpose of use, such as TREAT')
  if (grant.purpose !== undefined && purpose !== grant.purpose)
    throw forbidden(`the token is for the purpose ${grant.purpose}`)
  if (context.outage && grant.connection !== undefined) throw notInOutage(ONLY_READ_BACK)
  const { client, profile, height } = await admit(context, grant.profile)
  return {
    grant: { ...grant, profile, purpose },
    client,
    admittedAt: height,
    recheck: async () => {
      await callerOf(context, grant, purpose)
    },
    scopes: parseGrantScopes(grant),
    charts: grant.isForAnyPatient ? undefined : grant.charts,
    purpose,
    details: { who: profile.name, device: grant.application ?? 'FHIR gateway' },
  }
}

/** Returns the scopes for `Caller.scopes`. An application gets only those that write. */
function parseGrantScopes({ connection, author, scope }: Grant): Caller['scopes'] {
  if (connection === undefined) return new Scopes(scope)
  // Without an `author` the application may not write, so it gets no scope at all.
  return new WriteScopes(author ? scope : '')
}

/** Whether a granular scope may limit the type. What is served without a chart must then be withheld. */
export function isLimited({ grant, charts }: Caller, type: string): boolean {
  const scopes = new ReadScopes(grant.scope, charts !== undefined)
  return (scopes.limitsOn(type, 'r') ?? scopes.limitsOn(type, 's')) !== undefined
}

/** Throws a 403 unless the caller's scopes allow the permission on this type. */
export function requireScope({ scopes }: Caller, type: string, permission: Permission): void {
  if (!scopes.allows(type, permission))
    throw forbidden(`the token lacks the scope ${type}.${permission}`)
}
