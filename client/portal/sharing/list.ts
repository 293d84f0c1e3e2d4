/** Lists a patient's current grants and directives by grantee, merged over their hospitals. */
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { attemptInto } from '../../audit/attempt.ts'
import { loadRequesters, type Requester } from '../../audit/requesters.ts'
import { attempt } from '../../charts/own-accounts.ts'
import { annexedTags, findAnnex } from '../../directives/annexes.ts'
import { splitIncluded } from '../../directives/included.ts'
import { learnMeanings } from '../../directives/meanings.ts'
import {
  isCurrent,
  isLimiting,
  storedConsents,
  type StoredConsent,
} from '../../directives/stored.ts'
import { granteeOf } from '../../directives/targets.ts'
import { withCommonMeanings } from '../../fhir-consent/export-conditions.ts'
import { accountsOf, hasChart, type Sharer, type SharerAccount } from './accounts.ts'
import { granteeKey, type Grantee, type SharingChoices } from './choices.ts'
import { choicesOf, plainRules, type PlainRule } from './plain-rules.ts'
import { isOwnResearchConsent } from './research.ts'
import type { PolicyLimits } from './policy-limits.ts'

/** A device's consent to collect shares nothing, and is managed with the device. */
const isOfDevice = ({ terms: { rules } }: StoredConsent): boolean =>
  rules.every(
    ({ effect, actions, filters }) =>
      effect === 'permit' &&
      String(actions) === 'append' &&
      filters.some(({ classes }) => String(classes) === 'device'),
  )

/** A sharing's limits concern only its grantee, unless it also shuts off the implicit policy. */
const bindsNobody = ({ ended, terms }: StoredConsent): boolean =>
  ended !== undefined && !terms.exclusive

/** Consents that mean the same, at one account or several. */
export interface SharedTerms {
  readonly rules: readonly PlainRule[]
  /** Set if the sharing steps could have made them. */
  readonly choices: SharingChoices | undefined
  readonly copies: readonly {
    readonly at: SharerAccount
    readonly consent: StoredConsent
    /** The directive that holds the consent's included records, if they are not in its own terms. */
    readonly annex?: StoredConsent
  }[]
  /** Set if the ledger lets them open nothing, or less than they say. */
  readonly restriction?: StoredConsent['restriction']
  /** Set if their grantee's hospital has left the network. See `findSuccessorOffer`. */
  readonly ended?: StoredConsent['ended']
  /** The hospitals that have a chart of the patient, but not these terms. */
  readonly missingAt: readonly number[]
  /** Absent for a refusal, for a stopped or ended sharing, and if the node did not answer. */
  readonly policy?: PolicyLimits | undefined
}

/** All consents of one grantee. A refusal, or a permit for several, is a group of its own. */
export interface SharingGroup {
  readonly key: string
  /** The `granteeKey` of each of the person's linked accounts, or else just `key`. */
  readonly keys: readonly string[]
  readonly effect: 'permit' | 'deny'
  readonly grantee: Grantee | undefined
  readonly terms: readonly SharedTerms[]
}

export interface Sharing {
  readonly groups: readonly SharingGroup[]
  /** The sharings that were stopped, and whose limits still hold. */
  readonly stopped: readonly SharingGroup[]
  /** By account id in hex. An account is absent if its lookup failed. */
  readonly people: ReadonlyMap<string, Requester>
  /** The hospitals whose consents could not be read. If there are any, the list is incomplete. */
  readonly unread: readonly number[]
}

