/** The patient's side of a merge: what waits for her, and one set of choices for all its accounts. */
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import type { RpcMergeStatus } from '../../../primitives/rpc-types.ts'
import { getKeyChange } from '../../actions/family/key-review.ts'
import { agreeToMerge, getMergeStatus } from '../../actions/on-demand.ts'
import { invalid } from '../../consent-choices.ts'
import { restateRefusals } from '../../directives/restate.ts'
import { hasEffect } from '../../directives/stored.ts'
import { accountsOf, atEach } from './accounts.ts'
import type { HospitalOutcome, Sharer, SharerAccount } from './accounts.ts'
import { listSharing } from './list.ts'
import { extendSharing, type Saving } from './save.ts'

/** Accounts are in hex. `questions` has only those of other wallets. */
export interface OwnMerge extends RpcMergeStatus {
  readonly at: SharerAccount
  /** Merged accounts that the wallet does not hold. Its consents do not cover them. */
  readonly unheld: readonly string[]
  /** The wallet's other accounts that are merged with this one, or wait for that. */
  readonly held: readonly string[]
}

/** The wallet's accounts that a merge has ever concerned. */
export async function listOwnMerges(sharer: Sharer): Promise<OwnMerge[]> {
  const own = accountsOf(sharer)
  const isHeld = (id: string): boolean => own.some(({ patient }) => toHex(patient) === id)
  const all = own.map(async (at): Promise<OwnMerge> => {
    const signed = { account: at.account, consistency: 'linearizable' } as const
    const status = await getMergeStatus(sharer.client, at.patient, signed)
    const others = (status.merged ?? []).filter((id) => id !== toHex(at.patient))
    return {
      ...status,
      at,
      questions: status.questions.filter(({ other }) => !isHeld(other)),
      unheld: others.filter((id) => !isHeld(id)),
      held: [...others, ...status.questions.map(({ other }) => other)].filter(isHeld),
    }
  })
  return (await Promise.all(all)).filter(({ changes, merged }) => changes > 0 || merged)
}

/**
 * Agrees to the merges among the wallet's own accounts, and signs the consents and refusals of each
 * for the others. Safe to repeat. A refusal that cannot be copied goes on closing them.
 */
export async function applyToMerged(sharer: Sharer, saving: Saving): Promise<HospitalOutcome[]> {
  const { client } = sharer
  for (const { at, held, merged = [] } of await listOwnMerges(sharer)) {
    const signed = { account: at.account }
    // A copy would bring a thief's consent back into force.
    if (held.length > 0 && (await getKeyChange(client, signed))?.pausedUpTo)
      throw invalid('consents', 'must first be reviewed, because a key was stolen')
    for (const other of held.filter((id) => !merged.includes(id)))
      await agreeToMerge(client, { other: fromHex(other) }, signed)
  }
  const merges = await listOwnMerges(sharer)
  const { groups, unread } = await listSharing(sharer)
  if (unread.length > 0) throw invalid('consents', 'must be readable at every account; try again')
  const outcomes: HospitalOutcome[] = []
  for (const terms of groups.flatMap((group) => group.terms)) {
    if (terms.restriction !== undefined || terms.ended !== undefined) continue
    // Under her signature, a representative's permit would lose its limits, and the
    // exceptions of a carried refusal would begin to open records.
    const sources = terms.copies.filter(
      ({ at, consent }) =>
        (equalBytes(consent.author, at.patient) && !consent.carried) ||
        !hasEffect(consent.terms, 'permit'),
    )
    const targets = merges
      .filter(({ merged }) => sources.some(({ at }) => merged?.includes(toHex(at.patient))))
      .filter((each) => !terms.copies.some(({ at }) => at.relation === each.at.relation))
    if (targets.length === 0) continue
    const relations = [...sources, ...targets].map(({ at }) => at.relation)
    outcomes.push(...(await extendSharing({ ...sharer, relations }, terms, saving)))
  }
  const relations = merges.map(({ at }) => at.relation)
  return [...outcomes, ...(await restateOwnRefusals({ ...sharer, relations }))]
}

/** After a change of keys, each refusal closes all of a merged account until this has run. */
export function restateOwnRefusals(sharer: Sharer): Promise<HospitalOutcome[]> {
  const held = accountsOf(sharer)
  return atEach(held, 3, (at) => restateRefusals(sharer.client, at, held))
}
