/** A policy prepared for decisions: turns facts into a Cedar request, and remembers the answers. */
import { LRUCache } from 'lru-cache'
import { authorize } from '../../cedar/engine.ts'
import type { Request } from '../../cedar/engine.ts'
import { invariant } from '../../primitives/assert.ts'
import type { Action, CoarseClass, Confidentiality } from '../../primitives/calls/labels.ts'
import type { ConsortiumPolicy, SearchField } from '../../primitives/calls/policy.ts'
import { purposeAncestry } from '../../primitives/calls/purposes.ts'
import type { Purpose } from '../../primitives/calls/purposes.ts'
import { splitRules } from '../../primitives/policy/policy-rules.ts'
import type { PolicyRule } from '../../primitives/policy/policy-rules.ts'
import { entityType } from '../../primitives/policy/policy-schema.ts'

/** A word is an entity of the type that its attribute is named after. A bigint is a time in ms. */
type Fact = string | number | boolean | bigint

export interface PolicyFacts {
  readonly principal: Readonly<Record<string, string | number>>
  readonly action: Action | 'search'
  readonly resource: {
    readonly class: CoarseClass
    readonly level: Confidentiality
    readonly custodian: number
  }
  readonly context: {
    readonly purpose: Purpose
    readonly emergency: boolean
    readonly time: bigint
    readonly field: SearchField | undefined
  }
}

export interface PolicyVerdict {
  readonly allowed: boolean
  /** Sorted ids of the deciding rules: at most 8, each of at most 64 ASCII characters. */
  readonly rules: readonly string[]
}

const RULES_CITED = 8
const MINUTE_MS = 60_000n
const PRINCIPAL = { type: 'Requester', id: '' }
const RESOURCE = { type: 'Data', id: '' }

type Facts = Readonly<Record<string, Fact | undefined>>

export class CompiledPolicy {
  readonly tokens: number
  readonly #rules: readonly PolicyRule[]
  /** Every name and string in the rules. A fact that is not named cannot affect a decision. */
  readonly #words: ReadonlySet<string>
  readonly #verdicts = new LRUCache<string, PolicyVerdict>({ max: 4096 })

  constructor(text: string) {
    const split = splitRules(text)
    invariant('rules' in split, 'a policy in force is within the limits')
    const tokens = split.rules.flatMap((rule) => rule.tokens)
    this.#rules = split.rules
    this.#words = new Set(tokens.map((token) => token.text.replaceAll('"', '')))
    this.tokens = tokens.length
  }

  uses(name: string): boolean {
    return this.#words.has(name)
  }

  /** Equal for two sets of facts exactly when the engine would get the same request. */
  #keyOf({ principal, action, resource, context }: PolicyFacts): string {
    let key: string = action
    for (const facts of [principal, resource, context]) {
      for (const [name, fact] of this.#used(facts)) key += ` ${name}=${fact}`
    }
    return key
  }

  /** Throws `POLICY_ENGINE_FAILED`. */
  decide(facts: PolicyFacts): PolicyVerdict {
    const key = this.#keyOf(facts)
    let verdict = this.#verdicts.get(key)
    if (verdict === undefined) {
      const { allowed, rules } = authorize(this.#rules, this.#request(facts))
      verdict = Object.freeze({ allowed, rules: Object.freeze(rules.slice(0, RULES_CITED)) })
      this.#verdicts.set(key, verdict)
    }
    return verdict
  }

  #used(facts: Facts): [string, Fact][] {
    const used: [string, Fact][] = []
    for (const name of Object.keys(facts)) {
      const fact = facts[name]
      if (fact === undefined || !this.uses(name)) continue
      used.push([name, typeof fact === 'bigint' ? fact - (fact % MINUTE_MS) : fact])
    }
    return used
  }

  #request({ principal, action, resource, context }: PolicyFacts): Request {
    const record = (facts: Facts): Request['context'] =>
      Object.fromEntries(this.#used(facts).map(([name, fact]) => [name, valueOf(name, fact)]))
    const ancestry = this.uses('purpose') ? purposeAncestry(context.purpose) : []
    const purposes = ancestry.map((id) => ({ type: 'Purpose', id }))
    return {
      principal: PRINCIPAL,
      action: { type: 'Action', id: action },
      resource: RESOURCE,
      context: record(context),
      entities: [
        { uid: PRINCIPAL, attrs: record(principal), parents: [] },
        { uid: RESOURCE, attrs: record(resource), parents: [] },
        ...purposes.map((uid, i) => ({ uid, attrs: {}, parents: purposes.slice(i + 1, i + 2) })),
      ],
    }
  }
}

function valueOf(name: string, fact: Fact): Request['context'][string] {
  if (typeof fact === 'string') return { __entity: { type: entityType(name), id: fact } }
  if (typeof fact !== 'bigint') return fact
  const epoch = { __extn: { fn: 'datetime', arg: '1970-01-01' } }
  const since = { __extn: { fn: 'duration', arg: `${fact}ms` } }
  return { __extn: { fn: 'offset', args: [epoch, since] } }
}

const byText = new LRUCache<string, CompiledPolicy>({
  max: 8,
  memoMethod: (text) => new CompiledPolicy(text),
})

/** `policy` must be within the limits and parse. */
export function compile(policy: Pick<ConsortiumPolicy, 'text'>): CompiledPolicy {
  return byText.memo(policy.text)
}
