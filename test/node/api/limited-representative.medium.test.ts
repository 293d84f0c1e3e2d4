// A representative at level N or R gets the same answers for two charts that differ only above his level.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { compileSharing, SHARING_TOPICS } from '../../../client/portal/sharing/choices.ts'
import { annexTerms } from '../../../client/directives/annexes.ts'
import { TOPIC_CODES } from '../../../client/directives/data-choices.ts'
import { topicMeaning } from '../../../client/fhir-consent/conditions.ts'
import { emergencyTerms } from '../../../client/emergency/rules.ts'
import { directives } from '../../../contracts/consent/directives.ts'
import { stepCounts, steps } from '../../../contracts/consent/paper/tables.ts'
import { maySeeDirective } from '../../../contracts/consent/visibility.ts'
import { answers } from '../../../contracts/emergency/answers.ts'
import { WithheldSteps } from '../../../node/api/family/withheld-steps.ts'
import { mayProve } from '../../../node/api/proof-rights.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { encode, u32 } from '../../../primitives/codec.ts'
import { packLabelsOf } from '../../../client/packs/plan-packs.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'
import { bytes32, tagOf } from '../../helpers/contract-world.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { FAMILY } from '../../helpers/scenes/family-scene.ts'
import { LimitedScene } from '../../helpers/scenes/limited-scene.ts'
import { DAY_MS } from '../../helpers/worlds/chart-world.ts'
import { levels, person, ruleOf, tagged } from '../../helpers/worlds/consent-world.ts'

t.setTimeout(0)
const SLOW = { timeout: 600_000 }
const TAGS = createTagDictionary(bytes32('tag key'))
const idsOf = (pages) => pages.flatMap(({ items }) => items.map(({ id }) => id))
const readersOf = (pages) =>
  pages.flatMap(({ items }) => items.map(({ decision }) => decision.requester))