/** Throws only if no account can be read. It makes no access request. */
export async function listSharing(
  sharer: Sharer,
  signal = new AbortController().signal,
): Promise<Sharing> {
  const { client } = sharer
  const accounts = accountsOf(sharer)
  const read = async (at: SharerAccount) => {
    const [stored, isOpen] = await Promise.all([
      storedConsents(client, at, { signal }),
      hasChart(client, at).catch((error: unknown) => {
        // A suspended account may not ask this, but must see its consents to stop them.
        if (errorCode(error) !== 'RPC_UNAUTHENTICATED') throw error
        return false
      }),
    ])
    await learnMeanings(client, at, stored)
    return { at, stored, isOpen }
  }
  const results = await Promise.all(
    accounts.map((at) => attempt(() => read(at), { signal, attempts: 1 })),
  )
  const lists = results.flatMap((each) => (each instanceof SteleError ? [] : [each]))
  if (lists.length === 0) throw results[0]
  const nowMs = client.nowMs()
  const all = lists.flatMap(({ at, stored }) => {
    const current = stored.filter(
      (each) =>
        (isCurrent(each, nowMs) || (isLimiting(each, nowMs) && !bindsNobody(each))) &&
        each.terms.active &&
        !isOfDevice(each) &&
        !isOwnResearchConsent(each, at.member),
    )
    const tags = current.length > 0 ? at.tags && withCommonMeanings(at.tags) : undefined
    const listed = current.map((consent) => {
      const { base, tags: own } = splitIncluded(consent.terms)
      const grantee = granteeOf(consent)
      const choices = grantee && choicesOf(base, grantee, tags, nowMs)
      // Each hospital has other records to include, and it is still one sharing.
      const rules = plainRules(choices ? base : consent.terms, tags, nowMs)
      // An annex that opens more or less than its sharing is listed by itself.
      const peers = current.filter(({ restriction }) => restriction === consent.restriction)
      const annex = choices && findAnnex(peers, consent, nowMs)
      const included = [...own, ...(annex ? annexedTags(annex) : [])].map((tag) => ({
        account: toHex(at.patient),
        tag: toHex(tag),
      }))
      return {
        at,
        consent,
        annex,
        choices,
        included,
        rules,
        meaning: JSON.stringify([rules, consent.terms.exclusive, consent.restriction]),
      }
    })
    return listed.filter(({ consent }) => !listed.some(({ annex }) => annex === consent))
  })
  const termsOf = (same: typeof all): SharedTerms => {
    const { rules, choices } = same[0]!
    const { restriction, ended } = same[0]!.consent
    const included = same.flatMap((each) => each.included)
    // Her signature on a copy would make the exceptions of a carried refusal open records.
    const isSigned = same.some(({ consent }) => consent.carried === undefined)
    const mayCopy = isSigned && restriction === undefined && ended === undefined
    return {
      rules,
      ...(restriction && { restriction }),
      ...(ended && { ended }),
      choices: choices && { ...choices, ...(included.length > 0 && { included }) },
      copies: same.map(({ at, consent, annex }) => ({ at, consent, ...(annex && { annex }) })),
      missingAt: lists
        .filter(({ at, isOpen }) => mayCopy && isOpen && !same.some((each) => each.at === at))
        .map(({ at }) => at.member),
    }
  }
  const actors = all.flatMap(({ rules }) => rules.flatMap((rule) => rule.actors))
  const ids = actors.flatMap(({ kind, id }) => (kind === 'account' ? [fromHex(id)] : []))
  // A name that cannot be found must not hide a consent, or the patient could not stop it.
  const lookUp = attemptInto([], signal)
  const signed = { account: (lists.find(({ isOpen }) => isOpen) ?? lists[0]!).at.account, signal }
  const personAt = await lookUp('requesters', () => loadRequesters(client, ids, lookUp, signed))
  const people = ids.flatMap((id) => {
    const person = personAt?.(id, nowMs)
    return person ? [[toHex(id), person] as const] : []
  })
  const accountsOfPerson = new Map(people.map(([id, person]) => [id, person.accounts]))
  /** Linked accounts are one grantee. */
  const keysOf = ({ consent, meaning }: (typeof all)[number]): readonly string[] => {
    const grantee = granteeOf(consent)
    const key = grantee === undefined ? meaning : granteeKey(grantee)
    return accountsOfPerson.get(key) ?? [key]
  }
  // A refusal with exceptions is carried over as stopped, and is still a refusal to her.
  const statusOf = ({ status, terms }: StoredConsent): StoredConsent['status'] =>
    terms.rules[0]!.effect === 'deny' ? 'active' : status
  const groupsOf = (status: StoredConsent['status']): SharingGroup[] => {
    const listed = all.filter(({ consent }) => statusOf(consent) === status)
    return [...Map.groupBy(listed, (each) => keysOf(each)[0]!)].map(([key, own]) => ({
      key,
      keys: keysOf(own[0]!),
      effect: own[0]!.rules[0]!.effect,
      grantee: granteeOf(own[0]!.consent),
      terms: [...Map.groupBy(own, ({ meaning }) => meaning).values()].map(termsOf),
    }))
  }
  const withPolicy = async (terms: SharedTerms): Promise<SharedTerms> => {
    if (terms.ended !== undefined) return terms
    const { findPolicyLimits } = await import('./policy-limits.ts')
    const { at, consent } = terms.copies[0]!
    const policy = await lookUp('roles', () =>
      findPolicyLimits(client, consent.terms.rules[0]!, { account: at.account, signal }),
    )
    return { ...terms, policy }
  }
  const groups = groupsOf('active').map(async (group) => ({
    ...group,
    terms: await Promise.all(group.terms.map(withPolicy)),
  }))
  const unread = accounts.filter((_, i) => results[i] instanceof SteleError)
  return {
    groups: await Promise.all(groups),
    stopped: groupsOf('revoked'),
    people: new Map(people),
    unread: unread.map(({ member }) => member),
  }
}
