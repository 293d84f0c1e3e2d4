/** The choices of the portal's sharing steps, and the terms that they stand for. */
import { toHex } from '../../../primitives/bytes.ts'
import type { DirectiveTerms } from '../../../primitives/calls/directives.ts'
import type { TagDictionary } from '../../../privacy/tags.ts'
import type { ConsentChoices } from '../../consent-choices.ts'
import { compileDirective, type RuleChoices } from '../../directives/choices.ts'

export const SHARING_PURPOSES = ['TREAT', 'HRESCH', 'PUBHLTH'] as const
export type SharingPurpose = (typeof SHARING_PURPOSES)[number]

export const SHARING_TOPICS = [
  'mental-health',
  'reproductive-health',
  'sti',
  'hiv',
  'substance-use',
  'violence',
  'genetics',
] as const
export type SharingTopic = (typeof SHARING_TOPICS)[number]

export type Grantee = ConsentChoices['grantee']

export interface SharingChoices {
  readonly grantee: Grantee
  /** FHIR resource types. Undefined for all. */
  readonly types: readonly string[] | undefined
  readonly topics: readonly SharingTopic[]
  /** Also opens records that are closed without a topic, such as scans. */
  readonly withUnsorted: boolean
  readonly purpose: SharingPurpose
  /** The last day, `YYYY-MM-DD` in UTC. */
  readonly until: string
}

export const granteeKey = (grantee: Grantee): string =>
  'account' in grantee ? toHex(grantee.account) : `member ${grantee.member}`

/**
 * A record about a chosen and an unchosen topic stays closed. The exceptions name the closed levels,
 * or they would also close ordinary records that were stored without topics.
 */
export function compileSharing(
  { grantee, types, topics, withUnsorted, purpose, until }: SharingChoices,
  tags: TagDictionary | undefined,
  nowMs: number,
): DirectiveTerms {
  const levels = ['R', 'V'] as const
  const unchosen = SHARING_TOPICS.filter((topic) => !topics.includes(topic))
  const closing: RuleChoices[] =
    unchosen.length === 0 ? [] : [{ effect: 'deny', topics: unchosen, levels }]
  const opening: RuleChoices[] =
    topics.length === 0 ? [] : [{ effect: 'permit', topics, levels, exceptions: closing }]
  const root: RuleChoices = {
    effect: 'permit',
    actors: [grantee],
    types,
    purposes: [purpose],
    until,
    confidentialityMax: withUnsorted ? 'V' : 'N',
    exceptions: withUnsorted ? closing : opening,
  }
  return compileDirective(root, tags, nowMs)
}
