/** Records why a request was decided as it was, where the requester cannot see it. */
import type { Capacity } from '../../primitives/calls/charts/chart-requests.ts'
import { explanation, FINDINGS_MAX } from '../../primitives/calls/explanations.ts'
import type { Finding } from '../../primitives/calls/explanations.ts'
import { encode } from '../../primitives/codec.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { ApplyContext } from '../runtime/contract.ts'
import type { Verdict } from './verdict.ts'

export interface Reasons {
  readonly capacity: Capacity
  readonly policyVersion: number | null
  /** How many entries each verdict decided. Not empty. */
  readonly counts: ReadonlyMap<Verdict, number>
}

const findingOf = ([verdict, entries]: readonly [Verdict, number]): Finding => {
  const { cause, consent = null, policyRules = [] } = verdict
  return { cause, consent, policyRules: [...policyRules], entries }
}

/** The policy answers for each class and level apart, often with the same rules. */
function merged(findings: readonly Finding[]): Finding[] {
  const byContent = new Map<string, Finding>()
  for (const each of findings) {
    const { cause, consent, policyRules } = each
    const key = [cause, consent && toHex(consent.id), consent?.rule, ...policyRules].join('\n')
    byContent.set(key, { ...each, entries: each.entries + (byContent.get(key)?.entries ?? 0) })
  }
  return [...byContent.values()].sort((a, b) => b.entries - a.entries).slice(0, FINDINGS_MAX)
}

export function explain(
  context: ApplyContext,
  subject: Uint8Array,
  isPermit: boolean,
  { capacity, policyVersion, counts }: Reasons,
  requester = context.caller.account,
): void {
  const findings = [...counts].map(findingOf)
  const value = encode(explanation, {
    subject,
    requester,
    decision: isPermit ? 'permit' : 'deny',
    capacity,
    policyVersion,
    findings: findings.length === 1 ? findings : merged(findings),
  })
  context.annotate({ index: 'explanationByRequest', owner: context.transactionId, value })
}
