/**
 * The requests on the custodian's socket that concern identity reviews and checks.
 *
 * A review asks staff who a patient is. A check records which of her identifiers were looked up at
 * other institutions, and her account is flagged as unchecked until all of them are.
 */
import type { Client } from '../../client/create-client.ts'
import { decisionBytes, type SignedDecision } from '../../custodian-api/messages/reviews.ts'
import type { Review } from '../../custodian-api/patients/identity-reviews.ts'
import { SteleError } from '../../primitives/error.ts'
import { verify } from '../../primitives/signature.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { MergedErasures } from '../erasure/merged-erasures.ts'
import type { CustodianKeys } from '../stores/master-key.ts'
import { identityTerms } from '../../custodian-api/patients/patient-identity.ts'
import type { ReviewRequest, ReviewAnswer } from '../../custodian-api/messages/reviews.ts'

interface ReviewParts {
  readonly client: Client
  readonly keys: CustodianKeys
  readonly logger: Logger
  readonly mergedErasures: MergedErasures
}

/** Answers a request of any kind, except that it neither lists nor decides reviews of erasures. */
export async function answerReviewRequest(
  { keys, logger }: ReviewParts,
  { kind, value }: ReviewRequest,
): Promise<ReviewAnswer> {
  const { reviews } = keys
  switch (kind) {
    case 'open': {
      if (value.account !== null) await keys.requireNotErased(value.account)
      return { kind, value: await reviews.open(value, Date.now()) }
    }
    case 'list': {
      // Reviews with the reason `erased-merge` are left out, because released programs cannot
      // decode it. The request `erasureReviews` lists them.
      const all = await reviews.list()
      return { kind, value: all.filter(({ reason }) => reason !== 'erased-merge') }
    }
    case 'decide': {
      if ((await reviews.find(value.id))?.reason === 'erased-merge') throw notOperatorError()
      const decided = await reviews.decide(value.id, value.status, Date.now())
      if (decided !== undefined) logDecision(logger, decided)
      return { kind, value: decided ?? null }
    }
    case 'check':
      return { kind, value: await reviews.check(value.account) }
    case 'keepCheck':
      await keys.requireNotErased(value.account)
      await reviews.keepCheck(value.account, value.check)
      await keys.patients.unchecked.flag(value.account)
      await unflagIfChecked(keys, value.account)
      return { kind, value: {} }
    case 'claimant':
      return { kind, value: (await reviews.claimant(value.claim)) ?? null }
    case 'unchecked':
      return { kind, value: await refreshUncheckedAccounts(keys) }
  }
}

/**
 * Applies a decision on the review of an erasure. Throws `CUSTODIAN_NOT_OPERATOR` unless the
 * custodian's operator key has signed it.
 */
export async function decideErasureReview(
  { client, logger, mergedErasures }: ReviewParts,
  { decision, signature }: SignedDecision,
): Promise<Review | null> {
  const { publicKey } = client.signer().signer
  if (!verify(publicKey, decisionBytes(decision), signature)) throw notOperatorError()
  const decided = await mergedErasures.decide(decision.id, decision.status, Date.now())
  if (decided !== undefined) logDecision(logger, decided)
  return decided ?? null
}

function notOperatorError(): SteleError {
  const message =
    "the review of an erasure takes only a decision that the custodian's operator key has signed"
  return new SteleError({ code: 'CUSTODIAN_NOT_OPERATOR', message })
}

function logDecision(logger: Logger, { id, reason, status }: Review): void {
  logger.warn({ review: toHex(id), reason, status }, 'the operator decided an identity review')
}

/**
 * Clears an account's flag if she has died or all her identifiers were looked up. Returns whether
 * that is so.
 */
function unflagIfChecked(
  { patients, reviews }: CustodianKeys,
  account: Uint8Array,
): Promise<boolean> {
  return patients.unchecked.unflagIf(account, async () => {
    const identity = await patients.identity(account)
    const { terms } = await reviews.check(account)
    return identity.deceased || identityTerms(identity).every((term) => terms.includes(term))
  })
}

/** Lists the unchecked accounts that still have a tag key, and unflags those that are done. */
async function refreshUncheckedAccounts(keys: CustodianKeys): Promise<Uint8Array[]> {
  const accounts: Uint8Array[] = []
  for await (const { id } of keys.patients.unchecked.flagged()) {
    const isDone = await unflagIfChecked(keys, id)
    if (!isDone && (await keys.tagKey(id)) !== undefined) accounts.push(id)
  }
  return accounts
}
