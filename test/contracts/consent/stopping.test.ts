// Every sharing can be stopped, stopping opens nothing, and the limits that stay are no refusal.
import * as fc from 'fast-check'
import t from 'tap'
import { decideUse } from '../../../contracts/access/authority.ts'
import { collectionRefusal } from '../../../contracts/access/writes.ts'
import { mayBeReleased } from '../../../contracts/anonymization/person-consent.ts'
import { readChart } from '../../../contracts/charts/read.ts'
import { oversees } from '../../../contracts/guardians/oversight.ts'
import { sourcesAt } from '../../../contracts/index.ts'
import { equalBytes } from '../../../primitives/bytes.ts'
import { NO_END } from '../../../primitives/calls/directives/directives.ts'
import { ConsentWorld, levels, person, ruleOf, tagged } from '../../helpers/worlds/consent-world.ts'
import { mergeScene } from '../../helpers/scenes/merge-scene.ts'
import { bySize } from '../../helpers/runner/size.ts'

function appoint(world, patient, name) {
  const kin = world.enroll(1, 'patient', name)
  const args = { seq: ++patient.seq, representative: kin.account, until: NO_END }
  world.send(patient, 'guardians', 'appoint', args)
  return kin
}

const sendFor = (world, call, by, consent, { account: patient } = world.patient) =>
  world.send(by, 'consent', call, { seq: ++by.seq, patient, consent }).code

function whileSuspended(world, { account }, act) {
  world.send(world.hospital, 'identity', 'suspend', { account })
  const result = act()
  world.send(world.hospital, 'identity', 'resume', { account, without: [] })
  return result
}

const anyRule = fc.record({
  effect: fc.constantFrom('permit', 'deny', 'deny'),
  parent: fc.nat(2),
  who: fc.nat(4),
  what: fc.nat(3),
  purposes: fc.constantFrom([], [], ['TREAT'], ['BTG']),
  actions: fc.constantFrom([], [], [], ['read', 'collect']),
})
const anyStep = fc.record({
  act: fc.constantFrom(...'share share share stop stop merge unmerge'.split(' ')),
  by: fc.constantFrom('patient', 'suspended', 'representative'),
  owner: fc.nat(1),
  pick: fc.nat(5),
  exclusive: fc.constantFrom(false, false, false, true),
  rules: fc.array(anyRule, { minLength: 1, maxLength: 4 }),
})

/** Throws if a stop fails or opens anything. Counts the stops that closed something. */
function play(s, steps, counts) {
  const { world } = s
  const run = counts.runs++
  const patients = [s.claimed(`a${run}`), s.claimed(`b${run}`)]
  const agents = patients.map((each) => appoint(world, each, `agent of ${each.name}`))
  const doctor = world.staff(`doctor ${run}`)
  const son = appoint(world, patients[0], `son ${run}`)
  for (const each of patients) s.declare(each, doctor)
  const actors = [person(doctor), { kind: 'member', value: 2 }, person(son)]
  const uses = [
    { requester: doctor.account },
    { requester: world.doctor.account },
    { requester: doctor.account, purpose: 'BTG', capacity: 'emergency' },
    { requester: son.account, purpose: 'FAMRQT', capacity: 'guardian' },
  ].map((use) => world.requestArgs(use))
  const live = []

  /** Everything that anyone may do now, each with its ground. */
  function allowed() {
    const { reader, timeMs } = world
    const sources = sourcesAt(reader, timeMs)
    const found = new Map()
    for (const { name, account: subject } of patients) {
      const { entries } = readChart(reader, subject)
      const isRefused = collectionRefusal(sources, subject, world.hospital.account)
      const authorities = uses.map((use) => decideUse(sources, { ...use, subject }))
      for (const [at, entry] of entries.entries()) {
        if (!isRefused(entry)) found.set(`collecting ${name} ${at}`, subject)
        for (const [use, authority] of authorities.entries()) {
          const ground = authority.groundFor?.(entry)
          if (ground) found.set(`use ${use} of ${name} ${at}`, ground.id)
        }
      }
      if (oversees(reader, subject, son.account, timeMs)) found.set(`overseeing ${name}`, subject)
    }
    return found
  }

  function share({ by, owner, exclusive, rules }) {
    const conditions = [tagged(patients[owner].name), levels('R'), levels('N')]
    const compiled = rules.map(({ effect, parent, who, what, ...rest }, at) =>
      ruleOf(at === 0 ? 'permit' : effect, {
        ...rest,
        parent: at && parent % at,
        actors: actors.slice(who, who + 1),
        labels: conditions[what] ?? null,
      }),
    )
    const author = (by === 'representative' ? agents : patients)[owner]
    live.push({ owner, ...s.direct(patients[owner], compiled, { by: author, exclusive }) })
  }

  function stop({ by, pick }) {
    if (live.length === 0) return
    const [{ owner, id }] = live.splice(pick % live.length, 1)
    const patient = patients[owner]
    const revoke = () => s.revoke(patient, { id }).code
    const before = allowed()
    const code = {
      patient: revoke,
      suspended: () => whileSuspended(world, patient, revoke),
      representative: () => sendFor(world, 'revokeFor', agents[owner], id, patient),
    }[by]()
    if (code !== 'OK') throw new Error(`a stop ended with ${code}`)
    const after = allowed()
    for (const [what, ground] of after) {
      if (!before.has(what)) throw new Error(`a stop opened ${what}`)
      if (equalBytes(ground, id)) throw new Error(`a stopped sharing still permits ${what}`)
    }
    if (after.size < before.size) counts.closing++
  }

  const acts = {
    share,
    stop,
    merge: () => s.mergeAgreed(...patients),
    unmerge: () => s.unmerge(...patients),
  }
  for (const step of steps) acts[step.act](step)
  for (const step of steps) stop(step)
}

