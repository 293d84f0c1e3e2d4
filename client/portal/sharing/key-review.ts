/** The open reviews of a patient's earlier keys, in the form that the portal words. */
import { getKeyChange, reviewKeyChange } from '../../actions/family/key-review.ts'
import type { KeyChange, KeyReview, LiftedRefusal } from '../../actions/family/key-review.ts'
import { withCommonMeanings } from '../../fhir-consent/export-conditions.ts'
import { accountsOf } from './accounts.ts'
import type { Sharer, SharerAccount } from './accounts.ts'
import { plainRules } from './plain-rules.ts'
import type { PlainRule } from './plain-rules.ts'

export interface OpenKeyReview extends KeyReview {
  readonly at: SharerAccount
  readonly change: KeyChange
  readonly lifted: readonly (LiftedRefusal & { readonly rules: readonly PlainRule[] })[]
}

/** One for each account whose change of keys the patient has not confirmed. */
export async function listOpenKeyReviews(
  sharer: Sharer,
  signal: AbortSignal,
): Promise<OpenKeyReview[]> {
  const { client } = sharer
  const reviews = accountsOf(sharer).map(async (at): Promise<OpenKeyReview[]> => {
    const change = await getKeyChange(client, { account: at.account, signal })
    if (change === null || change.confirmed) return []
    const review = await reviewKeyChange(client, at, { signal })
    const tags = at.tags && withCommonMeanings(at.tags)
    const lifted = review.lifted.map((each) => ({
      ...each,
      rules: plainRules(each.terms, tags, client.nowMs()),
    }))
    return [{ ...review, at, change: review.change ?? change, lifted }]
  })
  return (await Promise.all(reviews)).flat()
}
