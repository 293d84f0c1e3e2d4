/**
 * Version 2 of `access`: chart requests, and single records in either format. Every request emits
 * the same `decision` event as in version 1, so there is one audit trail.
 */
import { concatBytes } from '../../primitives/bytes.ts'
import { accessCalls, decisionEvent } from '../../primitives/calls/access.ts'
import type { AccessRequest } from '../../primitives/calls/access.ts'
import { WHOLE_CHART } from '../../primitives/calls/charts/chart-requests.ts'
import type { ChartRequest } from '../../primitives/calls/charts/chart-requests.ts'
import { isIdInChart } from '../../primitives/calls/charts/pack-labels.ts'
import { decode } from '../../primitives/codec.ts'
import { VOLUMES_PROTOCOL } from '../../primitives/protocol.ts'
import { readChart } from '../charts/read.ts'
import { isNotPresented } from '../credentials/anonymous.ts'
import { NOT_PRESENTED } from '../credentials/codes.ts'
import { call, defineContract, pass, refuserOf, sourcesOf } from '../runtime/contract.ts'
import type {
  ApplyContext,
  CheckContext,
  Checked,
  IndexedEvent,
  IndexRow,
} from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { activityRows } from './activity.ts'
import { capacityShown, decideUse, isAuthority } from './authority.ts'
import { grantOf, permitEnd, permittedEntries } from './chart-decision.ts'
import type { Grant } from './chart-decision.ts'
import { ACCESS_CODES, HIT_CODES, VOLUME_CODES } from './codes.ts'
import { access, REQUEST_COST } from './contract.ts'
import { emitDecision, emitOpened } from './events.ts'
import type { Outcome } from './events.ts'
import { explain } from './explain.ts'
import type { Reasons } from './explain.ts'
import { decisionRows } from './queries.ts'
import { decideRecord } from './record-decision.ts'
import { requestHit } from './request-hit.ts'
import { selectEntries } from './selection.ts'
import type { Verdict } from './verdict.ts'

const CODES = { ...ACCESS_CODES, ...HIT_CODES, NOT_PRESENTED }
const refuse = refuserOf({ ...CODES, ...VOLUME_CODES })

/** An anonymous account reads only the patient that its proof was made for. */
const isOtherRead = (context: CheckContext, args: Pick<ChartRequest, 'subject' | 'purpose'>) =>
  isNotPresented(context, { kind: 'read', purpose: args.purpose, target: args.subject })

/** The receipt shows this cost whatever the chart holds. The block is charged the real cost. */
export const CHART_REQUEST_COST = 20_000

export interface Decided extends Reasons {
  readonly permit?: Outcome
  readonly grant?: Grant
}

const alone = (verdict: Verdict, entries: number): Reasons['counts'] =>
  new Map([[verdict, entries]])

const request = call<AccessRequest, Decided>({
  args: accessCalls.request,
  fixedCost: ({ sections }) => REQUEST_COST.base + REQUEST_COST.perSection * sections.length,
  openTo: 'anonymous',
  check(context, args) {
    if (isOtherRead(context, args)) return refuse('NOT_PRESENTED')
    if (args.sections.some((number, i) => i > 0 && number <= args.sections[i - 1]!)) {
      return refuse('SECTIONS_UNORDERED')
    }
    const { account } = context.caller
    const sources = sourcesOf(context)
    const { verdict, permitted, ...reasons } = decideRecord(sources, account, args)
    if (permitted === undefined) return pass({ ...reasons, counts: alone(verdict, 0) })
    if (context.isClaimed(concatBytes(account, args.readerKey)))
      return pass({ ...reasons, counts: alone({ cause: 'reader-key-in-use' }, 0) })
    const { version, entry, authority } = permitted
    const ground = verdict.ground!
    const permit = { version, basis: ground.id, until: permitEnd(sources, [ground]) }
    const grant = entry && grantOf(sources, authority, [entry])
    return pass({ ...reasons, counts: alone(verdict, 1), permit, ...(grant && { grant }) })
  },
  apply(context, args, decided) {
    const { permit, grant, capacity } = decided
    emitDecision(context, args, permit)
    // Whether a denial has this event depends on the id alone, not on what exists.
    if (grant !== undefined || isIdInChart(args.subject, args.record))
      emitOpened(context, { capacity, localPurpose: null }, grant)
    explain(context, args.subject, permit !== undefined, decided)
  },
})

export function decideChart(
  context: CheckContext,
  args: ChartRequest,
  volume?: Uint8Array,
): Checked<Decided> {
  if (isOtherRead(context, args)) return refuse('NOT_PRESENTED')
  const sources = sourcesOf(context)
  const authority = decideUse(sources, { ...args, requester: context.caller.account })
  const { overall, policyVersion } = authority
  const capacity = capacityShown(args.capacity, overall)
  const reasons = { capacity, policyVersion, counts: alone(overall, 0) }
  if (!isAuthority(authority)) return pass(reasons)
  const counts = new Map<Verdict, number>()
  const entries =
    sources.protocol < VOLUMES_PROTOCOL
      ? permittedEntries(readChart(context, args.subject), authority, args, args.selection, counts)
      : selectEntries(context, authority, args, volume, counts)
  if (entries === undefined) return refuse('CHART_IN_VOLUMES')
  const grant = grantOf(sources, authority, entries, () => authority.links?.isSpent === true)
  return pass({ ...reasons, ...(counts.size > 0 && { counts }), grant })
}

export function announceChart(context: ApplyContext, args: ChartRequest, decided: Decided): void {
  const { grant } = decided
  const sections = args.part === 'body' ? [0, 1] : [0]
  const permit = grant && { version: 0, basis: grant.bases[0]!, until: grant.untilMs }
  emitDecision(context, { ...args, record: WHOLE_CHART, version: 0, sections }, permit)
  emitOpened(context, { ...args, capacity: decided.capacity }, grant)
  explain(context, args.subject, permit !== undefined, decided)
}

const requestChart = call<ChartRequest, Decided>({
  args: accessCalls.requestChart,
  fixedCost: () => CHART_REQUEST_COST,
  openTo: 'anonymous',
  check: (context, args) => decideChart(context, args),
  apply: announceChart,
})

/** What a decision opened is listed under its request, where it outlasts a pruned block. */
function indexRows(
  { name, data, transactionId, timeMs }: IndexedEvent,
  reader: Reader,
): IndexRow[] {
  if (name === 'opened') return [{ index: 'openedByRequest', owner: transactionId, value: data }]
  if (name !== 'decision') return []
  const decision = decode(decisionEvent, data)
  const { decision: act, requester, subject } = decision
  const activity = { act, timeMs: Number(timeMs), requester, subject }
  return [...decisionRows(decision, data, reader), ...activityRows(activity, reader)]
}

export const accessV2 = defineContract({
  ...access,
  version: 2,
  calls: { request, requestChart, requestHit },
  codes: CODES,
  indexRows,
})