function scene(level) {
  const base = new LimitedScene(level)
  const { world, subject, carer } = base
  const [specialist, rescuer, other] = ['specialist', 'rescuer', 'other'].map((n) => world.staff(n))
  const above = level === 'N' ? 'R' : 'V'
  const made = { ordinary: [], hidden: [], records: [] }
  /** The terms that the portal's sharing steps would save. */
  function termsFor({ account }, choices = {}, authorLevel = 'V') {
    const plain = { types: undefined, topics: [], withUnsorted: false, purpose: 'TREAT' }
    const all = { grantee: { account }, ...plain, until: '2030-01-01', ...choices }
    return compileSharing(all, TAGS, 0, authorLevel)
  }
  const share = (grantee, choices, options, authorLevel) =>
    world.direct(termsFor(grantee, choices, authorLevel).rules, options)
  const stop = (by, consent) =>
    consent && world.send(by, 'consent', 'revokeFor', { seq: ++by.seq, patient: subject, consent })
  const hide = ({ id }) => made.hidden.push(id)
  const refuse = (changes) => hide(world.direct([ruleOf('deny', changes)]))
  const toSpecialist = { actors: [person(specialist)] }

  const ordinary = {
    store: (n) => world.store([`lab ${n}`]),
    grant: () => made.ordinary.push(world.grant()),
    shareTypes: () => made.ordinary.push(share(other, { types: ['Observation'] }).id),
    connectApplication: () => made.ordinary.push(share(other, { purpose: 'PATRQT' }).id),
    refusePerson: () => world.direct([ruleOf('deny', { actors: [person(other)] })]),
    carerShares: () => made.ordinary.push(share(world.doctor, {}, { by: carer }).id),
    carerStops: () => stop(carer, made.ordinary.shift()),
    carerReads: () => world.ask(carer, FAMILY),
    doctorReads: () => world.ask(),
    patientReads: () => world.ask(world.patient),
    breakGlass() {
      const { id: emergency } = world.send(rescuer, 'emergency', 'declare', { subject })
      world.ask(rescuer, { purpose: 'BTG', capacity: 'emergency' })
      world.send(rescuer, 'emergency', 'extend', { emergency })
      world.ask(rescuer, { purpose: 'BTG', capacity: 'emergency' })
    },
  }
  const secret = {
    storeAbove(n) {
      world.store([{ name: `secret ${n}`, confidentiality: above }])
      made.records.push(world.recordId(`secret ${n}`))
    },
    eraseAbove() {
      const records = made.records.splice(0, 1)
      if (records.length === 0) return
      const { id: erasure } = world.send(world.hospital, 'charts', 'erase', { subject, records })
      made.erasure = erasure
    },
    shareTopic: (n) => hide(share(specialist, { topics: [SHARING_TOPICS[n % 7]] })),
    shareTopicWithOther: () => hide(share(other, { topics: ['hiv'] })),
    include(n) {
      const id = made.ordinary.at(-1 - (n % 2))
      if (id === undefined) return
      const { rules } = annexTerms({ id, terms: termsFor(specialist) }, [tagOf(`record ${n}`)])
      hide(world.direct(rules, { document: id }))
    },
    shareScans: () => hide(share(specialist, { withUnsorted: true, topics: SHARING_TOPICS })),
    connectWithTopic: () => hide(share(specialist, { purpose: 'PATRQT', topics: ['sti'] })),
    grantAbove() {
      const grantee = person(specialist)
      hide({ id: world.grant({ grantee, confidentialityMax: above }) })
    },
    refuseTopic: () => refuse({ ...toSpecialist, labels: tagged('hiv', 'topic') }),
    refuseCode: () => refuse({ ...toSpecialist, filters: [tagged('86406008', 'code')] }),
    refuseLevel: () => refuse({ filters: [levels(above)] }),
    limitCollection: () => refuse({ actions: ['collect'], filters: [levels(above)] }),
    openEmergencies: () => hide(world.direct(emergencyTerms('V').rules)),
    answer(n) {
      const args = { seq: ++world.patient.seq, patient: subject, opens: n % 2 === 0 }
      world.send(world.patient, 'emergency', 'answer', args)
    },
    stopHidden: () => stop(world.patient, made.hidden.shift()),
    specialistReads: () => world.ask(specialist),
  }
  return { base, world, subject, carer, specialist, made, share, stop, ordinary, secret }
}

t.test('two charts that differ only above his level give him the same answers', SLOW, async (t) => {
  const names = scene('N')
  const secrets = Object.keys(names.secret)
  const step = fc.oneof(
    fc.record({ ordinary: fc.constantFrom(...Object.keys(names.ordinary)) }),
    fc.record({
      secrets: fc.tuple(fc.constantFrom(...secrets), fc.constantFrom(null, ...secrets)),
    }),
  )
  const seen = { consents: 0, reads: 0, differences: 0 }
  const property = fc.property(
    fc.constantFrom('N', 'R'),
    fc.array(step, { minLength: 10, maxLength: 22 }),
    fc.integer({ min: 1, max: 3 }),
    async (level, story, limit) => {
      const charts = [0, 1].map((side) => {
        const { base, ordinary, secret } = scene(level)
        for (const [n, each] of story.entries())
          base.step(() => (ordinary[each.ordinary] ?? secret[each.secrets[side]])?.(n))
        return base
      })
      const [one, two] = await Promise.all(charts.map((each) => each.answersTo(each.carer, limit)))
      // Her answer on current items is not withheld. It says nothing of the chart, a topic or a grantee.
      for (const { rows } of [one, two]) delete rows[toHex(answers.keyOf(charts[0].subject))]
      assert.deepEqual(one, two)
      const own = await Promise.all(charts.map((each) => each.answersTo(each.world.patient)))
      seen.consents += idsOf(one.grants).length + idsOf(one.directives).length
      seen.reads += readersOf(one.trail).length
      seen.differences += Number(JSON.stringify(own[0]) !== JSON.stringify(own[1]))
    },
  )
  await fc.assert(property, { seed: 97, numRuns: bySize({ usual: 40, full: 600 }) })
  t.ok(seen.consents > 40 && seen.reads > 10, 'he does see consents and reads')
  t.ok(seen.differences > 30, 'the patient sees the differences')
})

