// What a node opens in an outage, compared with what the ledger decides in the same states.
import t from 'tap'
import {
  findDeclarationFault,
  findOutOfScope,
  isStillOpen,
} from '../../node/charts/outage/judge.ts'
import { statesOf } from '../../node/charts/outage/judge.ts'
import { firstHalf } from '../../primitives/calls/charts/pack-labels.ts'
import { LICENCES } from '../../primitives/calls/index.ts'
import { SeededRandom } from '../helpers/raft-random.ts'
import { DAY_MS } from '../helpers/worlds/chart-world.ts'
import { ConsentWorld, levels, person, ruleOf, tagged } from '../helpers/worlds/consent-world.ts'
import { BREAK_GLASS, copyOfState, judgedRead } from '../helpers/worlds/outage-world.ts'
import { signedRead, WHOLE } from '../helpers/worlds/outage-world.ts'
import { approveReadBack, joinReadBack } from '../helpers/worlds/read-back.ts'

const CHART = [
  { name: 'allergy', summary: true },
  { name: 'lab', tags: ['Observation'] },
  { name: 'closed', confidentiality: 'V' },
]

function allowReadBack(world, system) {
  approveReadBack(world, 1, system)
  joinReadBack(world, 1, system)
}

function hospital({ isApproved = true } = {}) {
  const world = new ConsentWorld()
  world.store(CHART)
  const system = world.enroll(1, 'service', 'system')
  const clinician = world.staff('own doctor', 'physician', 1)
  if (isApproved) allowReadBack(world, system)
  return { world, system, clinician }
}

/** The names that an outage opens, or 'deny'. */
function opens(world, actor, { full, changes, ...options } = {}) {
  const emergency = full === undefined ? null : { sinceMs: world.timeMs, full }
  const read = signedRead(world, actor, { ...(emergency && BREAK_GLASS), ...changes })
  const { permit } = judgedRead(world, read, { emergency, ...options })
  if (permit === undefined) return 'deny'
  return world.named({ entries: permit.entries, decision: read.body }, world.names).toSorted()
}

const charts = (world, call, args) =>
  world.send(world.hospital, 'charts', call, { subject: world.patient.account, ...args }).code
const relabel = (world, entry) =>
  charts(world, 'relabel', { revision: world.revision, labels: world.labels([entry]) })

t.test('read-back and both steps of break-glass open what they usually do', async (t) => {
  const { world, system, clinician } = hospital()
  t.strictSame(opens(world, system), ['allergy', 'closed', 'lab'])
  t.strictSame(opens(world, clinician, { full: false }), ['allergy'])
  t.strictSame(opens(world, clinician, { full: true }), ['allergy', 'lab'])
  t.equal(opens(world, clinician, { changes: BREAK_GLASS }), 'deny', 'without a declaration')
})

t.test('a consent opens nothing, nor does another hospital or its chart', async (t) => {
  const { world, system, clinician } = hospital({ isApproved: false })
  world.direct([ruleOf('permit', { actors: [person(clinician), person(system)] })])
  t.not(world.reads(clinician), 'deny', 'the ledger permits')
  t.equal(opens(world, clinician), 'deny')
  t.equal(opens(world, system), 'deny', 'a system that lacks the approval')
  const { state } = world
  const reason = (actor, changes) => {
    const { body } = signedRead(world, actor, changes)
    const states = statesOf({ final: state, committed: state, newest: state }, world.timeMs, body)
    return findOutOfScope(states, body, 1)
  }
  const elsewhere = world.enroll(2, 'patient', 'elsewhere').account
  t.equal(reason(clinician), 'other-reader')
  t.equal(reason(world.patient), 'other-reader')
  t.equal(reason(world.doctor, BREAK_GLASS), 'unsigned')
  t.equal(reason({ ...world.doctor, account: system.account }), 'unsigned')
  t.equal(reason(system, { subject: elsewhere }), 'other-chart')
  t.equal(reason(clinician, { ...BREAK_GLASS, subject: elsewhere }), 'other-chart')
  t.equal(reason(system, { capacity: 'recovery' }), 'other-reader')
  t.equal(reason(system), 'other-reader')
  allowReadBack(world, system)
  t.equal(reason(system), undefined)
})

t.test('a right counts only if it is final, and a new record counts at once', async (t) => {
  const { world, system, clinician } = hospital({ isApproved: false })
  const final = copyOfState(world)
  allowReadBack(world, system)
  t.equal(relabel(world, { name: 'closed', confidentiality: 'N' }), 'OK')
  world.store([{ name: 'new allergy', summary: true }])
  t.equal(opens(world, system, { final }), 'deny')
  t.strictSame(opens(world, clinician, { full: true, final }), ['allergy', 'lab', 'new allergy'])
  t.strictSame(opens(world, clinician, { full: true }), ['allergy', 'closed', 'lab', 'new allergy'])
})

