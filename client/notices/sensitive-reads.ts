/** Finds the steps of break-glass at which a patient's restricted records were opened. */
import { equalBytes } from '../../primitives/bytes.ts'
import { EMERGENCY_LIMITS } from '../../primitives/calls/emergency.ts'
import { isWithinConfidentiality } from '../../primitives/calls/labels.ts'
import { describeAudit } from '../actions/audit/describe-audit.ts'
import type { AuditEntry } from '../actions/list-audit.ts'
import { trailPages } from '../audit/trail-range.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import type { Notice } from './notice.ts'

export type StepNotice = Extract<Notice, { kind: 'emergency.declared' | 'emergency.extended' }>

/** `steps` are about the signing account, oldest first. A read belongs to its clinician's last step. */
export async function findSensitiveSteps(
  client: Client,
  steps: readonly StepNotice[],
  options: SignedOptions,
): Promise<StepNotice[]> {
  const { subject } = steps[0]!
  const sinceMs = steps.reduce(
    (min, step) => Math.min(min, step.outageAtMs ?? step.timeMs),
    Infinity,
  )
  const untilMs = steps.at(-1)!.timeMs + Number(EMERGENCY_LIMITS.accessMs)
  const reads: AuditEntry[] = []
  // The pages join all nodes' lists. The trail's own screen warns of a node that leaves entries out.
  for await (const page of trailPages(client, [subject], { sinceMs, untilMs }, () => {}, options))
    reads.push(...page.filter(({ decision }) => decision.purpose === 'BTG'))
  const { entries, gaps } = await describeAudit(client, reads, options)
  const gap = gaps.find(({ missing }) => missing === 'records')
  if (gap !== undefined) throw gap.error
  return entries
    .filter(({ records }) =>
      records.some((each) => !isWithinConfidentiality(each.confidentiality, 'N')),
    )
    .flatMap((read) => steps.findLast((step) => isUnder(read, step)) ?? [])
}

/** The clinician may have declared anew on the ledger before the reads of an outage were reported. */
const isUnder = ({ height, decision, outage }: AuditEntry, step: StepNotice): boolean =>
  step.height <= height &&
  equalBytes(step.event.clinician, decision.requester) &&
  (outage === undefined) === (step.outageAtMs === undefined)
