/** Version 4 of `access`: the reads of an outage enter the audit trail afterwards (ADR 0197). */
import { equalBytes } from '../../primitives/bytes.ts'
import { accessCalls, decisionEvent } from '../../primitives/calls/access.ts'
import { WHOLE_CHART } from '../../primitives/calls/charts/chart-requests.ts'
import { judgedOutageRead, outageReadEvent } from '../../primitives/calls/outages.ts'
import type { JudgedOutageRead } from '../../primitives/calls/outages.ts'
import { encode } from '../../primitives/codec.ts'
import { hash } from '../../primitives/hash.ts'
import { transactionId } from '../../primitives/ids.ts'
import { originsOf } from '../charts/placement.ts'
import { heads } from '../charts/tables.ts'
import { ChartIndex } from '../charts/volumes/chart-index.ts'
import { IndexedEntries } from '../charts/volumes/entries.ts'
import { OUTAGE_REPORT_CODES } from '../emergency/codes.ts'
import { isKeyOf, isSignedWithin, mayReport } from '../emergency/outages.ts'
import { readSignatures, withLocalEmergency } from '../emergency/outages.ts'
import { accounts } from '../identity/accounts.ts'
import { call, defineContract, pass, refuserOf, sourcesOf } from '../runtime/contract.ts'
import type { CheckContext } from '../runtime/contract.ts'
import { defineTable, idPart } from '../runtime/table.ts'
import { decideUse, isAuthority } from './authority.ts'
import { recipientsOf } from './chart-decision.ts'
import { emitOpened } from './events.ts'
import { explain, type Reasons } from './explain.ts'
import { outageReadRows } from './outage-rows.ts'
import { NOT_FOUND, type Verdict } from './verdict.ts'
import { CHART_REQUEST_COST } from './version-2.ts'
import { accessV3 } from './version-3.ts'

/**
 * Names a report by all that it says. A false report of a read, by another holder of the operator
 * key, then cannot take the place of the custodian's.
 */
export const reportId = (judged: JudgedOutageRead): Uint8Array =>
  hash('outage-report', encode(judgedOutageRead, judged))

/** report → its transaction. */
export const outageReads = defineTable({
  contract: 'access',
  name: 'outageReads',
  number: 1,
  key: [idPart],
  value: transactionId,
})

const refuse = refuserOf(OUTAGE_REPORT_CODES)

/** The key has been removed since, or the report is forged. Either way an officer must look. */
const OTHER_KEY: Verdict = { cause: 'requester-suspended' }
/** Stands for a denial whose cause only the own node knew, such as an officer's bar. */
const DENIED_LOCALLY: Verdict = { cause: 'no-capacity' }

/** Judges what was opened by today's state, at the time of the read. */
function judgeAgain(
  context: CheckContext,
  { read: { body }, readAtMs, emergency, grant }: JudgedOutageRead,
): Omit<Reasons, 'capacity'> {
  const reader = withLocalEmergency(context, body, emergency)
  const sources = { ...sourcesOf(context), reader, timeMs: readAtMs }
  const authority = decideUse(sources, { ...body, requester: body.reader })
  const { overall, policyVersion } = authority
  const alone = (verdict: Verdict): Omit<Reasons, 'capacity'> => ({
    policyVersion,
    counts: new Map([[verdict, 0]]),
  })
  if (!isKeyOf(context.get(accounts, body.reader)!, body.signer)) return alone(OTHER_KEY)
  if (!isAuthority(authority)) return alone(overall)
  if (grant === null) return alone(DENIED_LOCALLY)
  if (grant.packs.length === 0) return alone(overall)
  const chart = new IndexedEntries(new ChartIndex(reader, body.subject))
  const counts = new Map<Verdict, number>()
  for (const { pack, slots } of grant.packs) {
    const origins = originsOf(reader, pack)
    const isHers = origins !== undefined && equalBytes(origins.subject, body.subject)
    for (const slot of slots) {
      const place = isHers ? origins.of(slot) : undefined
      const entry = place && chart.inSlot(place.position, place.slot)
      const verdict = entry ? authority.verdictOn(entry) : NOT_FOUND
      counts.set(verdict, (counts.get(verdict) ?? 0) + 1)
    }
  }
  return { policyVersion, counts }
}

/** The permit ends at the time of the read, so no node releases a share for it. */
const reportOutageRead = call<JudgedOutageRead, Omit<Reasons, 'capacity'>>({
  args: accessCalls.reportOutageRead,
  fixedCost: () => CHART_REQUEST_COST,
  proofs: (_reader, { chainId }, { read }) => readSignatures(chainId, read),
  check(context, judged) {
    const { read, readAtMs, sinceMs, emergency } = judged
    const isValid =
      mayReport(context, read) &&
      isSignedWithin(read.body, readAtMs) &&
      sinceMs <= readAtMs &&
      readAtMs < 2n ** 53n &&
      (emergency === null || emergency.sinceMs <= readAtMs)
    if (!isValid) return refuse('OUTAGE_REPORT_INVALID')
    const isKnown = context.get(outageReads, reportId(judged))
    return isKnown ? refuse('OUTAGE_REPORTED') : pass(judgeAgain(context, judged))
  },
  apply(context, judged, reasons) {
    const {
      read: { body },
      grant,
      sinceMs,
    } = judged
    const { timeMs } = context.block
    const request = context.transactionId
    const { reader: requester, subject, action, purpose, readerKey, detailsHash } = body
    // The node's clock may be ahead of the ledger's.
    const readAtMs = judged.readAtMs < timeMs ? judged.readAtMs : timeMs
    context.put(outageReads, [reportId(judged)], request)
    context.emit('decision', decisionEvent, {
      request,
      requester,
      subject,
      record: WHOLE_CHART,
      version: 0,
      sections: body.part === 'body' ? [0, 1] : [0],
      action,
      purpose,
      decision: grant === null ? 'deny' : 'permit',
      basis: grant?.bases[0] ?? hash('deny-basis', request),
      until: readAtMs,
      readerKey,
      detailsHash,
    })
    const account = context.get(accounts, subject)!
    const isReadBack = grant !== null && body.capacity !== 'emergency' && account.kind === 'patient'
    const capacity = isReadBack ? 'custodian' : body.capacity
    const recipients = context.get(heads, subject)?.erased
      ? []
      : recipientsOf(sourcesOf(context), { subject: account, subjectId: subject })
    emitOpened(
      context,
      { capacity, localPurpose: null },
      grant ? { ...grant, recipients } : undefined,
    )
    const isClosed = ({ ground }: Verdict): boolean => ground === undefined
    const verdicts = [...reasons.counts.keys()]
    const isFlagged = grant === null ? verdicts.includes(OTHER_KEY) : verdicts.some(isClosed)
    const event = { request, requester, subject, readAtMs, sinceMs, isFlagged }
    context.emit('outageRead', outageReadEvent, event)
    explain(context, subject, grant !== null, { ...reasons, capacity }, requester)
  },
})

export const accessV4 = defineContract({
  ...accessV3,
  version: 4,
  calls: { ...accessV3.calls, reportOutageRead },
  codes: { ...accessV3.codes, ...OUTAGE_REPORT_CODES },
  indexRows: (event, reader) => outageReadRows(event, reader) ?? accessV3.indexRows!(event, reader),
})
