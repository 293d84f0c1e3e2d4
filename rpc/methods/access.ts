import { Type } from 'typebox'
import { consistency, fresh, FRESHNESS_ERRORS } from '../consistency.ts'
import { toPageQuery, toProvenPage } from '../cursor.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE, SAMPLE_AS_OF, SAMPLE_TIME_MS } from '../samples.ts'
import { accountId, auth, cursor, hash, height, limit, order, provenPage, record, timeMs, transactionId } from '../schema.ts'
import { auditedPatients, auditEntry, permits, releaseCheck } from '../shapes/access.ts'
import { explained } from '../shapes/explanation.ts'
import type { Explained } from '../shapes/explanation.ts'
import { callerOf } from '../signed.ts'
import type { AuditedPatients, AuditEntry, Permits, ReleaseCheck } from '../shapes/access.ts'
import type { Caller, PageQuery, ProvenPageOf, ReadBarrier } from '../ports.ts'

export interface AuditReader {
  /** Decisions about a subject, permits and denials alike, with proofs where final. */
  audit(subject: string, page: PageQuery, caller: Caller): Promise<ProvenPageOf<AuditEntry>>
  explain(request: string, caller: Caller): Promise<Explained>
  patients(query: { readonly sinceMs: number; readonly below: number | undefined }, caller: Caller): Promise<AuditedPatients>
  /**
   * Final permits over records this caller is custodian of, in block order, strictly after `after`. Waits up to `waitMs` for the first when there is none.
   * `next` may stand beyond the last item when the blocks between hold no permit for the caller.
   */
  permits(query: { readonly after: { readonly height: number; readonly position: number }; readonly limit: number; readonly waitMs: number }, caller: Caller, signal: AbortSignal): Promise<Permits>
}

export interface ReleaseChecker {
  /** Asks the members for their newest appended heads under `nonce` and checks the permit again at the highest. */
  releaseCheck(check: { readonly request: string; readonly nonce: string }, caller: Caller, signal: AbortSignal): Promise<ReleaseCheck>
}

/** What the methods of this namespace need from the node. */
export interface AccessPorts {
  readonly audit: AuditReader
  readonly cluster: ReleaseChecker
  readonly reads: ReadBarrier
}

const defineMethod = methodDefiner<AccessPorts>()

/** Longest wait for a new permit, in ms. */
const PERMIT_WAIT_MS_MAX = 25_000
const decision = {
  request: SAMPLE.transaction, requester: SAMPLE.clinician, subject: SAMPLE.patient, record: SAMPLE.record, version: 1, sections: [0, 1], action: 'read', purpose: 'TREAT',
  decision: 'permit', basis: SAMPLE.consent, until: SAMPLE_TIME_MS + 300_000, readerKey: SAMPLE.sealKey, detailsHash: SAMPLE.hash,
}

const accessAudit = defineMethod({
  name: 'access_audit',
  summary: 'Lists the access requests for the records of a subject, with their decisions.',
  description: 'The subject, its current representatives and the auditors of its institution may call this. The list includes permits and denials, with their sealed details and a proof for each final decision. Archived decisions are included. Below `firstHeight`, the node\'s lowest block, a decision lacks time and proof unless its proof was saved. If the members have voted to delete old entries, those before `completeFromMs` are gone. `atHeight` leaves out the decisions after that block.',
  params: { subject: accountId, limit: Type.Optional(limit), cursor: Type.Optional(cursor), order: Type.Optional(order), atHeight: Type.Optional(height), auth },
  result: record({ ...provenPage(auditEntry).properties, completeFromMs: Type.Optional(timeMs) }),
  errors: ['TRAIL_ARCHIVE_UNREADABLE', 'VAULT_UNAVAILABLE', 'RPC_NOT_FOUND', 'RPC_UNAUTHENTICATED', 'RPC_CURSOR_INVALID'],
  examples: [{
    name: 'first page', params: { subject: SAMPLE.patient, auth: SAMPLE.auth },
    result: { items: [{ height: 1000, position: 0, timeMs: SAMPLE_TIME_MS, decision, final: true, details: SAMPLE.bytes, bundle: SAMPLE.bytes }], nextCursor: null, asOf: SAMPLE_AS_OF },
  }],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    const key = { method: 'access_audit', of: params.subject, order: params.order ?? 'newest' }
    const { completeFromMs, ...page } = await ports.audit.audit(params.subject, toPageQuery(key, params), callerOf(context))
    return { ...toProvenPage(key, page), ...(completeFromMs !== undefined && { completeFromMs }) }
  },
})

