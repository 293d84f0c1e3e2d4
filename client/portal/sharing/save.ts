/** Gives, changes and extends a consent at all of a patient's hospitals. Each call is safe to repeat. */
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { soleGrantee } from '../../../primitives/calls/directives/directive-grantee.ts'
import {
  conditionsOf,
  type DirectiveTerms,
} from '../../../primitives/calls/directives/directives.ts'
import { checkAccount } from '../../actions/check-account.ts'
import { revokeConsent } from '../../actions/consent.ts'
import { liftLimits } from '../../actions/directives.ts'
import { ensureDirective, findOverrides, replaceConsent } from '../../actions/patient-consents.ts'
import { grantOnce, storeAtEach } from '../../charts/consent-steps.ts'
import { invalid } from '../../consent-choices.ts'
import type { Client } from '../../create-client.ts'
import { asGrant } from '../../directives/amend.ts'
import { annexTerms, isAnnexOf, takesAnnex } from '../../directives/annexes.ts'
import { compileDirective } from '../../directives/choices.ts'
import { splitIncluded, withIncluded } from '../../directives/included.ts'
import { restateRefusals } from '../../directives/restate.ts'
import { isCurrent, meansTheSame, storedConsents, translated } from '../../directives/stored.ts'
import type { StoredConsent } from '../../directives/stored.ts'
import { granteeOf, linkedTo } from '../../directives/targets.ts'
import { readOwnLevel } from '../../family/limited.ts'
import type { Holder } from '../../wallet-holder.ts'
import { accountsOf, atEach, hasChart } from './accounts.ts'
import type { HospitalOutcome, Sharer, SharerAccount } from './accounts.ts'
import { compileSharing, granteeKey, includedAt, SHARING_TOPICS } from './choices.ts'
import { isApplicationConsent, type Grantee, type SharingChoices } from './choices.ts'
import type { SharedTerms } from './list.ts'
import { isOwnResearchConsent } from './research.ts'
import type { PatientNoteInput } from '../../actions/send-patient-note.ts'
import { callPortalSigned, type PortalAddress } from '../../gateway/call.ts'

export interface Saving {
  /** For the grantee's note. */
  readonly holder: Holder | undefined
  /** Saves the wallet. It is called before anything is sent, so that no tag loses its meaning. */
  readonly saveWallet: () => Promise<void>
  /** A representative needs it, because the patient's hospital signs his note. */
  readonly institution?: (member: number) => PortalAddress
}

export const isOf = (grantee: Grantee, consent: StoredConsent): boolean => {
  const own = granteeOf(consent)
  return own !== undefined && granteeKey(own) === granteeKey(grantee)
}

/** Leaves the grantee with exactly one consent and its annex at each hospital, and sends a person the note. */
export function saveSharing(
  sharer: Sharer,
  choices: SharingChoices,
  saving: Saving,
): Promise<HospitalOutcome[]> {
  const { client } = sharer
  const termsAt = async (at: SharerAccount): Promise<DirectiveTerms> => {
    const level = await readOwnLevel(client, at.patient, { account: at.account })
    const terms = compileSharing(choices, at.tags, client.nowMs(), level)
    return withIncluded(terms, includedAt(choices, at.patient))
  }
  return storeEverywhere(sharer, termsAt, choices.grantee, saving)
}

/** Closes all her records to one person at each hospital, whatever else she shares. */
export function refusePerson(sharer: Sharer, account: Uint8Array): Promise<HospitalOutcome[]> {
  const terms = compileDirective(
    { effect: 'deny', actors: [{ account }] },
    undefined,
    sharer.client.nowMs(),
  )
  return atEach(accountsOf(sharer), 3, async (at, done) => {
    if (await hasChart(sharer.client, at))
      done.push((await ensureDirective(sharer.client, at, terms)).consent)
  })
}

/** Whether a listed consent is still current, with the same terms. */
export async function isStillCurrent(
  client: Client,
  { at, consent }: SharedTerms['copies'][number],
): Promise<boolean> {
  const stored = await storedConsents(client, at)
  const nowMs = client.nowMs()
  return stored.some(
    (each) => isCurrent(each, nowMs) && meansTheSame(each.terms, consent.terms, nowMs),
  )
}

/**
 * Copies terms to the hospitals that lack them, and leaves the other consents there. It copies nothing
 * if one of the listed consents has been stopped or changed since.
 */
