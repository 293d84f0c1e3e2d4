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
import { termsAtLeastCost } from '../../client/search/hospital-groups.ts'
import { provenHospitals } from '../../client/search/indexes.ts'
import type { SearchHandle } from '../../client/search/types.ts'
import { buildTransaction } from '../../client/transaction.ts'
import { identityTerms } from '../../custodian-api/patients/patient-identity.ts'
import type { PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import type { Doubt, IdentityCheck, Review } from '../../custodian-api/patients/identity-reviews.ts'
import type { CustodianDoorClient } from '../../custodian-api/socket-client.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { SharedSearch, type Matches, type Searched } from './shared-search.ts'

export interface CheckParts {
  readonly member: number
  readonly client: Client
  /** The connection to the institution's custodian. */
  readonly custodian: Pick<CustodianDoorClient, 'reviews' | 'identity'>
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
/** Lets this process make one change at a time to an account's check. */
const checkChanges = new KeyedLock()

/** Searches for the identifiers that were not checked for her account, if she has one. A failure only defers. */
export async function lookElsewhere(
  { member: ownMember, client, custodian, signal, minHeight }: CheckParts,
  account: Uint8Array | undefined,
  identity: PatientIdentity,
): Promise<Lookup> {
  const checkedTerms = account ? (await custodian.reviews('check', { account })).terms : []
  const terms = termsToSearch(identity, checkedTerms)
  if (terms.length === 0) return { terms, living: [], isDead: false, deferred: undefined }
  const sharedSearch = sharedSearchOf(client, ownMember)
  const timeout = new AbortController()
  const timer = setTimeout(() => timeout.abort(), LOOKUP_MS)
  const lookupSignal =
    signal === undefined ? timeout.signal : AbortSignal.any([timeout.signal, signal])
  const matches = await sharedSearch
    .find(terms, lookupSignal, minHeight)
    .finally(() => clearTimeout(timer))
  return { terms, ...matches }
}

/** Lists the identifiers that are not checked yet. A patient who has died is not searched for. */
function termsToSearch(identity: PatientIdentity, checkedTerms: readonly string[]): string[] {
  if (identity.deceased) return []
  return identityTerms(identity).filter((term) => !checkedTerms.includes(term))
}

/** Returns the client's shared search, which the first call creates. */
function sharedSearchOf(client: Client, ownMember: number): SharedSearch {
  if (!searches.has(client))
    searches.set(client, new SharedSearch((...asked) => searchOthers(client, ownMember, ...asked)))
  return searches.get(client)!
}

type Hospital = Awaited<ReturnType<typeof provenHospitals>>[number]
/** The matches of one batch of terms, and the institutions at which that batch failed. */
type BatchResult = Awaited<ReturnType<typeof allHandles>>

/** Whether the institution has records that its index does not cover yet. */
const isIndexBehind = ({ gap }: Hospital): boolean => gap === 'backlog'

/** Lists the other institutions whose index has entries, or is still being built. */
async function listOtherIndexes(
  client: Client,
  ownMember: number,
  signal: AbortSignal,
  minHeight: number,
): Promise<Hospital[]> {
  const anyMember = undefined
  const isByName = false
  const hospitals = await provenHospitals(client, anyMember, { signal }, isByName, minHeight)
  const hasEntries = ({ index }: Hospital): boolean => Boolean(index?.segments.length)
  return hospitals
    .filter(({ source }) => source.member !== ownMember)
    .filter((hospital) => hasEntries(hospital) || isIndexBehind(hospital))
}

/**
 * Searches the other institutions' indexes for these identifiers, in batches. Matches from before a
 * failure are kept. A search that several patients share is refused while an index is behind.
 */
async function searchOthers(
  client: Client,
  ownMember: number,
  terms: readonly string[],
  signal: AbortSignal,
  isShared = false,
  minHeight = Infinity,
): Promise<Searched> {
  const batches: BatchResult[] = []
  let lookupsLeft: number | undefined
  try {
    signal.throwIfAborted()
    const others = await listOtherIndexes(client, ownMember, signal, minHeight)
    if (others.length === 0) return notSearched(NO_OTHER_INDEX, { isRefused: false })
    if (isShared && others.some(isIndexBehind))
      return notSearched('SEARCH_INDEX_INCOMPLETE', { isRefused: true })

    const hospitals = others.map(({ source }) => source.member)
    const { runSteps } = await import('../../client/search/steps.ts')
    // Each further permit would spend all of a batch's terms again.
    const batchSize = termsAtLeastCost(others.flatMap(({ index }) => index ?? []))
    for (let at = 0; at < terms.length; at += batchSize) {
      const where = [{ identifier: terms.slice(at, at + batchSize) }]
      const query = { kind: 'enrolment', purpose: 'TREAT', where, hospitals } as const
      const search = await runSteps(client, query, { signal }, others)
      try {
        batches.push(await allHandles(search))
      } finally {
        // Reading the pages may take further permits, also if it then fails.
        lookupsLeft = search.remaining ?? undefined
      }
    }
  } catch (error) {
    const deferred = failureCodeOf(error, signal)
    return { ...joinBatches(batches), deferred, isRefused: true, lookupsLeft }
  }
  return { ...joinBatches(batches), isRefused: false, lookupsLeft }
}

/** The result of a search that was not made, for the reason `deferred`. */
function notSearched(deferred: string, { isRefused }: { readonly isRefused: boolean }): Searched {
  return { ...joinBatches([]), deferred, isRefused, lookupsLeft: undefined }
}

/** Sorts the batches' matches into living and dead. The first failure, if any, defers the check. */
function joinBatches(batches: readonly BatchResult[]): Searched {
  const handles = batches.flatMap((batch) => batch.handles)
  const failures = batches.flatMap((batch) => batch.failed)
  // The index flags the entry of a patient who is recorded as dead.
  const living = handles.filter(({ flagged }) => !flagged)
  const deadAt = handles.filter(({ flagged }) => flagged).map(({ member }) => member)
  const failedAt = failures.map(({ member }) => member)
  return { living, isDead: deadAt.length > 0, deferred: failures[0]?.code, deadAt, failedAt }
}

/**
 * Returns the code under which a failed search is deferred. An unexpected error is thrown again.
 */
function failureCodeOf(error: unknown, signal: AbortSignal): string {
  if (signal.aborted) return 'CLIENT_TIMED_OUT'
  if (error instanceof SteleError) return causeOf(error)
  throw error
}

/** Sends a claim for each living match, and records the identifiers as checked if nothing failed. */
export async function tellPatients(
  parts: CheckParts,
  account: Uint8Array,
  { terms, living, deferred: searchFailure }: Lookup,
): Promise<CheckResult> {
  let claimsSent = 0
  let deferred = searchFailure
  for (const match of living) {
    const outcome = await sendClaim(parts, account, match)
    if (outcome.kind === 'sent') claimsSent++
    if (outcome.kind === 'failed') deferred ??= outcome.code
  }
  if (deferred === undefined && terms.length > 0)
    await updateCheck(parts, account, (check) => ({
      ...check,
      terms: [...new Set([...check.terms, ...terms])],
    }))
  return { claims: claimsSent, deferred }
}

type ClaimOutcome =
  | { readonly kind: 'sent' | 'told before' }
  | { readonly kind: 'failed'; readonly code: string }

/** Sends the claim for one match, and notes it in the account's check. */
async function sendClaim(
  parts: CheckParts,
  account: Uint8Array,
  { search, member, handle }: SearchHandle,
): Promise<ClaimOutcome> {
  const { client, signal } = parts
  const call = { contract: 'search', call: 'claim', args: { search, member, handle } } as const
  const sender = { chain: client.chain.id, account: client.signer() }
  const transaction = buildTransaction({ ...sender, ...call }, client)
  const withoutClaim = (check: IdentityCheck): IdentityCheck => ({
    ...check,
    claims: check.claims.filter(({ claim }) => !equalBytes(claim, transaction.id)),
  })
  const withClaim = (check: IdentityCheck): IdentityCheck => ({
    ...check,
    claims: [...withoutClaim(check).claims, { claim: transaction.id, member }],
  })
  // The claim is noted before it is sent, so that a dispute finds the account even if this
  // process dies.
  const notedCheck = await updateCheck(parts, account, withClaim)
  try {
    await sendRawTransaction(client, transaction, signal && { signal })
    await waitForReceipt(client, transaction.id, { resend: transaction, ...(signal && { signal }) })
    // It is noted again, because another process's check may have overwritten it.
    await updateCheck(parts, account, withClaim)
    return { kind: 'sent' }
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    // Only a result from the ledger proves that the claim was not made, so only then is it removed.
    if (resultOf(error) !== undefined) await updateCheck(parts, account, withoutClaim)
    const code = causeOf(error)
    const hasEarlierClaim = withoutClaim(notedCheck).claims.some((each) => each.member === member)
    if (code === 'CLAIM_PENDING' && hasEarlierClaim) return { kind: 'told before' }
    return { kind: 'failed', code }
  }
}

/**
 * Changes the account's check, and returns the new one. It reads first, because the custodian and
 * staff may check one account at once.
 */
function updateCheck(
  { custodian }: CheckParts,
  account: Uint8Array,
  change: (stored: IdentityCheck) => IdentityCheck,
): Promise<IdentityCheck> {
  return checkChanges.run(toHex(account), async () => {
    const check = change(await custodian.reviews('check', { account }))
    await custodian.reviews('keepCheck', { account, check })
    return check
  })
}

/** Builds the doubt for a patient whom another institution has recorded as dead. */
export const deathElsewhere = (
  about: Uint8Array,
  account: Uint8Array | null,
  identity: PatientIdentity,
): Doubt => ({ reason: 'deceased-elsewhere', about, account, identity, others: [] })

/** Checks an account that exists already. A dead match cannot stop it, and opens a review. */
export async function checkElsewhere(
  parts: CheckParts & { readonly custodian: Pick<CustodianDoorClient, 'patient'> },
  account: Uint8Array,
): Promise<CheckResult & Pick<Matches, 'lookupsLeft'> & { readonly review: Review | undefined }> {
  const { custodian } = parts
  const { identity } = await custodian.patient(account)
  const lookup = await lookElsewhere(parts, account, identity)
  const isAboutThisDeath = (review: Review): boolean =>
    review.reason === 'deceased-elsewhere' &&
    review.account !== null &&
    equalBytes(review.account, account) &&
    lookup.terms.every((term) => identityTerms(review.identity).includes(term))
  let review: Review | undefined
  if (lookup.isDead) {
    const reviews = await custodian.reviews('list', {})
    review = reviews.find(isAboutThisDeath)
    review ??= await custodian.reviews('open', deathElsewhere(account, account, identity))
  }
  const checkResult = await tellPatients(parts, account, lookup)
  return { ...checkResult, review, lookupsLeft: lookup.lookupsLeft }
}

/**
 * Opens a review for each claim of this institution that a patient has disputed in the last 180
 * days. Returns the claims that it cannot map to an account, as after an erasure or a recovery.
 */
export async function collectDisputes({
  member,
  client,
  custodian,
  signal,
}: CheckParts): Promise<Uint8Array[]> {
  const answers = (await listNotices(client, signal && { signal })).notices.flatMap(
    ({ kind, event }) => (kind === 'search.answered' && event.claimant === member ? [event] : []),
  )
  const unreviewedAnswers = new Map(answers.map((event) => [toHex(event.claim), event]))
  for (const { about } of await custodian.reviews('list', {}))
    unreviewedAnswers.delete(toHex(about))
  const unmappedClaims: Uint8Array[] = []
  for (const { claim, answer } of unreviewedAnswers.values()) {
    if (answer !== 'disputed') continue
    const account = await custodian.reviews('claimant', { claim })
    if (account === null) unmappedClaims.push(claim)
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
  return unmappedClaims
}
