/** The events with which every call of version 2 announces its decision. */
import { decisionEvent } from '../../primitives/calls/access.ts'
import type { AccessRequest, DecisionEvent } from '../../primitives/calls/access.ts'
import { openedEvent } from '../../primitives/calls/charts/chart-requests.ts'
import type { ChartRequest } from '../../primitives/calls/charts/chart-requests.ts'
import { hash } from '../../primitives/hash.ts'
import type { ApplyContext } from '../runtime/contract.ts'
import type { Grant } from './chart-decision.ts'

/** Undefined for a denial. */
export type Outcome = Pick<DecisionEvent, 'version' | 'basis' | 'until'> | undefined

export function emitDecision(context: ApplyContext, asked: AccessRequest, permit: Outcome): void {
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

export function emitOpened(
  context: ApplyContext,
  { capacity, localPurpose }: Pick<ChartRequest, 'capacity' | 'localPurpose'>,
  grant: Pick<Grant, 'bases' | 'recipients' | 'packs' | 'more'> | undefined,
): void {
  const { bases = [], recipients = [], packs = [], more = false } = grant ?? {}
  const asked = { request: context.transactionId, capacity, localPurpose }
  context.emit('opened', openedEvent, { ...asked, bases, recipients, packs, more })
}
