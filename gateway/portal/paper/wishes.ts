/**
 * Compiles a wish, which is what a patient asks for on a paper form, to the ledger's `PaperChoice`.
 * A choice has one part for each of her accounts, since each account has its own tags.
 *
 * A sharing is a consent that lets somebody read. The wishes `R` and `V` share records of that
 * confidentiality in an emergency. `closeCurrent` and `openCurrent` change a setting for
 * emergencies, and add no directive.
 */
import { Type } from 'typebox'
import { emergencyRuleOf, emergencyTerms } from '../../../client/emergency/rules.ts'
import { compileDirective } from '../../../client/directives/choices.ts'
import type { PaperGrantee, PaperKind, PaperWish } from '../../../client/paper/types.ts'
import { compileCopyConsent } from '../../../client/portal/copies.ts'
import {
  compileSharing,
  SHARING_PURPOSES,
  SHARING_TOPICS,
  type Grantee,
} from '../../../client/portal/sharing/choices.ts'
import { isStopped, liveDirectives, revokedTerms } from '../../../contracts/consent/directives.ts'
import { isSharing } from '../../../contracts/consent/limits.ts'
import { lendersTo } from '../../../contracts/identity/persons.ts'
import type { FamilySources } from '../../../contracts/guardians/read.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import { hasWithdrawnRestricted } from '../../../primitives/calls/charts/allergy-mark.ts'
import type { DirectiveTerms } from '../../../primitives/calls/directives/directives.ts'
import type { PaperChoice } from '../../../primitives/calls/paper.ts'
import type { TagDictionary } from '../../../privacy/tags.ts'
import { badRequest } from '../../core/refusal.ts'
import { CLOSED, hex32 } from '../../core/schemas.ts'
import type { AccountTags } from './describe.ts'

/** How long a consent to copy the chart lasts. It leaves the second officer time to approve. */
const COPY_DAYS = 7

const member = Type.Integer({ minimum: 1, maximum: 0xffff_ffff })
const grantee = Type.Union([
  Type.Object({ account: hex32 }, CLOSED),
  Type.Object({ member }, CLOSED),
])
const topics = Type.Array(Type.Enum(SHARING_TOPICS), { maxItems: SHARING_TOPICS.length })

export const wishSchema = Type.Union([
  Type.Object(
    {
      to: Type.Literal('share'),
      grantee,
      types: Type.Optional(
        Type.Array(Type.String({ maxLength: 64 }), { minItems: 1, maxItems: 64 }),
      ),
      topics,
      withUnsorted: Type.Boolean(),
      purpose: Type.Enum(SHARING_PURPOSES),
      until: Type.String({ maxLength: 10 }),
    },
    CLOSED,
  ),
  Type.Object({ to: Type.Literal('refuse'), grantee: Type.Optional(grantee), topics }, CLOSED),
  Type.Object({ to: Type.Literal('end'), consents: Type.Array(hex32, { maxItems: 256 }) }, CLOSED),
  Type.Object({ to: Type.Literal('allowCopy'), member }, CLOSED),
  Type.Object(
    {
      to: Type.Enum([
        'optOut',
        'noAllergies',
        'R',
        'V',
        'closeCurrent',
        'openCurrent',
        'refuseResearch',
      ]),
    },
    CLOSED,
  ),
])

const decodeGrantee = (named: PaperGrantee): Grantee =>
  'account' in named ? { account: fromHex(named.account) } : named

/** Compiles the directive that a wish adds, or returns null if it adds none. */
function compileTerms(
  wish: PaperWish,
  tags: TagDictionary | undefined,
  nowMs: number,
): DirectiveTerms | null {
  switch (wish.to) {
    case 'share':
      return compileSharing(
        { ...wish, types: wish.types, grantee: decodeGrantee(wish.grantee) },
        tags,
        nowMs,
      )
    case 'refuse': {
      const actors = wish.grantee && [decodeGrantee(wish.grantee)]
      const refusedTopics = wish.topics.length > 0 ? wish.topics : undefined
      if (actors === undefined && refusedTopics === undefined)
        throw badRequest(
          'refusing all records to everyone would end her care; name a person or a topic',
        )
      return compileDirective({ effect: 'deny', actors, topics: refusedTopics }, tags, nowMs)
    }
    case 'allowCopy':
      return compileCopyConsent(wish.member, COPY_DAYS, nowMs)
    case 'refuseResearch':
      return compileDirective({ effect: 'deny', purposes: ['HRESCH'] }, tags, nowMs)
    case 'end':
    case 'closeCurrent':
    case 'openCurrent':
      return null
    default:
      return emergencyTerms(wish.to)
  }
}

