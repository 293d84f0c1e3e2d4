/** Gives a departed hospital's successor the sharing that the patient had given that hospital. */
import type { Actor, DirectiveTerms } from '../../../primitives/calls/directives/directives.ts'
import { checkAccount } from '../../actions/check-account.ts'
import { revokeConsent } from '../../actions/consent.ts'
import { findOverrides } from '../../actions/patient-consents.ts'
import { invalid } from '../../consent-choices.ts'
import { annexedTags } from '../../directives/annexes.ts'
import { withIncluded } from '../../directives/included.ts'
import { restateRefusals } from '../../directives/restate.ts'
import { granteeOf } from '../../directives/targets.ts'
import { atEach, type HospitalOutcome, type Sharer } from './accounts.ts'
import { mayExtendSharing } from './extending.ts'
import type { SharingCopy } from './include-document.ts'
import type { SharedTerms } from './list.ts'
import { isStillCurrent, store } from './save.ts'

/** What `shareWithSuccessor` would do. */
export interface SuccessorOffer {
  readonly successor: number
  /**
   * False for terms that are restricted, or that somebody else or a thief may have written. She must
   * then choose them again.
   */
  readonly mayCopy: boolean
  /** How much of the sharing her standing refusals would keep closed to the successor. */
  readonly refused: 'all' | 'part' | 'none'
}

/** A consent to one person at the departed hospital has no counterpart at the successor. */
function successorOf({ ended, copies }: SharedTerms): number | undefined {
  const isToHospital = 'member' in (granteeOf(copies[0]!.consent) ?? {})
  return isToHospital ? (ended?.successor ?? undefined) : undefined
}

/** The same rules and included records, with the successor wherever they name the departed member. */
export function termsForSuccessor(
  { consent, annex }: Pick<SharingCopy, 'consent' | 'annex'>,
  successor: number,
): DirectiveTerms {
  const departed = consent.ended?.member
  const replaced = (actor: Actor): Actor =>
    actor.kind === 'member' && actor.value === departed ? { ...actor, value: successor } : actor
  const terms = annex ? withIncluded(consent.terms, annexedTags(annex)) : consent.terms
  const rules = terms.rules.map((rule) => ({ ...rule, actors: rule.actors.map(replaced) }))
  return { ...terms, document: null, rules }
}

const mayCopy = async (sharer: Sharer, terms: SharedTerms): Promise<boolean> =>
  terms.restriction === undefined && (await mayExtendSharing(sharer, terms))

/** Undefined unless the terms are for a hospital that has left, and has a successor. It grants nothing. */
export async function findSuccessorOffer(
  sharer: Sharer,
  terms: SharedTerms,
): Promise<SuccessorOffer | undefined> {
  const successor = successorOf(terms)
  if (successor === undefined) return undefined
  const overrides = await Promise.all(
    terms.copies.map((copy) => {
      const planned = { id: copy.consent.id, terms: termsForSuccessor(copy, successor) }
      return findOverrides(sharer.client, copy.at, planned)
    }),
  )
  const isAllRefused = overrides.every((each) => each.some(({ extent }) => extent === 'all'))
  const refused = isAllRefused ? 'all' : overrides.flat().length > 0 ? 'part' : 'none'
  return { successor, mayCopy: await mayCopy(sharer, terms), refused }
}

/**
 * Gives the successor these terms at each account that has them, and then revokes the ended consent.
 * It leaves her other consents and refusals. After a failure, list the sharing again and repeat it.
 */
export async function shareWithSuccessor(
  sharer: Sharer,
  terms: SharedTerms,
): Promise<HospitalOutcome[]> {
  const { client, wallet } = sharer
  const successor = successorOf(terms)
  if (successor === undefined) throw invalid('consent', 'must be to a member that has a successor')
  if (!(await mayCopy(sharer, terms)))
    throw invalid('consent', 'cannot be copied, so give it again')
  const held = [...new Set(terms.copies.map(({ at }) => at))]
  // One attempt: sending a permit again by itself could undo a revocation from another device.
  const stored = await atEach(held, 1, async (at, done) => {
    await checkAccount(client, wallet, at.relation)
    for (const copy of terms.copies.filter((each) => each.at === at)) {
      if (!(await isStillCurrent(client, copy)))
        throw invalid('consent', 'has changed since it was listed')
      done.push(await store(client, at, termsForSuccessor(copy, successor), undefined))
      await revokeConsent(client, copy.consent.id, { account: at.account, patient: at.patient })
    }
  })
  // Otherwise the limits at one merged account would close all of the others.
  const restated = await atEach(held, 3, (at) => restateRefusals(client, at, held))
  return [...stored, ...restated.filter(({ error }) => error !== undefined)]
}
