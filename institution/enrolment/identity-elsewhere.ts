/**
 * Looks a patient's identifiers up at the other institutions, tells the patients who have them, and
 * brings their disputes to the review queue (docs/staff/patient-identity.md).
 *
 * A claim here is the notice that asks such a patient whether the new account is hers. Terms are
 * identifiers as the search index spells them. An account's check lists the terms that were looked
 * up and the claims that were sent. A check that fails is deferred, and stays due.
 */
import { listNotices } from '../../client/actions/family/notices.ts'
import { sendRawTransaction } from '../../client/actions/send-transaction.ts'
import { waitForReceipt } from '../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../client/create-client.ts'
import { causeOf, resultOf } from '../../client/failed-call.ts'
import { allHandles } from '../../client/search/all-handles.ts'
import { provenHospitals } from '../../client/search/indexes.ts'
import type { SearchHandle } from '../../client/search/types.ts'
import { buildTransaction } from '../../client/transaction.ts'
import { identityTerms } from '../../custodian-api/patients/patient-identity.ts'
import type { PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import type { Doubt, IdentityCheck, Review } from '../../custodian-api/patients/identity-reviews.ts'
import type { CustodianDoorClient } from '../../custodian-api/socket-client.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { SEARCH_LIMITS } from '../../primitives/calls/search.ts'
import { SteleError } from '../../primitives/error.ts'
import { SharedSearch, type Matches, type Searched } from './shared-search.ts'

export interface CheckParts {
  readonly member: number
  readonly client: Client
  readonly door: Pick<CustodianDoorClient, 'reviews' | 'identity'>
  /** A height that a quorum confirmed after the request arrived. It spares the search that wait. */
  readonly minHeight?: number | undefined
  /** Ends the work early, which leaves the check due. */
  readonly signal?: AbortSignal
}

/** A lookup's timeout. Somebody is waiting at registration, and the check can be done later. */
const LOOKUP_MS = 30_000

/** In place of an error code: no other institution has an index yet. */
export const NO_OTHER_INDEX = 'no-other-index'

export interface Lookup extends Matches {
  readonly terms: readonly string[]
}

export interface CheckResult {
  /** How many claims were sent. */
  readonly claims: number
  /** Why the check stays due, if it does. */
  readonly deferred: string | undefined
}

/** The shared search of each client, and so of each institution. */
const searches = new WeakMap<Client, SharedSearch>()

/** Searches for the identifiers that were not checked for her account, if she has one. A failure only defers. */
export async function lookElsewhere(
  { member: own, client, door: custodian, signal, minHeight }: CheckParts,
  account: Uint8Array | undefined,
  identity: PatientIdentity,
): Promise<Lookup> {
  const checked = account ? (await custodian.reviews('check', { account })).terms : []
  const terms = identity.deceased ? [] : identityTerms(identity).filter((t) => !checked.includes(t))
  if (terms.length === 0) return { terms, living: [], isDead: false, deferred: undefined }
  const shared =
    searches.get(client) ?? new SharedSearch((...asked) => searchOthers(client, own, ...asked))
  searches.set(client, shared)
  const late = new AbortController()
  const timer = setTimeout(() => late.abort(), LOOKUP_MS)
  const limit = signal === undefined ? late.signal : AbortSignal.any([late.signal, signal])
  const matches = await shared.find(terms, limit, minHeight).finally(() => clearTimeout(timer))
  return { terms, ...matches }
}

/**
 * Searches the other institutions' indexes for these identifiers. Matches from before a failure are
 * kept.
 */
async function searchOthers(
  client: Client,
  own: number,
  terms: readonly string[],
  signal: AbortSignal,
  isShared = false,
  minHeight = Infinity,
): Promise<Searched> {
  const handles: SearchHandle[] = []
  const failedAt: number[] = []
  let isRefused = false
  let lookupsLeft: number | undefined

  /** Collects the matches, and returns why the search is incomplete, if it is. */
  async function collectMatches(): Promise<string | undefined> {
    signal.throwIfAborted()
    const others = (await provenHospitals(client, undefined, { signal }, false, minHeight)).filter(
      ({ source, index, gap }) =>
        source.member !== own && (index?.segments.length || gap === 'backlog'),
    )
    if (others.length === 0) return NO_OTHER_INDEX
    isRefused = isShared && others.some(({ gap }) => gap === 'backlog')
    if (isRefused) return 'SEARCH_INDEX_INCOMPLETE'
    const hospitals = others.map(({ source }) => source.member)
    const { runSteps } = await import('../../client/search/steps.ts')
    let failure: string | undefined
    for (let at = 0; at < terms.length; at += SEARCH_LIMITS.termsMax) {
      const where = [{ identifier: terms.slice(at, at + SEARCH_LIMITS.termsMax) }]
      const asked = { kind: 'enrolment', purpose: 'TREAT', where, hospitals } as const
      const opened = await runSteps(client, asked, { signal }, others)
      lookupsLeft = opened.remaining ?? undefined
      const found = await allHandles(opened)
      handles.push(...found.handles)
      failedAt.push(...found.failed.map(({ member }) => member))
      failure ??= found.failed[0]?.code
    }
    return failure
  }
  const onFailure = (error: unknown): string => {
    isRefused = true
    if (signal.aborted) return 'CLIENT_TIMED_OUT'
    if (error instanceof SteleError) return causeOf(error)
    throw error
  }
  const deferred = await collectMatches().catch(onFailure)
  // The index flags the entry of a patient who is recorded as dead.
  const living = handles.filter(({ flagged }) => !flagged)
  const deadAt = handles.filter(({ flagged }) => flagged).map(({ member }) => member)
  return { living, isDead: deadAt.length > 0, deferred, isRefused, deadAt, failedAt, lookupsLeft }
}

/** Sends a claim for each living match, and records the identifiers as checked if nothing failed. */
export async function tellPatients(
  { client, door: custodian, signal }: CheckParts,
  account: Uint8Array,
  { terms, living, deferred: unsearched }: Lookup,
): Promise<CheckResult> {
  if (living.length === 0 && (unsearched !== undefined || terms.length === 0))
    return { claims: 0, deferred: unsearched }
  /**
   * Changes the account's check. It reads first, because the custodian and staff may check one
   * account at once.
   */
  async function update(change: (stored: IdentityCheck) => IdentityCheck): Promise<IdentityCheck> {
    const check = change(await custodian.reviews('check', { account }))
    await custodian.reviews('keepCheck', { account, check })
    return check
  }
  let claimsSent = 0
  let deferred = unsearched
  for (const { search, member, handle } of living) {
    const call = { contract: 'search', call: 'claim', args: { search, member, handle } } as const
    const sender = { chain: client.chain.id, account: client.signer() }
    const transaction = buildTransaction({ ...sender, ...call }, client)
    const sent = { claim: transaction.id, member }
    const remove = (check: IdentityCheck): IdentityCheck => ({
      ...check,
      claims: check.claims.filter(({ claim }) => !equalBytes(claim, sent.claim)),
    })
    const add = (check: IdentityCheck): IdentityCheck => ({
      ...check,
      claims: [...remove(check).claims, sent],
    })
    // The claim is noted before it is sent, so that a dispute finds the account even if this
    // process dies.
    const before = remove(await update(add))
    try {
      await sendRawTransaction(client, transaction, signal && { signal })
      await waitForReceipt(client, transaction.id, {
        resend: transaction,
        ...(signal && { signal }),
      })
      // Again, because a check that began at the same moment may have overwritten it.
      await update(add)
      claimsSent++
    } catch (error) {
      if (!(error instanceof SteleError)) throw error
      // Only a result from the ledger proves that the claim was not made, so only then is it
      // removed.
      if (resultOf(error) !== undefined) await update(remove)
      const wasTold =
        causeOf(error) === 'CLAIM_PENDING' && before.claims.some((each) => each.member === member)
      if (!wasTold) deferred ??= causeOf(error)
    }
  }
  if (deferred === undefined && terms.length > 0)
    await update((check) => ({ ...check, terms: [...new Set([...check.terms, ...terms])] }))
  return { claims: claimsSent, deferred }
}

export const deathElsewhere = (
  about: Uint8Array,
  account: Uint8Array | null,
  identity: PatientIdentity,
): Doubt => ({ reason: 'deceased-elsewhere', about, account, identity, others: [] })

/** Checks an account that exists already. A dead match cannot stop it, and opens a review. */
export async function checkElsewhere(
  parts: CheckParts & { readonly door: Pick<CustodianDoorClient, 'patient'> },
  account: Uint8Array,
): Promise<CheckResult & Pick<Matches, 'lookupsLeft'> & { readonly review: Review | undefined }> {
  const { identity } = await parts.door.patient(account)
  const lookup = await lookElsewhere(parts, account, identity)
  const covers = (review: Review): boolean =>
    review.reason === 'deceased-elsewhere' &&
    review.account !== null &&
    equalBytes(review.account, account) &&
    lookup.terms.every((term) => identityTerms(review.identity).includes(term))
  let review: Review | undefined
  if (lookup.isDead) {
    const reviews = await parts.door.reviews('list', {})
    review = reviews.find(covers)
    review ??= await parts.door.reviews('open', deathElsewhere(account, account, identity))
  }
  const told = await tellPatients(parts, account, lookup)
  return { ...told, review, lookupsLeft: lookup.lookupsLeft }
}

/**
 * Opens a review for each claim of this institution that a patient has disputed in the last 180
 * days. Returns the claims that it cannot map to an account, as after an erasure or a recovery.
 */
export async function collectDisputes({
  member,
  client,
  door: custodian,
  signal,
}: CheckParts): Promise<Uint8Array[]> {
  const answers = (await listNotices(client, signal && { signal })).notices.flatMap(
    ({ kind, event }) => (kind === 'search.answered' && event.claimant === member ? [event] : []),
  )
  const newest = new Map(answers.map((event) => [toHex(event.claim), event]))
  for (const { about } of await custodian.reviews('list', {})) newest.delete(toHex(about))
  const unknown: Uint8Array[] = []
  for (const { claim, answer } of newest.values()) {
    if (answer !== 'disputed') continue
    const account = await custodian.reviews('claimant', { claim })
    if (account === null) unknown.push(claim)
    else {
      const identity = await custodian.identity(account)
      await custodian.reviews('open', {
        reason: 'disputed',
        about: claim,
        account,
        identity,
        others: [],
      })
    }
  }
  return unknown
}
