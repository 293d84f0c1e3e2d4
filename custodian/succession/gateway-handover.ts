/**
 * Keeps a leaving member from confirming its departure until its gateway has passed the patients'
 * data on to the successor's (ADR 0201). The gateway takes no changes from then on, so its turn
 * comes only when the departure waits for nothing else.
 */
import {
  describeHandover,
  HANDED_OVER,
  type HandoverReport,
} from '../../custodian-api/messages/handover-report.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { RpcPlannedChange } from '../../primitives/rpc-types.ts'

/** A running gateway reports every few seconds. One that is silent may be restored to older data. */
const REPORT_VALID_MS = 20_000
const SILENT = `the gateway has not passed on ${HANDED_OVER}: it does not report; start it, and upgrade it if it runs an earlier release`

interface HandoverParts {
  /** Whether a gateway has ever worked with this custodian. */
  readonly hasHadGateway: () => Promise<boolean>
  readonly nowMs?: () => number
}

export class GatewayHandover {
  readonly #member: number
  readonly #hasHadGateway: HandoverParts['hasHadGateway']
  readonly #nowMs: () => number
  /** The proposal of the departure that waits only for the gateway. */
  #dueProposal: string | undefined
  #last: { readonly report: HandoverReport; readonly atMs: number } | undefined

  constructor({ member }: { readonly member: number }, parts: HandoverParts) {
    this.#member = member
    this.#hasHadGateway = parts.hasHadGateway
    this.#nowMs = parts.nowMs ?? (() => performance.now())
  }

  /** Notes the gateway's report, and returns whether its turn has come. */
  takeReport(report: HandoverReport): boolean {
    this.#last = { report, atMs: this.#nowMs() }
    return this.#dueProposal === toHex(report.proposal)
  }

  /** Returns what the departure must still wait for. Call it once this custodian is ready itself. */
  async findObstacle(plan: RpcPlannedChange): Promise<string | undefined> {
    const isHandingOver =
      plan.member === this.#member && plan.stage === 'dealing' && plan.successor !== null
    if (!isHandingOver) return undefined
    const isLast = plan.awaited.every((member) => member === this.#member)
    this.#dueProposal = isLast ? plan.proposal : undefined
    if (this.#last === undefined) return (await this.#hasHadGateway()) ? SILENT : undefined
    const { report, atMs } = this.#last
    const isCurrent =
      toHex(report.proposal) === plan.proposal && this.#nowMs() - atMs < REPORT_VALID_MS
    return isCurrent ? describeHandover(report) : SILENT
  }
}
