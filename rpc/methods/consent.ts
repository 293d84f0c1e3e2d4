import { Type } from 'typebox'
import { toHex } from '../../primitives/bytes.ts'
import { directiveTerms, NO_END, type DirectiveTerms } from '../../primitives/calls/directives/directives.ts'
import { encode } from '../../primitives/codec.ts'
import { consistency, fresh, FRESHNESS_ERRORS } from '../consistency.ts'
import { toPage, toPageQuery } from '../cursor.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE, SAMPLE_AS_OF, SAMPLE_TIME_MS } from '../samples.ts'
import { accountId, auth, cursor, limit, order, page, record, u64 } from '../schema.ts'
import { consent, directive } from '../shapes/consent.ts'
import { callerOf } from '../signed.ts'
import type { Consent, Directive } from '../shapes/consent.ts'
import type { Caller, PageOf, PageQuery, ReadBarrier } from '../ports.ts'

export interface ConsentReader {
  list(patient: string, page: PageQuery, caller: Caller): Promise<PageOf<Consent> & { readonly seq: string }>
  directives(patient: string, page: PageQuery, caller: Caller): Promise<PageOf<Directive> & { readonly inherited?: { patient: string; terms: string }[] }>
}

/** What the methods of this namespace need from the node. */
export interface ConsentPorts {
  readonly consents: ConsentReader
  readonly reads: ReadBarrier
}

const defineMethod = methodDefiner<ConsentPorts>()

const REFUSAL: DirectiveTerms = {
  active: true, exclusive: false, document: null,
  rules: [{ parent: 0, effect: 'deny', from: 0n, until: NO_END, actors: [], actions: [], purposes: [], localPurposes: [], labels: null, filters: [] }],
}

const consentList = defineMethod({
  name: 'consent_list',
  summary: 'Lists the grants of a patient account.',
  params: { patient: accountId, limit: Type.Optional(limit), cursor: Type.Optional(cursor), order: Type.Optional(order), auth, consistency },
  result: record({ ...page(consent).properties, seq: Type.Optional(u64('last sequence number that the account used')) }),
  errors: ['RPC_NOT_FOUND', 'RPC_UNAUTHENTICATED', 'RPC_CURSOR_INVALID', ...FRESHNESS_ERRORS],
  examples: [{
    name: 'first page', params: { patient: SAMPLE.patient, limit: 1, auth: SAMPLE.auth },
    result: {
      items: [{
        id: SAMPLE.consent, version: 1, status: 'active', grantee: { account: SAMPLE.clinician, member: null }, from: SAMPLE_TIME_MS, until: SAMPLE_TIME_MS + 2_592_000_000, requires: [[SAMPLE.tag]],
        classes: [], purposes: ['TREAT'], actions: ['read'], confidentialityMax: 'R', seq: '1', changedBy: SAMPLE.consent, changedAt: 900,
      }],
      nextCursor: null, asOf: SAMPLE_AS_OF, seq: '1',
    },
  }],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    const key = { method: 'consent_list', of: params.patient, order: params.order ?? 'newest' }
    const { seq, ...listed } = await ports.consents.list(params.patient, toPageQuery(key, params), callerOf(context))
    return { ...toPage(key, listed), seq }
  },
})

const consentDirectives = defineMethod({
  name: 'consent_directives',
  summary: 'Lists the directives of a patient account: consents with exceptions, and refusals.',
  params: { patient: accountId, limit: Type.Optional(limit), cursor: Type.Optional(cursor), order: Type.Optional(order), auth, consistency },
  result: record({
    ...page(directive).properties,
    inherited: Type.Optional(Type.Array(record({ patient: accountId, terms: directive.properties.terms }), { description: "for the institution: merged accounts' refusals of collection that hold for this one" })),
  }),
  errors: ['RPC_NOT_FOUND', 'RPC_UNAUTHENTICATED', 'RPC_CURSOR_INVALID', 'UPGRADE_VOTE_MISSING', ...FRESHNESS_ERRORS],
  examples: [{
    name: 'a refusal of everything', params: { patient: SAMPLE.patient, auth: SAMPLE.auth },
    result: {
      items: [{ id: SAMPLE.consent, version: 1, status: 'active', author: SAMPLE.patient, terms: toHex(encode(directiveTerms, REFUSAL)), changedAt: 900, changedAtMs: SAMPLE_TIME_MS }],
      nextCursor: null, asOf: SAMPLE_AS_OF,
    },
  }],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    const key = { method: 'consent_directives', of: params.patient, order: params.order ?? 'newest' }
    const { inherited, ...listed } = await ports.consents.directives(params.patient, toPageQuery(key, params), callerOf(context))
    return { ...toPage(key, listed), ...(inherited && { inherited }) }
  },
})

export const consentMethods = [consentList, consentDirectives] as const
