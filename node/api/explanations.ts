/** Decides who may see an audit trail, and reads why its requests were decided as they were. */
import { oversees } from '../../contracts/guardians/oversight.ts'
import { readerOf } from '../../contracts/index.ts'
import { fromHex, toHex, u64Bytes } from '../../primitives/bytes.ts'
import { decisionEvent } from '../../primitives/calls/access.ts'
import { explanation } from '../../primitives/calls/explanations.ts'
import type { Explanation } from '../../primitives/calls/explanations.ts'
import { decode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { receiptSchema } from '../../primitives/receipt.ts'
import type { Caller } from '../../rpc/ports.ts'
import type { AuditEntry } from '../../rpc/shapes/access.ts'
import type { Explained } from '../../rpc/shapes/explanation.ts'
import { rowAt } from '../../state/db/indexes.ts'
import type { IndexReader } from '../../state/db/indexes.ts'
import { rowKey } from '../../state/db/keyspace.ts'
import { heightOf } from '../../state/db/trail-catalog.ts'
import { maySeeChart } from './charts/chart.ts'
import type { NodeView } from './node-view.ts'
import { shownLevel } from './family/trail-level.ts'
import { findOutageMark } from './outage-marks.ts'

type Parts = NodeView<'clock' | 'store' | 'world'>['parts']

interface Decided extends Pick<Explanation, 'subject' | 'requester' | 'decision'> {
  readonly height: number
  readonly reasons?: Explanation
}

/** The subject, the auditors of its custodian, and its representatives whom no refusal names. */
export function maySeeTrail({ clock, world }: Parts, subject: Uint8Array, caller: Caller): boolean {
  if (caller.account === toHex(subject)) return true
  const reader = readerOf(world.view())
  if (caller.kind === 'auditor' && maySeeChart(reader, subject, caller, clock.nowMs())) return true
  const now = BigInt(clock.nowMs())
  return oversees(reader, subject, fromHex(caller.account), now)
}

async function explanationOf(
  rows: IndexReader,
  request: Uint8Array,
  atHeight: number,
): Promise<Decided | undefined> {
  const at = (height: number) => rowKey('explanationByRequest', request, u64Bytes(height))
  // Newest first, so that a recent request needs no archive.
  const range = { from: at(0), to: at(atHeight + 1), reverse: true, limit: 1 }
  for await (const { key, value } of rows.range(range)) {
    const reasons = decode(explanation, value)
    return { ...reasons, height: heightOf(key), reasons }
  }
  return undefined
}

/** A decision of protocol 1 has only its receipt. */
function olderDecision({ store }: Parts, request: Uint8Array): Decided | undefined {
  const place = store.locate(request)
  const bytes = place && store.keeps(place.height) ? store.receipt(place) : undefined
  const event = (bytes && decode(receiptSchema, bytes))?.events.find(
    ({ contract, name }) => contract === 'access' && name === 'decision',
  )
  return event && { ...decode(decisionEvent, event.data), height: place!.height }
}

/** Throws the same `RPC_NOT_FOUND` for an unknown request and for one that the caller may not see. */
export async function explain(
  parts: Parts,
  rows: IndexReader,
  id: string,
  caller: Caller,
): Promise<Explained> {
  const request = fromHex(id)
  const found =
    (await explanationOf(rows, request, parts.store.height)) ?? olderDecision(parts, request)
  // A requester who could ask why could probe the patient's refusals, whatever office it holds.
  const isAllowed =
    found !== undefined &&
    maySeeTrail(parts, found.subject, caller) &&
    // An explanation counts the records that stayed closed.
    shownLevel(readerOf(parts.world.view()), found.subject, caller, parts.clock.nowMs()) === 'V' &&
    (caller.account !== toHex(found.requester) || caller.account === toHex(found.subject))
  if (!isAllowed) {
    const message = 'there is no such request, or the caller may not ask why it was decided'
    throw new SteleError({ code: 'RPC_NOT_FOUND', message })
  }
  const { height, subject, requester, decision, reasons } = found
  const isOfOutage = (await findOutageMark(rows, request, height)) !== undefined
  return {
    request: id,
    height,
    subject: toHex(subject),
    requester: toHex(requester),
    decision,
    explanation: reasons === undefined ? null : reasonsJson(reasons),
    ...(isOfOutage && { isOfOutage }),
  }
}

function reasonsJson({ capacity, policyVersion, findings }: Explanation): Explained['explanation'] {
  return {
    capacity,
    policyVersion,
    findings: findings.map(({ consent, policyRules, ...finding }) => ({
      ...finding,
      consent: consent && { ...consent, id: toHex(consent.id) },
      policyRules: [...policyRules],
    })),
  }
}

/** Undefined for an ordinary request. `family`: the decision does not tell which kind of family. */
export async function capacityOf(
  rows: IndexReader,
  request: Uint8Array,
  height: number,
): Promise<AuditEntry['capacity']> {
  const row = await rowAt(rows, 'explanationByRequest', request, height)
  const reasons = row && decode(explanation, row)
  if (reasons?.capacity === 'emergency') return 'emergency'
  if (reasons?.capacity !== 'guardian') return undefined
  const causes = new Set(reasons.findings.map(({ cause }) => cause))
  return (['representative', 'guardian'] as const).find((each) => causes.has(each)) ?? 'family'
}