t.test('a stop always succeeds, and opens nothing to anyone', async (t) => {
  const scene = mergeScene()
  const counts = { runs: 0, closing: 0 }
  const property = fc.property(fc.array(anyStep, { minLength: 5, maxLength: 10 }), (steps) =>
    play(scene, steps, counts),
  )
  await fc.assert(property, { seed: 109, numRuns: bySize({ usual: 40, full: 1000 }) })
  t.ok(counts.closing >= 10, `${counts.closing} stops closed something`)
})

/** The doctor's hospital may read all, and a sharing with the doctor keeps `secret` closed. */
function narrowed() {
  const world = new ConsentWorld()
  world.store(['lab', { name: 'secret', confidentiality: 'R' }])
  const grant = world.grant({
    grantee: { kind: 'member', value: 2 },
    confidentialityMax: 'V',
    actions: ['read', 'export'],
  })
  const root = ruleOf('permit', {
    actors: [person(world.doctor)],
    until: world.timeMs + 3_600_000n,
  })
  const rules = [root, ruleOf('deny', { labels: levels('R') })]
  const { id } = world.direct(rules)
  world.revoke(id)
  return { world, grant, id, rules, kin: appoint(world, world.patient, 'kin') }
}

t.test("her later consent passes the limits, and a representative's does not", async (t) => {
  const { world, rules, kin } = narrowed()
  t.same(world.reads(), ['lab'])
  world.direct([rules[0]], { by: kin })
  t.same(world.reads(), ['lab'])
  const later = world.grant({ confidentialityMax: 'V' })
  t.same(world.reads(), ['lab', 'secret'])
  const permit = world.ask()
  t.equal(world.recheck(permit), 'ok')
  world.revoke(later)
  t.same(world.reads(), ['lab'])
  t.not(world.recheck(permit), 'ok')
})

t.test('the limits end on the last day, or when she lifts them', async (t) => {
  const { world, id, kin } = narrowed()
  const lift = (by) => sendFor(world, 'liftLimits', by, id)
  t.equal(world.revoke(id), 'OK')
  t.equal(lift(kin), 'REFUSAL_OF_PATIENT')
  t.same(world.reads(), ['lab'])
  t.same([lift(world.patient), lift(world.patient)], ['OK', 'OK'])
  t.same(world.reads(), ['lab', 'secret'])
  const { world: other } = narrowed()
  other.wait(3_600_000n)
  t.same(other.reads(), ['lab', 'secret'])
})

t.test('the limits keep her row out of a table, until she consents again', async (t) => {
  const { world, grant, id } = narrowed()
  const use = {
    contributor: 1,
    requester: world.doctor.account,
    requesterMember: 2,
    purpose: 'TREAT',
    level: 'N',
    readAtHeight: NO_END,
  }
  const carries = (consent) =>
    mayBeReleased(
      world.reader,
      { account: world.patient.account, consent, consentVersion: 1 },
      { ...use, timeMs: world.timeMs },
    )
  const later = world.grant({ actions: ['export'] })
  t.same([grant, id, later].map(carries), [false, false, true])
})

t.test("a stop does not let a third refused author's sharing count", async (t) => {
  const world = new ConsentWorld()
  world.store(['lab'])
  const family = ['son', 'daughter', 'niece'].map((name) => appoint(world, world.patient, name))
  world.direct([ruleOf('deny', { actors: family.map(person), labels: levels('R') })])
  const nurse = world.staff('nurse')
  const [first] = [nurse, nurse, world.doctor].map((grantee, at) =>
    world.direct([ruleOf('permit', { actors: [person(grantee)] })], { by: family[at] }),
  )
  const closed = world.reads()
  t.notSame(closed, ['lab'])
  t.equal(world.revoke(first.id), 'OK')
  t.same(world.reads(), closed)
  t.equal(sendFor(world, 'liftLimits', world.patient, first.id), 'OK')
  t.same(world.reads(), ['lab'])
})

t.test('sharing with one person and stopping never fills her list', async (t) => {
  const { world, rules } = narrowed()
  const codes = new Set()
  for (let round = 0; round < 40; round++) {
    const { code, id } = world.direct(rules)
    codes.add(code).add(world.revoke(id))
  }
  t.same([...codes], ['OK'])
  t.same(world.reads(), ['lab'])
})