t.test('a directive that he sees opens nothing above his level', SLOW, async (t) => {
  const { world, carer } = scene('N')
  world.store(['N', 'R', 'V'].map((name) => ({ name, confidentiality: name, tags: ['lab'] })))
  const condition = fc.constantFrom(levels('N'), levels('N', 'R', 'V'), tagged('lab'), {
    ...tagged('lab'),
    levels: ['N'],
  })
  const rule = fc.record({
    effect: fc.constantFrom('permit', 'deny'),
    parent: fc.nat(),
    purposes: fc.constantFrom([], [], ['TREAT'], ['HRESCH']),
    labels: fc.option(condition, { freq: 2 }),
    filters: fc.array(condition, { maxLength: 1 }),
  })
  let opening = 0
  const property = fc.property(fc.array(rule, { minLength: 1, maxLength: 4 }), (drawn) => {
    const rules = drawn.map((each, at) =>
      ruleOf(each.effect, { ...each, parent: at && each.parent % at }),
    )
    const { id, code } = world.direct(rules)
    assert.equal(code, 'OK')
    const isSeen = maySeeDirective(
      world.reader,
      { ...world.reader.get(directives, id), id },
      carer.account,
    )
    const opened = isSeen ? world.reads() : 'deny'
    world.revoke(id)
    world.liftLimits(id)
    if (opened === 'deny' || opened.length === 0) return
    assert.deepEqual(opened, ['N'])
    opening++
  })
  await fc.assert(property, { seed: 97, numRuns: bySize({ usual: 400, full: 5000 }) })
  t.ok(opening > 20, `${opening} of those that he saw opened a record`)
})

t.test('he sees what is within his level, and the reads that rest on it', SLOW, async (t) => {
  const { base, world, carer, specialist, made, ordinary, secret } = scene('N')
  for (const name of ['store', 'grant', 'shareTypes', 'connectApplication', 'carerShares'])
    ordinary[name](0)
  secret.shareTopic(3)
  secret.specialistReads()
  for (const name of ['doctorReads', 'patientReads', 'breakGlass', 'carerReads']) ordinary[name]()
  const { grants, directives: listed, trail, notices, rows } = await base.answersTo()
  t.same([...idsOf(grants), ...idsOf(listed)], made.ordinary.map(toHex))
  t.same(readersOf(trail), [world.doctor.account, carer.account].map(toHex))
  t.same(notices.map(({ name }) => name).slice(-2), ['declared', 'extended'])
  const isProven = (id) => Object.keys(rows).some((key) => key.endsWith(toHex(id)))
  t.same([made.ordinary.every(isProven), made.hidden.some(isProven)], [true, false])

  base.appoint('V')
  const all = await base.answersTo()
  t.ok(idsOf(all.directives).includes(toHex(made.hidden[0])), 'level V sees everything')
  t.ok(readersOf(all.trail).includes(toHex(specialist.account)))
})

t.test(
  'a fall hides what others wrote, and stopping it by its id shows nothing',
  SLOW,
  async (t) => {
    const { base, world, carer, specialist, share, stop } = scene('V')
    const his = share(specialist, { topics: ['hiv'] }, { by: carer }).id
    const hers = share(world.doctor, { topics: ['violence'] }).id
    base.appoint('N')
    t.equal(stop(carer, hers).code, 'OK')
    t.equal(stop(world.patient, his).code, 'OK')
    const { directives: listed, rows } = await base.answersTo()
    t.same(idsOf(listed), [toHex(his)])
    t.notOk(Object.keys(rows).some((key) => key.includes(toHex(hers))))
  },
)

