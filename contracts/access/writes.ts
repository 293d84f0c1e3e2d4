/** Applies a patient's consents to what is stored about the patient, under protocol 2. */
import { directiveMatcher } from '../../primitives/calls/directives/directive-matcher.ts'
import type { Labelled } from '../../primitives/calls/directives/condition-bits.ts'
import { conditionsOf } from '../../primitives/calls/directives/directives.ts'
import type { Purpose } from '../../primitives/calls/purposes.ts'
import { actorFacts, liveDirectives } from '../consent/directives.ts'
import { inheritedOnCollection } from '../consent/inherited.ts'
import { openEmergency } from '../emergency/tables.ts'
import { policyInForce } from '../policy/in-force.ts'
import { consentJudge } from './consent-judge.ts'
import type { UseSources } from './verdict.ts'

export interface Write {
  readonly subject: Uint8Array
  readonly requester: Uint8Array
  readonly action: 'write' | 'append'
  readonly purpose: Purpose
  readonly localPurpose?: Uint8Array | null
}

/** Whether one consent lets somebody other than the patient's institution store all the items. */
export function isWritePermitted(
  sources: UseSources,
  write: Write,
  items: readonly Labelled[],
): boolean {
  const { reader, timeMs, parameters } = sources
  const { subject, requester, purpose, localPurpose = null } = write
  const { implicit } = policyInForce(reader, parameters).policy
  const emergency =
    purpose === 'BTG' ? openEmergency(reader, requester, subject, timeMs) : undefined
  const use = { ...write, localPurpose, implicit, emergency, scope: 'all' } as const
  return consentJudge(sources, use).on(items).ground !== undefined
}

/** Returns a function that tells whether the patient has forbidden `institution` to store an item. */
export function collectionRefusal(
  sources: Pick<UseSources, 'reader' | 'timeMs' | 'protocol' | 'charge'>,
  subject: Uint8Array,
  institution: Uint8Array,
): (item: Labelled) => boolean {
  const { reader, timeMs } = sources
  // Refusing everything would lose the feed. The importer has both tag keys, and applies the others.
  const inherited = inheritedOnCollection(sources, subject).filter(({ terms }) =>
    terms.rules
      .flatMap(conditionsOf)
      .every(({ tags, doubtful }) => tags.length + doubtful.length === 0),
  )
  const directives = [...liveDirectives(reader, subject), ...inherited].map(({ terms }) => terms)
  if (directives.length === 0) return () => false
  const requester = actorFacts(reader, institution, timeMs)
  const use = { action: 'collect', purpose: 'TREAT', localPurpose: null, scope: 'all' } as const
  const matcher = directiveMatcher(
    directives,
    { ...use, timeMs, requester, declared: false },
    sources,
  )
  return (item) => matcher.rulingsOn(item).some(({ effect }) => effect === 'deny')
}