t.test('whatever closes counts in a block that is not even committed', async (t) => {
  const { world, system, clinician } = hospital()
  const before = copyOfState(world)
  const views = { final: before, committed: before }
  const read = signedRead(world, system)
  const { permit } = judgedRead(world, read)
  const holds = () =>
    isStillOpen(
      statesOf({ ...views, newest: world.state }, world.timeMs, read.body),
      read.body,
      permit.entries,
    )
  t.equal(holds(), true)
  charts(world, 'withdraw', { records: [world.recordId('lab')], reason: 'duplicate' })
  t.equal(holds(), false)
  t.strictSame(opens(world, system, views), ['allergy', 'closed'])
  world.direct([ruleOf('deny', { actors: [person(system)] })])
  t.equal(opens(world, system, views), 'deny')
  const parties = { reader: clinician.account, subject: world.patient.account }
  const fault = () =>
    findDeclarationFault(
      statesOf({ ...views, newest: world.state }, world.timeMs, parties),
      parties,
      world.timeMs,
    )
  t.equal(fault(), undefined)
  world.certify(1, clinician.account, 'licence', LICENCES.lapsed)
  t.equal(fault(), 'LICENCE_REQUIRED')
  t.equal(opens(world, clinician, { full: false, ...views }), 'deny')
})

t.test('a review that falls due in the outage does not stop break-glass', async (t) => {
  const { world, clinician } = hospital()
  const parties = { reader: clinician.account, subject: world.patient.account }
  world.send(clinician, 'emergency', 'declare', { subject: parties.subject })
  const { state, timeMs } = world
  const views = { final: state, committed: state, newest: state }
  const faultIn = (sinceMs) =>
    findDeclarationFault(statesOf(views, timeMs + 5n * DAY_MS, parties), parties, sinceMs)
  t.equal(faultIn(timeMs + 2n * DAY_MS), undefined)
  t.equal(faultIn(timeMs + 4n * DAY_MS), 'REVIEW_OVERDUE')
})

t.test("expiries follow the node's clock, although no block is made", async (t) => {
  const { world, system } = hospital()
  world.timeMs += 2n * DAY_MS
  t.equal(opens(world, system), 'deny')
})

t.test('a chart in volumes is read whole, page by page, and by versions', async (t) => {
  const { world, system } = hospital()
  world.divide()
  for (let pack = 0; pack < 60; pack++) world.store([`result ${pack}`])
  world.store([{ name: 'lab', tags: ['Observation'] }])
  const names = []
  let pages = 0
  for (let after = null, more = true; more; pages++) {
    const page = { ...WHOLE, selection: { ...WHOLE.selection, after } }
    const read = signedRead(world, system)
    const { permit } = judgedRead(world, read, { page })
    names.push(...world.named({ entries: permit.entries, decision: read.body }, world.names))
    after = { pack: permit.packs.at(-1).pack, slot: permit.packs.at(-1).slots.at(-1) }
    more = permit.more
  }
  t.equal(pages, 2)
  t.strictSame(names.toSorted(), [...new Set(world.names)].toSorted())
  const selection = { ...WHOLE.selection, keys: [firstHalf(world.recordId('lab'))] }
  const versionsOf = (version) =>
    judgedRead(world, signedRead(world, system), {
      page: { selection, version },
    }).permit.entries.map((entry) => entry.version)
  t.strictSame([0, 1, 2, 3].map(versionsOf), [[2], [1], [2], []])
})

t.test('it opens exactly what the ledger does both before and after random changes', async (t) => {
  for (let seed = 1; seed <= 25; seed++) {
    const random = new SeededRandom(seed)
    const { world, system, clinician } = hospital()
    const { id: emergency } = world.send(clinician, 'emergency', 'declare', {
      subject: world.patient.account,
    })
    world.send(clinician, 'emergency', 'extend', { emergency })
    const directives = []
    const actors = () => [person(random.pick([system, clinician]))]
    const changes = [
      () => world.direct([ruleOf('deny', { actors: actors(), labels: tagged('Observation') })]),
      () => world.direct([ruleOf('deny', { actors: actors() })]),
      () => world.direct([ruleOf('permit', { actors: actors(), labels: levels('N', 'V') })]),
      () => void (directives.length > 0 && world.revoke(directives.pop())),
      () =>
        void relabel(world, { ...random.pick(CHART), confidentiality: random.pick(['N', 'V']) }),
      () => void world.send(world.hospital, 'identity', 'suspend', { account: actors()[0].value }),
      () =>
        void world.send(world.hospital, 'identity', 'resume', {
          account: actors()[0].value,
          without: [],
        }),
    ]
    const change = (count) => {
      for (let step = 0; step < count; step++)
        directives.push(...[random.pick(changes)()?.id ?? []].flat())
    }
    const byLedger = (actor, use) => {
      const request = world.requestArgs(use)
      const sent = world.transaction(actor, 'access', 'requestChart', request)
      const isIncluded = 'receipts' in world.block([sent])
      return isIncluded ? [world.reads(actor, use)].flat().filter((name) => name !== 'deny') : []
    }
    const readers = [[system], [clinician, BREAK_GLASS, true]]
    change(random.below(4))
    const final = copyOfState(world)
    const before = readers.map(([actor, use]) => byLedger(actor, use))
    change(1 + random.below(3))
    const expected = readers.map(([actor, use], i) =>
      byLedger(actor, use)
        .filter((name) => before[i].includes(name))
        .toSorted(),
    )
    const found = readers.map(([actor, , full]) =>
      [opens(world, actor, { full, final, committed: final })]
        .flat()
        .filter((name) => name !== 'deny'),
    )
    t.strictSame(found, expected, `seed ${seed}`)
  }
})
