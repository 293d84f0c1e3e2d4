/**
 * Version 2 of `access`: chart requests, and single records in either format. Every request emits
 * the same `decision` event as in version 1, so there is one audit trail.
 */
import { concatBytes } from '../../primitives/bytes.ts'
import { accessCalls, decisionEvent } from '../../primitives/calls/access.ts'
import type { AccessRequest, DecisionEvent } from '../../primitives/calls/access.ts'
import { openedEvent, WHOLE_CHART } from '../../primitives/calls/chart-requests.ts'
import type { Capacity } from '../../primitives/calls/chart-requests.ts'
import { isIdInChart } from '../../primitives/calls/pack-labels.ts'
import { hash } from '../../primitives/hash.ts'
import { readChart } from '../charts/read.ts'
import { accounts } from '../identity/accounts.ts'
import { call, defineContract, pass, refuserOf } from '../runtime/contract.ts'
import type { ApplyContext, CheckContext, IndexedEvent, IndexRow } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { decisionActivity } from './activity.ts'
import { authorityFor } from './authority.ts'
import type { UseSources } from './authority.ts'
import { grantOf, permittedEntries } from './chart-decision.ts'
import type { Grant } from './chart-decision.ts'
import { ACCESS_CODES } from './codes.ts'
import { access, REQUEST_COST } from './contract.ts'
import { decide } from './decision.ts'
import { locateRecord } from './locate.ts'
import { indexRows as decisionRows } from './queries.ts'

const refuse = refuserOf(ACCESS_CODES)

/** The receipt shows this cost whatever the chart holds. The block is charged the real cost. */
const CHART_REQUEST_COST = 20_000

type Outcome = Pick<DecisionEvent, 'version' | 'basis' | 'until'> | undefined

const sourcesOf = (context: CheckContext): UseSources => ({
  reader: context,
  timeMs: context.block.timeMs,
  parameters: context.block.parameters,
})

function emitDecision(context: ApplyContext, asked: AccessRequest, permit: Outcome): void {
  const { subject, record, sections, action, purpose, readerKey, detailsHash } = asked
  const request = context.transactionId
  const outcome = permit ?? {
    version: asked.version,
    basis: hash('deny-basis', request),
    until: context.block.timeMs,
  }
  context.emit('decision', decisionEvent, {
    request,
    requester: context.caller.account,
    subject,
    record,
    sections,
    action,
    purpose,
    readerKey,
    detailsHash,
    decision: permit === undefined ? 'deny' : 'permit',
    ...outcome,
  })
}

function emitOpened(context: ApplyContext, capacity: Capacity, grant: Grant | undefined): void {
  const { bases = [], recipients = [], packs = [], more = false } = grant ?? {}
  const request = context.transactionId
  context.emit('opened', openedEvent, { request, capacity, bases, recipients, packs, more })
}

const request = call<AccessRequest, { readonly permit?: Outcome; readonly grant?: Grant }>({
  args: accessCalls.request,
  fixedCost: ({ sections }) => REQUEST_COST.base + REQUEST_COST.perSection * sections.length,
  check(context, args) {
    if (args.sections.some((number, i) => i > 0 && number <= args.sections[i - 1]!)) {
      return refuse('SECTIONS_UNORDERED')
    }
    const { account } = context.caller
    const sources = sourcesOf(context)
    const readerKeyInUse = context.isClaimed(concatBytes(account, args.readerKey))
    const { version, facts, entry } = locateRecord({ ...sources, readerKeyInUse }, account, args)
    const decision = decide(facts, (count) => context.compared(count))
    if (decision.decision === 'deny') return pass({})
    const permit = { version, basis: decision.basis, until: decision.untilMs }
    if (entry === undefined) return pass({ permit })
    const ground = { id: decision.basis, until: decision.untilMs }
    const subject = context.get(accounts, args.subject)!
    const authority = { subject, preferred: ground, groundFor: () => ground }
    return pass({ permit, grant: grantOf(sources, authority, [entry]) })
  },
  apply(context, args, { permit, grant }) {
    emitDecision(context, args, permit)
    // Whether a denial has this event depends on the id alone, not on what exists.
    if (grant !== undefined || isIdInChart(args.subject, args.record))
      emitOpened(context, 'self', grant)
  },
})

const requestChart = call({
  args: accessCalls.requestChart,
  fixedCost: () => CHART_REQUEST_COST,
  check(context, args) {
    const sources = sourcesOf(context)
    const authority = authorityFor(sources, { ...args, requester: context.caller.account })
    if (typeof authority === 'string') return pass<Grant | undefined>(undefined)
    const entries = permittedEntries(
      readChart(context, args.subject),
      authority,
      args,
      args.selection,
    )
    return pass(grantOf(sources, authority, entries))
  },
  apply(context, args, grant) {
    const sections = args.part === 'body' ? [0, 1] : [0]
    const permit = grant && { version: 0, basis: grant.bases[0]!, until: grant.untilMs }
    emitDecision(context, { ...args, record: WHOLE_CHART, version: 0, sections }, permit)
    emitOpened(context, args.capacity, grant)
  },
})

/** What a decision opened is listed under its request, where it outlasts a pruned block. */
function indexRows(event: IndexedEvent, reader: Reader): IndexRow[] {
  if (event.name !== 'opened')
    return [...decisionRows(event, reader), ...decisionActivity(event, reader)]
  return [{ index: 'openedByRequest', owner: event.transactionId, value: event.data }]
}

export const accessV2 = defineContract({
  ...access,
  version: 2,
  calls: { request, requestChart },
  indexRows,
})