const accessExplain = defineMethod({
  name: 'access_explain',
  summary: 'Tells which consent and which policy decided a request.',
  description: 'The subject, its current representatives and the auditors of its institution may call this, but only the subject may ask about a request of its own. Anyone else gets the same `RPC_NOT_FOUND` as for an unknown request. The answer has no proof.',
  params: { request: transactionId, auth, consistency },
  result: explained,
  errors: ['RPC_NOT_FOUND', 'RPC_UNAUTHENTICATED', ...FRESHNESS_ERRORS],
  examples: [{
    name: 'a permit', params: { request: SAMPLE.transaction, auth: SAMPLE.auth },
    result: {
      request: SAMPLE.transaction, height: 1000, subject: SAMPLE.patient, requester: SAMPLE.clinician, decision: 'permit',
      explanation: { capacity: 'self', policyVersion: 0, findings: [{ cause: 'consent', consent: { id: SAMPLE.consent, version: 1, rule: 0 }, policyRules: ['purpose-TREAT'], entries: 71 }] },
    },
  }],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.audit.explain(params.request, callerOf(context))
  },
})

const accessPatients = defineMethod({
  name: 'access_patients',
  summary: 'Lists the patients of the caller\'s institution who have an audit trail.',
  description: 'For auditors. `sinceMs` leaves out patients whose last decision ended before that time. A response may be empty although `next` is not null.',
  params: { auth, sinceMs: Type.Optional(timeMs), below: Type.Optional(Type.Integer({ minimum: 0, maximum: 0xffff, description: '`next` of the previous response' })), consistency },
  result: auditedPatients,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN', ...FRESHNESS_ERRORS],
  examples: [{ name: 'one patient', params: { auth: SAMPLE.auth }, result: { items: [SAMPLE.patient], next: null } }],
  access: 'signed',
  rateClass: 'heavy',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.audit.patients({ sinceMs: params.sinceMs ?? 0, below: params.below }, callerOf(context))
  },
})

const accessReleaseCheck = defineMethod({
  name: 'access_releaseCheck',
  summary: 'Checks a permit again before a key is released.',
  description: 'For custodians. The node asks each member for its latest appended block, signed with the nonce. It then checks consent, attributes and suspension at the highest of those blocks. `release` is false unless more than two thirds of the members respond. The custodian verifies the signatures itself.',
  params: { request: transactionId, nonce: hash('32 fresh random bytes'), auth },
  result: releaseCheck,
  errors: ['RPC_NOT_FOUND', 'RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN'],
  examples: [{
    name: 'a live permit', params: { request: SAMPLE.transaction, nonce: SAMPLE.nonce, auth: SAMPLE.auth },
    result: {
      request: SAMPLE.transaction, nonce: SAMPLE.nonce, heads: [{ member: 1, node: 1, height: 1042, hash: SAMPLE.block, term: 7, timeMs: SAMPLE_TIME_MS, signature: SAMPLE.signature }],
      needed: 3, release: false, code: 'RELEASE_TOO_FEW_HEADS', checkedAt: { height: 1042, hash: SAMPLE.block, timeMs: SAMPLE_TIME_MS }, asOf: SAMPLE_AS_OF,
    },
  }],
  access: 'signed',
  rateClass: 'heavy',
  handle: (ports, { request, nonce }, context) => ports.cluster.releaseCheck({ request, nonce }, callerOf(context), context.signal),
})

const accessPermits = defineMethod({
  name: 'access_permits',
  summary: 'Lists the final permits for the records that the caller is custodian of.',
  description: 'For custodians. Returns the permits strictly after the given position, in block order. If there are none, it waits up to `waitMs`. Continue from `next`.',
  params: {
    afterHeight: Type.Optional(height), afterPosition: Type.Optional(Type.Integer({ minimum: 0, maximum: 0xffff_ffff })), limit: Type.Optional(limit),
    waitMs: Type.Optional(Type.Integer({ minimum: 0, maximum: PERMIT_WAIT_MS_MAX })), auth,
  },
  result: permits,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN'],
  examples: [{
    name: 'from a height on', params: { afterHeight: 990, waitMs: 20_000, auth: SAMPLE.auth },
    result: { items: [{ height: 1000, position: 0, timeMs: SAMPLE_TIME_MS, decision, bundle: SAMPLE.bytes }], next: { height: 1000, position: 0 }, asOf: SAMPLE_AS_OF },
  }],
  access: 'signed',
  rateClass: 'read',
  timeoutMs: PERMIT_WAIT_MS_MAX + 5_000,
  handle: (ports, { afterHeight = 0, afterPosition, limit: items = 100, waitMs = 0 }, context) =>
    // A height alone means after the whole block.
    ports.audit.permits({ after: { height: afterHeight, position: afterPosition ?? 0xffff_ffff }, limit: items, waitMs }, callerOf(context), context.signal),
})

export const accessMethods = [accessAudit, accessExplain, accessPatients, accessReleaseCheck, accessPermits] as const
