// A decision shares work between its entries. That must change no verdict, and no cost of a
// released protocol, whatever the node has read before.
import assert from 'node:assert/strict'
import t from 'tap'
import { authorityFor } from '../../../contracts/access/authority.ts'
import { readEntries } from '../../../contracts/charts/excerpt.ts'
import { sourcesAt } from '../../../contracts/index.ts'
import { Draw, times } from '../../fuzz/draw.ts'
import { tagOf } from '../../helpers/contract-world.ts'
import { ConsentWorld, person, ruleOf, tagged } from '../../helpers/worlds/consent-world.ts'

/** For each seed, what protocols 5 and 6 charge the blocks of all its decisions. Never change these. */
const COSTS = [231_559, 257_060, 233_684, 240_370, 253_801, 223_821]
const TAGS = ['a', 'b', 'c']
const FILES = ['file', 'drug']
const FACTS = times(14, (at) => `fact ${at}`)

const labelsOf = (d, name) => ({
  name,
  tags: d.some(TAGS, 0.4),
  class: d.of('clinical', 'clinical', 'imaging'),
  confidentiality: d.chance(0.9) ? 'N' : d.of('R', 'V'),
  summary: d.chance(0.5),
})
const factOf = (d, name) => ({ ...labelsOf(d, name), cites: d.some(FILES, 0.2) })

/** Stores or corrects some records, with an original that may also list records of other packs. */
function message(w, d) {
  const facts = d.some(FACTS, d.of(0.15, 0.15, 0.8))
  const made = [...new Set([...facts, ...d.some(FACTS, 0.08)])]
  const original = { ...labelsOf(d, `message ${d.below(12)}`), made }
  w.store([...facts.map((name) => factOf(d, name)), original])
}

const CHANGES = [
  message,
  message,
  message,
  (w, d) => w.store(FILES.map((name) => ({ ...labelsOf(d, name), is: name }))),
  (w) => w.compact(),
  (w, d) => {
    const labels = w.labels([factOf(d, d.of(...FACTS))])
    w.send(w.hospital, 'charts', 'relabel', {
      subject: w.patient.account,
      revision: w.revision,
      labels,
    })
  },
  (w, d) => {
    const closing = { subject: w.patient.account, records: [w.recordId(d.of(...FACTS))] }
    w.send(w.hospital, 'charts', 'withdraw', { ...closing, reason: 'duplicate' })
  },
  (w, d) => w.grant({ confidentialityMax: d.of('N', 'R'), requires: [[tagOf(d.of(...TAGS))]] }),
  (w, d) => {
    const rule = ruleOf('deny', { actors: [person(w.doctor)], filters: [tagged(d.of(...TAGS))] })
    if (d.chance(0.3)) w.direct([rule])
  },
]

const causes = new Set()

function checkVerdicts(w, actor, use) {
  const asked = { ...w.requestArgs(use), requester: actor.account }
  const authority = () => authorityFor(sourcesAt(w.reader, w.timeMs), asked)
  const chart = () => readEntries(w.reader, asked.subject)
  const shared = authority()
  if (typeof shared === 'string') return
  for (const entry of chart().inRows(0, w.revision)) {
    const alone = authority().verdictOn(chart().inSlot(entry.position, entry.slot))
    assert.deepEqual(shared.verdictOn(entry), alone)
    causes.add(alone.cause)
  }
}

/** The block pays the real cost, which the receipt does not show. */
function costOf(w, actor, use) {
  const request = w.transaction(actor, 'access', 'requestChart', w.requestArgs(use))
  return w.block([request]).cost
}

/** New bytes make the node decode every value again. */
function forgetValues({ state: { entries } }) {
  for (const [key, value] of entries) entries.set(key, new Uint8Array(value))
}

function play(protocol, seed) {
  const w = new ConsentWorld({ v: protocol })
  const d = new Draw(`shared work ${seed}`)
  const rescuer = w.staff('rescuer')
  const readers = [
    [w.doctor, {}],
    [w.patient, { purpose: 'PATRQT' }],
    [rescuer, { purpose: 'BTG', capacity: 'emergency' }],
  ]
  if (seed % 3 > 0) w.divide()
  if (seed % 2 === 0) w.grant()
  w.send(rescuer, 'emergency', 'declare', { subject: w.patient.account })
  let total = 0
  for (let step = 1; step <= 30; step++) {
    d.of(...CHANGES)(w, d)
    for (const reader of step % 10 === 0 ? readers : []) {
      checkVerdicts(w, ...reader)
      const cost = costOf(w, ...reader)
      forgetValues(w)
      assert.equal(costOf(w, ...reader), cost, 'the cost does not depend on earlier reads')
      total += cost
    }
  }
  return total
}

for (const protocol of [5, 6]) {
  const charged = times(COSTS.length, (seed) => play(protocol, seed))
  t.strictSame(charged, COSTS, `verdicts and costs of protocol ${protocol} stay the same`)
}
t.strictSame(
  [...causes].sort(),
  [
    'break-glass',
    'consent',
    'no-consent',
    'not-found',
    'not-in-summary',
    'own',
    'refusal',
    'restricted',
  ],
  'the runs reach these verdicts',
)
