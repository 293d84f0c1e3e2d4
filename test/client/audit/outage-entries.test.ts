// A read of an outage enters the trail late. Ranges, order, exports and reviews use its true time.
import { deepStrictEqual } from 'node:assert'
import * as fc from 'fast-check'
import t from 'tap'
import { keysFromSeeds } from '../../../client/account.ts'
import { listAudit } from '../../../client/actions/list-audit.ts'
import { sortByTrueTime } from '../../../client/audit/outage-mark.ts'
import { reasonSentences } from '../../../client/audit/reasons.ts'
import { trailPages } from '../../../client/audit/trail-range.ts'
import { createClient } from '../../../client/create-client.ts'
import { groupFlaggedReads } from '../../../client/emergency/flagged-reads.ts'
import { emergenciesOf } from '../../../client/emergency/history.ts'
import { auditEventOf, disclosureOf } from '../../../client/index.ts'
import { dateSecondSteps, noticeOf } from '../../../client/notices/notice.ts'
import { noticeSentence } from '../../../client/notices/sentence.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { emergencyEvents } from '../../../primitives/calls/emergency.ts'
import { outageReadEvent } from '../../../primitives/calls/outages.ts'
import { encode } from '../../../primitives/codec.ts'
import { HOUR_MS } from '../../../primitives/time.ts'
import { bytes32 } from '../../helpers/contract-world.ts'

const [ana, rao, lab, officer] = ['ana', 'rao', 'lab', 'officer'].map(bytes32)
const ZERO = '00'.repeat(32)

/** Block n has the time n hours. The node has pruned the blocks, so it has no proofs. */
function listed(height, hoursEarlier) {
  const blockMs = height * HOUR_MS
  const readAtMs = Math.max(0, blockMs - hoursEarlier * HOUR_MS)
  const parties = {
    request: toHex(bytes32(`${height}`)),
    requester: toHex(rao),
    subject: toHex(ana),
  }
  const asked = { record: ZERO, version: 0, sections: [0, 1], action: 'read', purpose: 'TREAT' }
  const keys = { basis: ZERO, readerKey: ZERO, detailsHash: ZERO }
  const decision = { ...parties, ...asked, ...keys, decision: 'permit', until: readAtMs }
  const outage = { readAtMs, sinceMs: 0, reportedMs: blockMs, isFlagged: true }
  const entry = { height, position: 0, timeMs: null, final: true, details: null, bundle: null }
  return { ...entry, decision, ...(hoursEarlier > 0 && { outage }) }
}

/** `items` have the highest block first. */
function clientOf(items) {
  const node = {
    name: 'node',
    nodes: () => [node],
    async request(_, params) {
      const { atHeight = Infinity } = params()
      const shown = items.filter(({ height }) => height <= atHeight)
      return { items: shown, nextCursor: null, asOf: { height: items.length } }
    },
  }
  const account = { id: ana, ...keysFromSeeds(ana, ana) }
  return createClient({ transport: node, chain: { id: ana }, account })
}

const trails = fc
  .array(fc.constantFrom(0, 0, 1, 7, 30), { minLength: 1, maxLength: 30, size: 'max' })
  .map((delays) => delays.map((hours, at) => listed(at + 1, hours)).reverse())

t.test('a range holds exactly the entries whose true time is in it', async (t) => {
  const property = fc.property(trails, fc.nat(30), fc.nat(30), async (items, from, span) => {
    const range = { sinceMs: from * HOUR_MS, untilMs: (from + span) * HOUR_MS }
    const pages = trailPages(clientOf(items), [ana], range, t.fail, { limit: 2 })
    const isInRange = ({ decision: { until } }) => until >= range.sinceMs && until < range.untilMs
    deepStrictEqual(
      (await Array.fromAsync(pages)).flat().map(({ height }) => height),
      items.filter(isInRange).map(({ height }) => height),
    )
  })
  await t.resolves(fc.assert(property, { seed: 98, numRuns: 100 }))
})

t.test('sorting by true time keeps every entry, and the order of the ordinary ones', async (t) => {
  const property = fc.property(trails, (items) => {
    const entries = items.map(({ decision, outage }) => ({ timeMs: decision.until, outage }))
    const sorted = sortByTrueTime(entries)
    const isOrdinary = ({ outage }) => outage === undefined
    deepStrictEqual(new Set(sorted), new Set(entries))
    deepStrictEqual(sorted.filter(isOrdinary), entries.filter(isOrdinary))
    return sorted.every(({ timeMs }, at) => at === 0 || timeMs <= sorted[at - 1].timeMs)
  })
  await t.resolves(fc.assert(property, { seed: 98, numRuns: 100 }))
})

