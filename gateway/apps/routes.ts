/** The methods with which patients and clinicians approve and launch applications. */
import { randomUUID } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import { Type, type Static } from 'typebox'
import { CHART_PROOF, type AppRead, type AppRequest } from '../../client/apps/types.ts'
import { signedMethod } from '../../client/gateway/call.ts'
import { mayAskForAccess } from '../../client/portal/access-request-terms.ts'
import { toHex } from '../../primitives/bytes.ts'
import { RESOURCE_TYPES } from '../../primitives/terminology/resource-types.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { ApplicationScopes, parseScope } from '../auth/scopes.ts'
import { Clients } from '../clients/clients.ts'
import { actorOf } from '../core/acting.ts'
import type { PortalApi } from '../core/api.ts'
import type { GatewayContext } from '../core/context.ts'
import { badRequest, forbidden, notFound } from '../core/refusal.ts'
import { CLOSED, hex32, nothing } from '../core/schemas.ts'
import { Signatures, type Signer } from '../core/signatures.ts'
import { Authorizations } from '../oauth/authorizations.ts'
import type { ApprovedChart } from './approval.ts'
import { Connections } from './connections.ts'
import { linkStandIn, readerFor } from './readers.ts'
import { withoutWritesBeyond, widestWriteScopes } from './write-scopes.ts'

const PROTOCOL_PAUSE_MS = 60_000
const SWEEP_PAUSE_MS = 3_600_000
const LAUNCH_CACHE = { max: 10_000, ttl: 600_000 }
/** The longest life of a connection. A patient's also ends with her consent. */
const LIFETIME_MS = { patient: 367 * DAY_MS, clinician: DAY_MS / 2 }
const CHART_LIST_LIMITS = { maxItems: 32, uniqueItems: true }
/** The limit of write scopes that allows none. */
const NO_WRITES = ''
const KNOWN_TYPES = new Set(['*', ...RESOURCE_TYPES])

const name = Type.String({ maxLength: 256 })
const byRequest = Type.Object({ request: name }, CLOSED)
const provenConsent = Type.Object(
  { consent: hex32, proof: Type.String({ maxLength: 1024 }) },
  CLOSED,
)
const approvalParams = Type.Object(
  {
    request: name,
    scope: Type.String({ maxLength: 16_384 }),
    consents: Type.Optional(Type.Array(provenConsent, CHART_LIST_LIMITS)),
    accounts: Type.Optional(Type.Array(hex32, CHART_LIST_LIMITS)),
  },
  CLOSED,
)
const newLaunch = Type.Object(
  { client: name, accounts: Type.Array(hex32, { ...CHART_LIST_LIMITS, minItems: 1 }) },
  CLOSED,
)

/** Throws unless the signer is of this institution, and may ask for access to charts. */
function requireClinician(signer: Signer): void {
  if (!signer.isOwn || !mayAskForAccess(signer))
    throw forbidden("this account cannot use the institution's applications")
}

/** Throws unless the signer is one of this institution's patients or clinicians. */
function requirePatientOrClinician(signer: Signer): void {
  if (!signer.isOwn || signer.kind !== 'patient') requireClinician(signer)
}

/** Whether the scopes include `launch/patient` or any `patient/` scope. */
const needsPatient = (scope: string): boolean => /(?:^| )(?:launch\/patient|patient\/)/.test(scope)

/**
 * Lists the resource scopes of known types for the approval page, with the values that limit each.
 */
const describeScopes = (scope: string): AppRead[] =>
  scope.split(' ').flatMap((word) => {
    const { type = '', conditions = [] } = parseScope(word) ?? {}
    const only = conditions.flatMap(([, values]) => values)
    return KNOWN_TYPES.has(type) ? [{ scope: word, type, only }] : []
  })

