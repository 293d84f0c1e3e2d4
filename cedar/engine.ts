/** The Cedar reference engine: loads it on first use, and makes its answers deterministic. */
import { createRequire } from 'node:module'
import type * as Cedar from '@cedar-policy/cedar-wasm/nodejs'
import { SteleError } from '../primitives/error.ts'

/** Part of consensus: protocol 2 is evaluated by exactly this version. */
export const ENGINE_VERSION = '4.13.0'

const PACKAGE = '@cedar-policy/cedar-wasm/nodejs'
/** The engine never frees a parsed policy set, so a few slots are reused. */
const SLOTS = 8

export interface Rule {
  readonly id: string
  readonly effect: 'permit' | 'forbid'
  readonly text: string
}

export type Request = Omit<Cedar.StatefulAuthorizationCall, 'preparsedPolicySetId'>

export interface Answer {
  readonly allowed: boolean
  /** Sorted ids of the rules that decided. Empty when no rule applied. */
  readonly rules: readonly string[]
  /** Sorted ids of the rules whose evaluation failed. */
  readonly errors: readonly string[]
}

interface Engine {
  readonly cedar: typeof Cedar
  /** The rule list that each slot holds, least recently used first. */
  readonly slots: Map<readonly Rule[], string>
}

let loaded: Engine | undefined

function load(): Engine {
  const require = createRequire(import.meta.url)
  const cedar = require(PACKAGE) as typeof Cedar
  // The next load must give a new instance: one that has trapped is not safe to call again.
  delete require.cache[require.resolve(PACKAGE)]
  const version = cedar.getCedarVersion()
  if (version !== ENGINE_VERSION) throw new Error(`found Cedar ${version}, need ${ENGINE_VERSION}`)
  return { cedar, slots: new Map() }
}

/** Runs `work` on the engine. Anything it throws becomes `POLICY_ENGINE_FAILED`. */
export function withEngine<T>(work: (engine: Engine) => T): T {
  try {
    loaded ??= load()
    return work(loaded)
  } catch (cause) {
    loaded = undefined
    throw new SteleError({
      code: 'POLICY_ENGINE_FAILED',
      message: 'the Cedar policy engine failed',
      cause,
    })
  }
}

export function policySet(rules: readonly Rule[]): Cedar.PolicySet {
  return { staticPolicies: Object.fromEntries(rules.map(({ id, text }) => [id, text])) }
}

/** Whether every rule is one valid Cedar policy. Does not run the validator. */
export function parses(rules: readonly Rule[]): boolean {
  return withEngine(({ cedar }) => cedar.checkParsePolicySet(policySet(rules)).type === 'success')
}

/**
 * Decides a request. Cedar skips a rule whose evaluation fails; here a failed `forbid` denies.
 * `rules` must parse. Pass the same list each time, so that it is parsed once.
 */
export function authorize(rules: readonly Rule[], request: Request): Answer {
  const { decision, diagnostics } = withEngine((engine) => {
    const preparsedPolicySetId = slotOf(engine, rules)
    const answer = engine.cedar.statefulIsAuthorized({ ...request, preparsedPolicySetId })
    if (answer.type === 'failure') throw new Error(answer.errors[0]?.message)
    return answer.response
  })
  const errors = new Set(diagnostics.errors.map(({ policyId }) => policyId))
  const failed = rules.filter(({ id, effect }) => effect === 'forbid' && errors.has(id))
  const allowed = decision === 'allow' && failed.length === 0
  const reasons = decision === 'allow' && !allowed ? [] : diagnostics.reason
  return {
    allowed,
    rules: [...reasons, ...failed.map(({ id }) => id)].sort(),
    errors: [...errors].sort(),
  }
}

function slotOf({ cedar, slots }: Engine, rules: readonly Rule[]): string {
  let slot = slots.get(rules)
  if (slot === undefined) {
    slot = `slot-${slots.size}`
    if (slots.size === SLOTS) {
      const [oldest, freed] = slots.entries().next().value!
      slots.delete(oldest)
      slot = freed
    }
    const parsed = cedar.preparsePolicySet(slot, policySet(rules))
    if (parsed.type === 'failure') throw new Error(parsed.errors[0]?.message)
  }
  slots.delete(rules)
  slots.set(rules, slot)
  return slot
}