export function extendSharing(
  sharer: Sharer,
  { copies }: SharedTerms,
  saving: Saving,
): Promise<HospitalOutcome[]> {
  const { at: from, consent } = copies[0]!
  const signed = copies.filter((each) => each.consent.status === 'active')
  const termsAt = async (at: SharerAccount): Promise<DirectiveTerms> => {
    // A copy would open what the ledger has closed.
    if (consent.restriction !== undefined)
      throw invalid('consent', 'is restricted, so give it again')
    const checked = await Promise.all(signed.map((each) => isStillCurrent(sharer.client, each)))
    if (checked.includes(false)) throw invalid('consent', 'has changed since it was listed')
    const own = copies.find((each) => equalBytes(each.at.patient, at.patient))
    if (own !== undefined) return own.consent.terms
    const terms = translated(splitIncluded(consent.terms).base, from.tags, at.tags)
    if (terms === undefined) throw invalid('tags', 'must be known to the wallet at both accounts')
    for (const tag of consent.terms.rules.flatMap(conditionsOf).flatMap(({ tags }) => tags)) {
      const meaning = from.tags?.meaningOf(tag)
      // Release 0.1.0 cannot open a wallet that lists a topic.
      if (meaning !== undefined && meaning.kind !== 'topic') at.tags?.add(meaning)
    }
    return { ...terms, document: null }
  }
  return storeEverywhere(sharer, termsAt, undefined, saving)
}

/** Whether the patient's refusals close all that these choices would open, or a part of it. */
export async function refusalsAgainst(
  sharer: Sharer,
  choices: SharingChoices,
): Promise<'all' | 'part' | 'none'> {
  const { client } = sharer
  const extents = await Promise.all(
    accountsOf(sharer).map(async (at) => {
      // Only the root is compared, so it must reach the levels that chosen topics have.
      const isClosedToo = choices.withUnsorted || choices.topics.length > 0
      const root = {
        ...choices,
        types: at.tags && choices.types,
        topics: isClosedToo ? SHARING_TOPICS : [],
        withUnsorted: isClosedToo,
      }
      const terms = compileSharing(root, at.tags, client.nowMs())
      const found = await findOverrides(client, at, { id: new Uint8Array(32), terms })
      return found.filter(({ directive }) => !isOf(choices.grantee, directive))
    }),
  )
  if (extents.every((each) => each.some(({ extent }) => extent === 'all'))) return 'all'
  return extents.flat().length > 0 ? 'part' : 'none'
}

async function storeEverywhere(
  sharer: Sharer,
  termsAt: (at: SharerAccount) => DirectiveTerms | Promise<DirectiveTerms>,
  replaced: Grantee | undefined,
  saving: Saving,
): Promise<HospitalOutcome[]> {
  const { client, wallet } = sharer
  const ready = new Map<SharerAccount, DirectiveTerms>()
  const prepared = await atEach(accountsOf(sharer), 3, async (at) => {
    await checkAccount(client, wallet, at.relation)
    if (await hasChart(client, at)) ready.set(at, await termsAt(at))
  })
  await saving.saveWallet()
  const stored = await storeWithNotes(sharer, ready, [...ready.keys()], saving, (at, terms) =>
    store(client, at, terms, replaced),
  )
  return [...stored, ...prepared.filter(({ error }) => error !== undefined)]
}

/**
 * Stores the terms of each account in `ready` with `storeAt`, and sends the grantee a note. `held` are
 * all the accounts that the sharing covers.
 */
export async function storeWithNotes(
  sharer: Sharer,
  ready: ReadonlyMap<SharerAccount, DirectiveTerms>,
  held: readonly SharerAccount[],
  { holder, institution }: Saving,
  storeAt: (at: SharerAccount, terms: DirectiveTerms) => Promise<Uint8Array>,
): Promise<HospitalOutcome[]> {
  const { client } = sharer
  const linked = held.map(({ patient }) => patient)
  const storing = {
    store: async (at: SharerAccount) => {
      const terms = ready.get(at)!
      // An application has no list of patients, so it gets no note.
      const grantee = isApplicationConsent(terms) ? undefined : soleGrantee(terms)
      const consent = await storeAt(at, terms)
      if (sharer.wards === undefined) return { consent, grantee }
      const keeper = institution?.(at.member)
      const written = (await storedConsents(client, at)).find(({ id }) => equalBytes(id, consent))
      // A consent that somebody else wrote has its note already.
      if (!keeper?.portal || !written || !mayAmend(at, written))
        return { consent, grantee: undefined }
      const relay: PatientNoteInput['relay'] = (params) =>
        callPortalSigned(client, keeper, 'family_sendNote', params, { account: at.account })
      return { consent, grantee, patient: at.patient, relay }
    },
    holder,
    accounts: linked,
  }
  // One attempt: sending a permit again by itself could undo a revocation from another device.
  const stored = await storeAtEach(client, [...ready.keys()], storing, { attempts: 1 })
  const restated = await atEach(held, 3, (at) => restateRefusals(client, at, held))
  return [...stored, ...restated.filter(({ error }) => error !== undefined)]
}