t.test('what he shares closes nothing that she has shared above his level', SLOW, async (t) => {
  for (const level of ['N', 'R']) {
    for (const withUnsorted of [false, true]) {
      const { world, carer, share } = scene(level)
      const topics = ['mental-health', 'hiv']
      const tags = topics.map((each) => TAGS.tagOf(topicMeaning(TOPIC_CODES[each])))
      const entry = { name: 'both topics', record: world.recordId('both topics'), tags }
      const flags = { class: 'clinical', confidentiality: 'V', summary: false, internal: false }
      const random = { bytes: (length) => world.fresh(length) }
      const labels = packLabelsOf([{ ...entry, ...flags }], ['type', 'topic'], random)
      world.store([entry], { labels })
      share(world.doctor, { topics })
      t.same(world.reads(), ['both topics'])
      const choices = { topics: ['mental-health'], withUnsorted }
      t.equal(share(world.doctor, choices, { by: carer }, level).code, 'OK')
      t.same(world.reads(), ['both topics'], `at level ${level}`)
    }
  }
})

t.test('below level V, the present choices on paper are not proven', async (t) => {
  for (const level of ['N', 'R', 'V']) {
    const { world, subject, carer } = new LimitedScene(level)
    const caller = { account: toHex(carer.account), kind: 'patient', member: 1 }
    const countKey = stepCounts.keyOf(subject)
    t.equal(mayProve(world.reader, countKey, caller, world.timeMs), level === 'V')
    world.state.entries.set(toHex(countKey), encode(u32, 1))
    for (const key of [countKey, steps.keyOf(subject, 0)])
      t.equal(mayProve(world.reader, key, caller, world.timeMs), level === 'V')
  }
})

t.test('a node that has pruned block 1 proves only a count that is still absent', async (t) => {
  const { world, subject, carer } = new LimitedScene('N')
  const prove = (key) => ({ value: world.state.entries.get(toHex(key)) })
  const view = () => ({ get: (key) => world.state.get(key), prove })
  const clock = { nowMs: () => Number(world.timeMs) }
  const parts = { clock, store: { floor: 5, height: 9 }, world: { view } }
  const ask = (key, { account } = carer) =>
    new WithheldSteps({ parts }).proveNone(key, { account: toHex(account) })
  const countKey = stepCounts.keyOf(subject)
  t.strictSame(await ask(countKey), { height: 9, value: undefined })
  t.equal(await ask(countKey, world.doctor), undefined, 'a stranger')
  t.equal(await ask(directives.keyOf(subject)), undefined, 'another table')
  world.state.entries.set(toHex(countKey), encode(u32, 1))
  t.equal(await ask(countKey), undefined)
})

t.test(
  'nodes prove the answer on current items at every level, as released SDKs ask',
  async (t) => {
    for (const level of ['N', 'R', 'V']) {
      const { world, subject, carer } = new LimitedScene(level)
      const caller = { account: toHex(carer.account), kind: 'patient', member: 1 }
      t.ok(mayProve(world.reader, answers.keyOf(subject), caller, world.timeMs))
    }
  },
)

t.test('he is told of an erasure only if it is of the whole chart', SLOW, async (t) => {
  const { base, world, subject, made, secret } = scene('N')
  const erasures = async (account) =>
    (await base.answersTo(account, 1)).notices
      .filter(({ contract }) => contract === 'charts')
      .map(({ name }) => name)
  const complete = (erasure) => {
    world.wait(400n * DAY_MS)
    t.equal(world.send(world.hospital, 'charts', 'completeErasure', { erasure }).code, 'OK')
  }
  const both = ['erasureAnnounced', 'erasureSettled']
  secret.storeAbove(0)
  secret.eraseAbove()
  complete(made.erasure)
  t.same([await erasures(), await erasures(world.patient)], [[], both])
  complete(world.send(world.hospital, 'charts', 'eraseAll', { subject }).id)
  t.same(await erasures(), both)
})
