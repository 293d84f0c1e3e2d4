/** The choices of the portal's sharing steps, and the terms that they stand for. */
import { fromHex, toHex } from '../../../primitives/bytes.ts'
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

/** One record, by a tag that it has in the patient's account. Both are in hex. */
export interface IncludedRecord {
  readonly account: string
  readonly tag: string
}

/** It leaves room for the types among the 512 tags of a condition. */
export const INCLUDED_MAX = 448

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
  /** Single records that open whatever the types and topics are. From `checkSharing`. */
  readonly included?: readonly IncludedRecord[]
}

/** An account gets only its own tags, because equal ones would link the patient's accounts. */
export function includedAt({ included = [] }: SharingChoices, patient: Uint8Array): Uint8Array[] {
  const own = included.filter(({ account }) => account === toHex(patient))
  return [...new Set(own.map(({ tag }) => tag))].map(fromHex)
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
