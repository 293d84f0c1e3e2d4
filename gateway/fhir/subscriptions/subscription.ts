/** A subscription as the gateway keeps it, and its form as a FHIR R4 resource. */
import { asObject } from '../../../interop/fhir/json.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { requireScope, type Caller, type Grant } from '../../auth/caller.ts'
import { Clients } from '../../clients/clients.ts'
import type { GatewayContext } from '../../core/context.ts'
import { badRequest, forbidden } from '../../core/refusal.ts'
import { parseCriteria } from '../search/criteria.ts'
import { isFhirId } from '../ids.ts'
import type { FhirJson } from '../json.ts'
import { PROVIDER_TYPES } from '../read/reading.ts'
import { SEARCH_LIMITS, type Query } from '../search/query.ts'
import { allowedEndpoint, headersOf, invalidSubscription } from './endpoints.ts'

/** Criteria may name a patient, so no subscription is kept for ever. */
const LIFETIME_MS_MAX = 365 * DAY_MS
const TEXT_LENGTH_MAX = 8000
const PAYLOADS = ['application/fhir+json', 'application/json']

/** What the client chooses. */
export interface Terms {
  readonly status: 'active' | 'error' | 'off'
  readonly reason: string
  readonly criteria: string
  readonly endMs: number
  readonly endpoint: string
  readonly payload: string | undefined
  readonly header: readonly string[]
}

export interface Subscription extends Terms {
  readonly id: string
  readonly version: number
  readonly updatedMs: number
  readonly grant: Grant
  /** Every change up to this block has been delivered. */
  readonly cursor: number
  /**
   * The erased patients whom the criteria named, until their deletions are delivered.
   * With `isLast` the criteria named nobody else, and the subscription then ends.
   */
  readonly erased?: { readonly accounts: readonly string[]; readonly isLast: boolean } | undefined
  /** The latest failure, and when the failures began. A success clears it. */
  readonly failure?: { readonly message: string; readonly sinceMs: number } | undefined
}

function requireText(name: string, value: unknown): string {
  if (typeof value === 'string' && value.trim() !== '' && value.length <= TEXT_LENGTH_MAX)
    return value
  throw invalidSubscription(`${name} must be text of 1 to ${TEXT_LENGTH_MAX} characters`)
}

/** Validates a Subscription resource, and returns its terms. Throws a `Refusal`. */
export function parseTerms(json: FhirJson): Terms {
  const { resourceType, status, reason, criteria, end, channel } = json
  if (resourceType !== 'Subscription') throw badRequest('the body must be a Subscription')
  const { type, endpoint, payload, header = [], modifierExtension } = asObject(channel) ?? {}
  if (status !== 'requested' && status !== 'active' && status !== 'off')
    throw invalidSubscription('status must be requested, active or off')
  if (type !== 'rest-hook') throw invalidSubscription('channel.type must be rest-hook')
  const hasModifier = (modifierExtension ?? json['modifierExtension']) !== undefined
  if (hasModifier) throw invalidSubscription('modifierExtension is not supported')
  const format = PAYLOADS.find((each) => each === payload)
  if (payload !== undefined && format === undefined)
    throw invalidSubscription(`channel.payload must be absent, or ${PAYLOADS.join(' or ')}`)
  if (!Array.isArray(header)) throw invalidSubscription('channel.header must be a list')
  const lines = header.map((line) => requireText('channel.header', line))
  // Parsing refuses a malformed or reserved header.
  headersOf(lines)
  // Without an `end`, the subscription gets the longest lifetime.
  const endMs = end === undefined ? Infinity : Date.parse(requireText('end', end))
  if (Number.isNaN(endMs) || endMs <= Date.now())
    throw invalidSubscription('end must be an instant in the future')
  return {
    status: status === 'off' ? 'off' : 'active',
    reason: requireText('reason', reason),
    criteria: requireText('criteria', criteria),
    endMs: Math.min(endMs, Date.now() + LIFETIME_MS_MAX),
    endpoint: requireText('channel.endpoint', endpoint),
    payload: format,
    header: lines,
  }
}

/** What `authorize` makes of a subscription: its parsed criteria, and its allowed endpoint. */
export interface Authorized {
  readonly query: Query
  readonly url: URL
  /** Each list must name the patient, by id or alias. */
  readonly patients: readonly (readonly string[])[]
}

/** Checks terms against the scopes and the configuration. It looks at no patient. */
export async function authorize(
  context: GatewayContext,
  caller: Caller,
  { criteria, endpoint }: Terms,
): Promise<Authorized> {
  const { config } = context
  const client = context.service(Clients).ofProfile(caller.grant.profile)
  if (client === undefined) throw forbidden('only a registered system may subscribe')
  const query = await parseCriteria('criteria', criteria)
  if (PROVIDER_TYPES.includes(query.type))
    throw invalidSubscription("criteria must be about patients' records, not the directory")
  requireScope(caller, query.type, 'r')
  if (query.patientIdentifiers.length > 0) requireScope(caller, 'Patient', 's')
  const idFilters = query.filters.filter(
    ({ parameter, modifier }) => query.type === 'Patient' && parameter.name === '_id' && !modifier,
  )
  const patients = [...query.patients, ...idFilters.map(({ values }) => values)].map((values) =>
    values.map((each) => each.replace(`${config.fhir!.url}/fhir/`, '').replace(/^Patient\//, '')),
  )
  if (patients.flat().length > SEARCH_LIMITS.placesMax || !patients.flat().every(isFhirId))
    throw badRequest(`criteria may name ${SEARCH_LIMITS.placesMax} patients, as ID or Patient/ID`)
  return { query, patients, url: allowedEndpoint(endpoint, client.endpoints) }
}

/** Builds the FHIR Subscription that its owner reads. */
export function toResource(subscription: Subscription): object {
  const { id, version, status, reason, criteria, failure, endpoint, payload, header } = subscription
  return {
    resourceType: 'Subscription',
    id,
    meta: { versionId: `${version}`, lastUpdated: new Date(subscription.updatedMs).toISOString() },
    status,
    end: new Date(subscription.endMs).toISOString(),
    reason,
    criteria,
    error: failure?.message,
    channel: { type: 'rest-hook', endpoint, payload, ...(header.length > 0 && { header }) },
  }
}