/** Adds the `app_*` methods to the portal's API, and starts the upkeep of the connections. */
export function serveApps(api: PortalApi, context: GatewayContext): void {
  const connections = context.service(Connections)
  const clients = context.service(Clients)
  const authorizations = context.service(Authorizations)
  /** The EHR launches that clinicians have begun, by the value of SMART's `launch` parameter. */
  const launches = new LRUCache<string, Static<typeof newLaunch> & { owner: string }>(LAUNCH_CACHE)
  context.every('checking the protocol', PROTOCOL_PAUSE_MS, () => connections.checkProtocol())
  context.every('dropping connections that have ended', SWEEP_PAUSE_MS, () => connections.sweep())

  /**
   * Throws unless the signer may answer this authorization request, and returns what it asks for.
   * `launched` is its EHR launch, or undefined for a standalone launch. A launch serves only once,
   * so the methods that answer the request pass `spendsLaunch`, which deletes it.
   */
  function checkRequestAndMaybeDeleteLaunch(
    request: string,
    signer: Signer,
    { spendsLaunch = false } = {},
  ) {
    requirePatientOrClinician(signer)
    const { client, scope, launch, redirectUri } = authorizations.describe(request)
    const launched = launch === undefined ? undefined : launches.get(launch)
    if (launch !== undefined) {
      if (launched?.owner !== toHex(signer.account) || launched.client !== client.id)
        throw notFound('this launch has ended, or is of another person or application')
      if (spendsLaunch) launches.delete(launch)
    }
    // `writeLimit` is the scopes that may write. Before protocol 3 there are none, because a chart
    // then has a fixed size, which a patient's application could use up.
    const writeLimit = connections.isForPatientsOnly
      ? NO_WRITES
      : widestWriteScopes(context.config, signer.kind === 'patient')
    return { client, scope, writeLimit, launched, redirectUri }
  }

  /**
   * Verifies that the patient holds each account. Each account signs for this request and this
   * owner, so its proof serves nobody else.
   */
  function verifyCharts(
    { request, consents = [] }: Static<typeof approvalParams>,
    { account, member }: Signer,
  ): Promise<ApprovedChart[]> {
    const signatures = context.service(Signatures)
    const method = signedMethod(member, CHART_PROOF)
    return Promise.all(
      consents.map(async ({ consent, proof }) => {
        const signed = { request, owner: toHex(account), consent }
        return { ...actorOf(await signatures.verify(proof, method, signed)), consent }
      }),
    )
  }

  api.signed('app_describe', byRequest, async ({ request }, signer): Promise<AppRequest> => {
    const { client, scope, writeLimit, launched, redirectUri } = checkRequestAndMaybeDeleteLaunch(
      request,
      signer,
    )
    const words = scope.split(' ').filter(Boolean)
    const { host, protocol } = new URL(redirectUri)
    // Outside an EHR launch, the page learns whether the scopes call for a patient.
    const standalonePatientNeed = needsPatient(scope) ? 'wanted' : 'none'
    return {
      request,
      name: client.name,
      returnsTo: protocol.startsWith('http') ? host : protocol.slice(0, -1),
      context: words.filter((word) => parseScope(word) === undefined),
      // The page lists the requested scopes in two parts: their read permissions, and those of
      // their write permissions that this person can approve.
      reads: describeScopes(withoutWritesBeyond(NO_WRITES, scope)),
      writes: describeScopes(new ApplicationScopes(writeLimit).narrow(scope)).map((each) => ({
        ...each,
        permissions: parseScope(each.scope)!.permissions.join(''),
      })),
      patient: launched ? 'launched' : standalonePatientNeed,
    }
  })

  api.signed('app_prepare', byRequest, async ({ request }, signer) => {
    const { client } = checkRequestAndMaybeDeleteLaunch(request, signer)
    const { account } = await readerFor(context, signer, client)
    if (signer.kind === 'patient') return { account, mustConfirm: false }
    // A clinician's applications read under a stand-in account, which she must confirm as hers.
    const isConfirmed = await linkStandIn(context, signer, account)
    // A new confirmation must not bring back the connections that she ended by withdrawing the last
    // one, so they are deleted now.
    if (!isConfirmed) await connections.endAllOf(toHex(signer.account))
    return { account, mustConfirm: !isConfirmed }
  })

  api.signed('app_approve', approvalParams, async (params, signer) => {
    const {
      client,
      scope: requestedScope,
      writeLimit,
      launched,
    } = checkRequestAndMaybeDeleteLaunch(params.request, signer, { spendsLaunch: true })
    // The granted scope is what the person has chosen (`params.scope`), cut down to what the
    // application asked for, without the writes that she cannot approve.
    const scope = new ApplicationScopes(withoutWritesBeyond(writeLimit, requestedScope)).narrow(
      params.scope,
    )
    const isPatient = signer.kind === 'patient'
    // For a clinician, an EHR launch fixes the patient's accounts. Without one, they are those that
    // she chose on the page. A patient instead sends a proof for each account of hers.
    const { accounts: chosenAccounts = [] } = launched ?? params
    const charts = isPatient
      ? await verifyCharts(params, signer)
      : chosenAccounts.map((account) => ({ account }))
    if (charts.length === 0 && (isPatient || needsPatient(scope)))
      throw badRequest("the approval needs a patient's account")
    if (new Set(charts.map(({ account }) => account)).size < charts.length)
      throw badRequest('the approval names an account twice')
    const connection = await connections.open({
      client: client.id,
      scope,
      owner: actorOf(signer),
      reader: await readerFor(context, signer, client),
      charts,
      untilMs: Date.now() + LIFETIME_MS[isPatient ? 'patient' : 'clinician'],
    })
    try {
      return { url: await authorizations.finish(params.request, { connection, scope }) }
    } catch (error) {
      await connections.end(connection)
      throw error
    }
  })

  api.signed('app_deny', byRequest, async ({ request }, signer) => {
    checkRequestAndMaybeDeleteLaunch(request, signer, { spendsLaunch: true })
    return { url: await authorizations.finish(request, undefined) }
  })

  api.signed('app_list', nothing, async (_, signer) => {
    requireClinician(signer)
    const apps = clients.all().filter(({ launchUrl }) => launchUrl && context.config.fhir)
    return { apps: apps.map((each) => ({ id: each.id, name: each.name })) }
  })

  api.signed('app_launch', newLaunch, async (params, signer) => {
    requireClinician(signer)
    const address = clients.get(params.client)?.launchUrl
    const { fhir } = context.config
    if (address === undefined || fhir === undefined)
      throw notFound('no such application can be launched')
    const url = new URL(address)
    const handle = randomUUID()
    launches.set(handle, { ...params, owner: toHex(signer.account) })
    url.searchParams.set('iss', `${fhir.url}/fhir`)
    url.searchParams.set('launch', handle)
    return { url: url.href }
  })
}
