/**
 * Finds the purposes for which a policy can allow a requester anything. Forms use it to offer only
 * choices that work. It never runs in a block, and it opens nothing.
 *
 * A policy treats all values that it does not name alike, so one of them stands for the rest.
 */
import type { Role } from '../../primitives/calls/attributes.ts'
import { COARSE_CLASSES, CONFIDENTIALITIES } from '../../primitives/calls/labels.ts'
import { purposeAncestry, PURPOSES, type Purpose } from '../../primitives/calls/purposes.ts'
import { vocabulary } from '../../primitives/policy/policy-schema.ts'
import { SEARCH_FIELDS, type DeclaredAttribute } from '../../primitives/policy/policy.ts'
import type { CompiledPolicy, PolicyFacts } from './compiled.ts'

const HOUR_MS = 3_600_000n
/** For one purpose. If a policy tells more cases apart, the rest count as partly allowed. */
const CASES_MAX = 256

export interface ReachQuestion {
  readonly policy: CompiledPolicy
  /** The requester may be any of these. */
  readonly principals: readonly PolicyFacts['principal'][]
  readonly action: 'read' | 'search'
  readonly custodians: readonly number[]
  readonly timeMs: bigint
}

/** How many of the possible requests the policy allows. */
export type Reach = 'all' | 'some' | 'none'

/** The values that the policy names, and one that it does not. */
function distinctValues<T extends string>(
  policy: CompiledPolicy,
  fact: string,
  values: readonly T[],
): T[] {
  if (!policy.uses(fact)) return values.slice(0, 1)
  const unnamed = values.find((value) => !policy.uses(value))
  return values.filter((value) => value === unnamed || policy.uses(value))
}

/** The holders of a role at these institutions, with each set of attributes that could matter. */
export function possibleHolders(
  policy: CompiledPolicy,
  declared: readonly DeclaredAttribute[],
  { role, members }: { readonly role: Role; readonly members: readonly number[] },
): PolicyFacts['principal'][] {
  const namesPlaces = policy.uses('institution') || policy.uses('organisation')
  const places = namesPlaces ? members : members.slice(0, 1)
  const values = vocabulary(declared)
  let holders: PolicyFacts['principal'][] = places.map((member) => ({
    role,
    licence: 'active',
    institution: member,
    organisation: member,
  }))
  for (const name of ['specialty', ...declared.map((each) => each.name)]) {
    const choices = distinctValues(policy, name, values.get(name)!)
    holders = holders
      .flatMap((holder) => choices.map((value) => ({ ...holder, [name]: value })))
      .slice(0, CASES_MAX + 1)
  }
  return holders
}

function* possibleRequests(question: ReachQuestion, purpose: Purpose): Generator<PolicyFacts> {
  const { policy, principals, action, timeMs } = question
  const custodians = question.custodians.slice(0, policy.uses('custodian') ? undefined : 1)
  const resources = distinctValues(policy, 'class', COARSE_CLASSES).flatMap((coarse) =>
    distinctValues(policy, 'level', CONFIDENTIALITIES).flatMap((level) =>
      custodians.map((custodian) => ({ class: coarse, level, custodian })),
    ),
  )
  const fields = action === 'search' ? distinctValues(policy, 'field', SEARCH_FIELDS) : [undefined]
  // A rule about office hours must not stop a patient from sharing at night.
  const hours = policy.uses('time') ? 24n : 1n
  for (let hour = 0n; hour < hours; hour++) {
    const use = { purpose, emergency: purpose === 'BTG', time: timeMs + hour * HOUR_MS }
    for (const principal of principals)
      for (const resource of resources)
        for (const field of fields)
          yield { principal, action, resource, context: { ...use, field } }
  }
}

/** Yields before each evaluation, so that the caller can let other work run. */
function* reachFor(question: ReachQuestion, purpose: Purpose): Generator<void, Reach> {
  const answers = new Set<boolean>()
  let cases = 0
  for (const facts of possibleRequests(question, purpose)) {
    yield
    answers.add(question.policy.decide(facts).allowed)
    cases += 1
    if (answers.size === 2 || cases > CASES_MAX) return 'some'
  }
  return answers.has(true) ? 'all' : 'none'
}

/** Returns the purposes that can be allowed. Yields before each evaluation. */
export function* reachByPurpose(question: ReachQuestion): Generator<void, Map<Purpose, Reach>> {
  const byKind = new Map<string, Reach>()
  const allowed = new Map<Purpose, Reach>()
  for (const purpose of PURPOSES) {
    const named = purposeAncestry(purpose).find((each) => question.policy.uses(each))
    const kind = named === purpose || purpose === 'BTG' ? purpose : `below ${named}`
    const reach = byKind.get(kind) ?? (yield* reachFor(question, purpose))
    byKind.set(kind, reach)
    if (reach !== 'none') allowed.set(purpose, reach)
  }
  return allowed
}
