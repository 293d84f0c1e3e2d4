/** Asks the consortium's policy about one request. Runs in blocks, and off-chain on any reader. */
import { COARSE_CLASSES, CONFIDENTIALITIES } from '../../primitives/calls/labels.ts'
import type { Action, CoarseClass, Confidentiality } from '../../primitives/calls/labels.ts'
import type { ImplicitPolicy, SearchField } from '../../primitives/calls/policy.ts'
import type { Purpose } from '../../primitives/calls/purposes.ts'
import type { ChainParameters } from '../../primitives/genesis.ts'
import type { Reader } from '../runtime/table.ts'
import { compile } from './compiled.ts'
import type { PolicyVerdict } from './compiled.ts'
import { policyInForce } from './in-force.ts'
import { principalOf } from './principal.ts'

export type { PolicyVerdict }

export interface PolicySources {
  readonly reader: Reader
  readonly timeMs: bigint
  readonly parameters: Pick<ChainParameters, 'policy'>
  /** Receives the cost units of each distinct evaluation, whether or not its result was cached. */
  readonly charge?: (units: number) => void
}

export interface PolicyUse {
  readonly requester: Uint8Array
  readonly action: Action | 'search'
  readonly purpose: Purpose
  readonly emergency: boolean
  readonly custodian: number
  /** Required for `search`, and ignored for other actions. */
  readonly field?: SearchField
}

export interface PolicyJudge {
  /** 0 for the default policy. */
  readonly version: number
  readonly implicit: ImplicitPolicy
  on(coarse: CoarseClass, level: Confidentiality): PolicyVerdict
  /** Allowed if some class and level is. A denial cites the rules for normal clinical data. */
  onAny(): PolicyVerdict
}

/** Cost units of one evaluation. Part of consensus. */
const EVALUATION_COST = { base: 5000, token: 3 } as const

const DENIED: PolicyVerdict = { allowed: false, rules: [] }

/** Reads every row it needs before it returns. Its methods throw `POLICY_ENGINE_FAILED`. */
export function policyJudge(sources: PolicySources, use: PolicyUse): PolicyJudge {
  const { reader, timeMs, parameters, charge } = sources
  const { requester, action, purpose, emergency, custodian } = use
  const { version, policy } = policyInForce(reader, parameters)
  const compiled = compile(policy)
  const principal = principalOf(
    { reader, timeMs, declared: policy.attributes, uses: (name) => compiled.uses(name) },
    requester,
  )
  const field = action === 'search' ? use.field : undefined
  const context = { purpose, emergency, time: timeMs, field }
  /** By the part of class and level that the policy uses. */
  const verdicts = new Map<string, PolicyVerdict>()

  function on(coarse: CoarseClass, level: Confidentiality): PolicyVerdict {
    if (principal === undefined) return DENIED
    const key = `${compiled.uses('class') ? coarse : ''} ${compiled.uses('level') ? level : ''}`
    let verdict = verdicts.get(key)
    if (verdict === undefined) {
      charge?.(EVALUATION_COST.base + EVALUATION_COST.token * compiled.tokens)
      const resource = { class: coarse, level, custodian }
      verdict = compiled.decide({ principal, action, resource, context })
      verdicts.set(key, verdict)
    }
    return verdict
  }

  function onAny(): PolicyVerdict {
    const usual = on('clinical', 'N')
    if (usual.allowed) return usual
    for (const coarse of COARSE_CLASSES) {
      for (const level of CONFIDENTIALITIES) {
        const verdict = on(coarse, level)
        if (verdict.allowed) return verdict
      }
    }
    return usual
  }

  return { version, implicit: policy.implicit, on, onAny }
}