t.test('a pruned entry keeps its true time and its mark in both exports', async (t) => {
  const { entries } = await listAudit(clientOf([listed(30, 7)]))
  const known = { chain: ana, requester: null, source: null, count: 1, records: [] }
  const entry = { ...entries[0], ...known }
  const time = '1970-01-01T23:00:00.000Z'
  t.has(disclosureOf(entry), { date: time, proof: 'not proven' })
  t.match(
    disclosureOf(entry).description,
    /during a network outage\. The choices .* would have refused/,
  )
  const { recorded, entity } = auditEventOf(entry)
  t.equal(recorded, time)
  t.same(entity[1].detail.slice(-2), [
    { type: 'outage-reported', valueString: '1970-01-02T06:00:00.000Z' },
    { type: 'outage-flagged', valueString: 'true' },
  ])
})

t.test('a time that is no date is refused', async (t) => {
  const entry = listed(30, 7)
  const client = clientOf([{ ...entry, outage: { ...entry.outage, sinceMs: 1e17 } }])
  await t.rejects(listAudit(client), { code: 'CLIENT_RESPONSE_INVALID' })
})

t.test('an explanation does not say that an opened record stayed closed', async (t) => {
  const findings = [{ cause: 'no-consent', entries: 2, policyRules: [], consent: null }]
  const explained = { explanation: { findings, policyVersion: 0 }, isOfOutage: true }
  t.match(
    reasonSentences({ ...explained, decision: 'permit' }).join(' '),
    /allowed this during a network outage\..* 2 records would have been refused because no consent/,
  )
  t.notMatch(reasonSentences({ ...explained, decision: 'deny' }).join(' '), /because/)
})

function noticeAt(hour, name, event) {
  const schema = { ...emergencyEvents, outageRead: outageReadEvent }[name]
  const place = { transaction: ZERO, height: hour, position: 0, timeMs: hour * HOUR_MS }
  const data = toHex(encode(schema, event))
  return noticeOf({ ...place, contract: 'emergency', name, data, asOfficer: true }, officer)
}
const hours = (count) => BigInt(count * HOUR_MS)

t.test("an outage's break-glass has its true start, and is closed at its report", async (t) => {
  const stepsOf = (label, startHour) => {
    const parties = { emergency: bytes32(label), subject: ana, clinician: rao }
    const times = { until: hours(startHour + 4), reviewDueMs: hours(10 + 72) }
    return [noticeAt(10, 'declared', { ...parties, ...times }), noticeAt(10, 'extended', parties)]
  }
  const notices = dateSecondSteps([...stepsOf('late', 9), ...stepsOf('usual', 10)])
  t.strictSame(
    notices.map((each) => [each.outageAtMs, /during a network outage/.test(noticeSentence(each))]),
    [
      [9 * HOUR_MS, true],
      [9 * HOUR_MS, true],
      [undefined, false],
      [undefined, false],
    ],
  )
  t.strictSame(
    emergenciesOf(notices).map(({ sinceMs, untilMs, reportedMs }) => [
      sinceMs,
      untilMs,
      reportedMs,
    ]),
    [
      [9 * HOUR_MS, 10 * HOUR_MS, 10 * HOUR_MS],
      [10 * HOUR_MS, 14 * HOUR_MS, undefined],
    ],
  )
})

t.test('flagged reads are grouped by reader, patient and outage', async (t) => {
  const flagged = (reportHour, requester, sinceHour, readHour) =>
    noticeAt(reportHour, 'outageRead', {
      request: bytes32(`${readHour}`),
      requester,
      subject: ana,
      readAtMs: hours(readHour),
      sinceMs: hours(sinceHour),
      isFlagged: true,
    })
  const notices = [
    flagged(2, lab, 0, 1),
    flagged(9, lab, 3, 7),
    flagged(9, lab, 3, 4),
    flagged(9, rao, 3, 5),
    flagged(12, lab, 10, 11),
  ]
  t.strictSame(
    groupFlaggedReads(notices, 3 * HOUR_MS).map(({ requester, firstMs, lastMs, requests }) => [
      requester,
      firstMs / HOUR_MS,
      lastMs / HOUR_MS,
      requests.length,
    ]),
    [
      [lab, 4, 7, 2],
      [rao, 5, 5, 1],
      [lab, 11, 11, 1],
    ],
  )
})