/** A representative may stop a sharing that somebody else signed, but leaves its limits. */
const mayAmend = ({ account, patient }: SharerAccount, { author }: StoredConsent): boolean =>
  equalBytes(account.id, patient) || equalBytes(account.id, author)

/** A plain permit is stored as a grant, because an account holds only a few directives. */
export async function store(
  client: Client,
  at: SharerAccount,
  whole: DirectiveTerms,
  replaced: Grantee | undefined,
): Promise<Uint8Array> {
  const { base, tags: included } = splitIncluded(whole)
  const needsAnnex = included.length > 0 && (await takesAnnex(client, base))
  const terms = needsAnnex ? base : whole
  const signed = { account: at.account, patient: at.patient }
  const isOwn = equalBytes(at.account.id, at.patient)
  const stored = await storedConsents(client, at)
  const nowMs = client.nowMs()
  const current = stored.filter((each) => isCurrent(each, nowMs))
  const replaceable = current.filter((each) => !isOwnResearchConsent(each, at.member))
  const earlier = replaceable.filter((each) => replaced !== undefined && isOf(replaced, each))
  const linked = replaced && (await linkedTo(client, [{ ...at, stored }], { grantee: replaced }))
  const ofOtherAccounts = replaceable.filter(
    (each) => !earlier.includes(each) && linked?.some((account) => isOf({ account }, each)),
  )
  const alike = current.filter((each) => meansTheSame(each.terms, terms, nowMs))
  // Another representative's consent may be voided or paused, so a choice for its grantee replaces it.
  const isInDoubt = (each: StoredConsent): boolean =>
    earlier.includes(each) &&
    alike.includes(each) &&
    ![at.account.id, at.patient].some((signer) => equalBytes(signer, each.author))
  const same = alike.find((each) => !isInDoubt(each) && each.restriction === undefined)
  const amendable = [...earlier, ...alike].filter(
    (each) => !stored.some(({ id }) => isAnnexOf(each, id)),
  )
  const kept = same ?? amendable.find((each) => mayAmend(at, each) && !isInDoubt(each))
  const grant = isOwn ? asGrant(terms) : undefined
  // An expired directive decides nothing, but counts towards the account's limit.
  const expired = stored.filter(
    (each) =>
      each.kind === 'directive' &&
      each.status === 'active' &&
      !isCurrent(each, nowMs) &&
      mayAmend(at, each),
  )
  if (grant === undefined || needsAnnex)
    for (const { id } of expired) await revokeConsent(client, id, signed)

  let id: Uint8Array
  if (same !== undefined) id = same.id
  else if (kept) id = (await replaceConsent(client, at, { consent: kept, terms })).consent
  else if (grant === undefined) id = (await ensureDirective(client, at, terms)).consent
  else {
    const revoked = stored
      .filter(({ status }) => status === 'revoked')
      .map((each) => toHex(each.id))
    id = await grantOnce(client, grant, revoked, signed)
  }
  // The ledger ends an earlier annex when it takes the new one.
  const surplus = [...earlier, ...ofOtherAccounts].filter(
    (each) => each !== kept && !(needsAnnex && isAnnexOf(each, id)),
  )
  for (const each of surplus) await revokeConsent(client, each.id, signed)
  // Her new choices for a grantee also replace the limits of the sharings that were stopped.
  const grantees = replaced ? [replaced, ...(linked ?? []).map((account) => ({ account }))] : []
  for (const each of surplus.length > 0 ? await storedConsents(client, at) : stored) {
    if (each.keepsLimits && mayAmend(at, each) && grantees.some((grantee) => isOf(grantee, each)))
      await liftLimits(client, each.id, signed)
  }
  if (needsAnnex) await ensureDirective(client, at, annexTerms({ id, terms }, included))
  return id
}