/** Whether both are sharings with one and the same person or institution, or for emergencies. */
function haveSameGrantee(sources: FamilySources, a: DirectiveTerms, b: DirectiveTerms): boolean {
  if (!isSharing(a) || !isSharing(b)) return false
  if (emergencyRuleOf(a) !== undefined) return emergencyRuleOf(b) !== undefined
  const soleActor = ({ rules: [root] }: DirectiveTerms) =>
    root!.actors.length === 1 ? root!.actors[0] : undefined
  const one = soleActor(a)
  const other = soleActor(b)
  if (one?.kind === 'member' && other?.kind === 'member') return one.value === other.value
  if (one?.kind !== 'account' || other?.kind !== 'account') return false
  // Two accounts are one person if the first may use the consents of the other.
  const linked = lendersTo(sources, one.value)
  return [one.value, ...linked].some((account) => equalBytes(account, other.value))
}

/**
 * Compiles the end of these directives. Stopping a sharing also stops her other sharings with that
 * grantee, as it does in her own portal.
 */
function compileEnd(
  sources: FamilySources,
  accounts: AccountTags,
  consents: readonly string[],
): PaperChoice {
  const patients = [...accounts.keys()].map(fromHex)
  const herDirectives = patients.flatMap((patient) => liveDirectives(sources.reader, patient))
  const named = herDirectives.filter(({ id }) => consents.includes(toHex(id)))
  // If all are sharings in force, they are stopped. Otherwise just the named ones are lifted.
  const isStop = named.every((each) => isSharing(each.terms) && !isStopped(each))
  const withSameGrantee = herDirectives.filter(
    (each) =>
      !isStopped(each) && named.some(({ terms }) => haveSameGrantee(sources, terms, each.terms)),
  )
  const endedDirectives = isStop ? [...new Set([...named, ...withSameGrantee])] : named
  const parts = patients.map((patient) => {
    const ends = endedDirectives
      .filter((each) => equalBytes(each.patient, patient))
      .map(({ id }) => id)
    return { patient, terms: null, ends }
  })
  return { kind: isStop ? 'stop' : 'lift', parts }
}

function kindOf({ to }: PaperWish): PaperKind {
  if (to === 'closeCurrent' || to === 'openCurrent') return to
  return ['share', 'allowCopy', 'R', 'V'].includes(to) ? 'consent' : 'refusal'
}

/** Throws if an earlier emergency choice would make the words of this one's form untrue. */
function requireNoEmergencyConflict(
  sources: FamilySources,
  patient: Uint8Array,
  { to }: PaperWish,
): void {
  const emergencyRules = liveDirectives(sources.reader, patient)
    .filter((each) => !isStopped(each))
    .map(({ terms }) => emergencyRuleOf(terms))
  const sharesSensitive = emergencyRules.includes('R') || emergencyRules.includes('V')
  if (sharesSensitive && ['noAllergies', 'closeCurrent', 'openCurrent'].includes(to))
    throw badRequest(
      'the patient shares sensitive records in an emergency, which decides this; stop that sharing first',
    )
  if (to === 'openCurrent' && hasWithdrawnRestricted(revokedTerms(sources, patient)))
    throw badRequest(
      'a stopped emergency sharing keeps these closed; first record "No sensitive records", and then remove that refusal',
    )
}

/**
 * Compiles a wish, or throws `CLIENT_CONSENT_INVALID`. A new consent to share replaces her earlier
 * ones with the same grantee.
 */
export function compileWish(
  sources: FamilySources,
  accounts: AccountTags,
  wish: PaperWish,
): PaperChoice {
  if (wish.to === 'end') return compileEnd(sources, accounts, wish.consents)
  const parts = [...accounts].map(([account, tags]) => {
    const patient = fromHex(account)
    requireNoEmergencyConflict(sources, patient, wish)
    const terms = compileTerms(wish, tags, Number(sources.timeMs))
    // A consent to copy the chart stands beside her sharings, and replaces none.
    const mayReplace = terms !== null && wish.to !== 'allowCopy'
    const replaced = liveDirectives(sources.reader, patient).filter(
      (each) => mayReplace && haveSameGrantee(sources, terms, each.terms),
    )
    return { patient, terms, ends: replaced.map(({ id }) => id) }
  })
  return { kind: kindOf(wish), parts }
}
