// An original opens only with all its records, and a file with one of its citers. A model checks
// that in small and in indexed charts, for every kind of request and for what gateways keep.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { authorityFor } from '../../../contracts/access/authority.ts'
import { readChart } from '../../../contracts/charts/read.ts'
import { alarmCounts } from '../../../contracts/charts/tables.ts'
import { sourcesAt } from '../../../contracts/index.ts'
import { ReadSessionWatch } from '../../../node/charts/read-session-watch.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { historyOf } from '../../../primitives/calls/charts/chart-log.ts'
import { linkTag } from '../../../primitives/calls/charts/link-tags.ts'
import { idInChart } from '../../../primitives/calls/charts/pack-labels.ts'
import { ConsentWorld, person, ruleOf, tagged } from '../../helpers/worlds/consent-world.ts'
import { tagOf } from '../../helpers/contract-world.ts'

const FACTS = ['a', 'b', 'c']
const FILES = ['file', 'drug']
const range = (length, name) => Array.from({ length }, (_, at) => `${name} ${at}`)

function worldOf({ isDivided = false, volumeBytes = 4096 } = {}) {
  const world = new ConsentWorld()
  if (isDivided) world.divide(volumeBytes)
  const subject = world.patient.account
  const charts = (call, args, actor = world.hospital) =>
    world.call(actor, 'charts', call, { subject, ...args }).code
  const records = (...names) => ({ records: names.map((name) => world.recordId(name)) })
  const stateOf = (name) =>
    historyOf(readChart(world.reader, subject), world.recordId(name)).at(-1)?.state
  const relabel = (...entries) =>
    charts('relabel', { revision: world.revision, labels: world.labels(entries) })
  return { world, charts, records, stateOf, relabel }
}

/** The rules in their plainest form. A version is `{ name, state, isOpen, made, cites }`. */
class Model {
  versions = []
  of = (name) => this.versions.filter((each) => each.name === name)
  citers = (name) => this.versions.filter(({ cites }) => cites.includes(name))

  opens(version) {
    const { name, state, isOpen, made } = version
    if (state !== 'live' || !isOpen || !this.of(name).at(-1).isOpen) return false
    const citers = this.citers(name)
    if (citers.length > 0) return citers.some((each) => this.opens(each))
    return name !== 'file' && made.every((each) => this.opens(each))
  }

  isLeftOver({ name, state, made }) {
    const isErased = (each) => each.state === 'erased'
    const citers = this.citers(name)
    if (state === 'erased') return false
    return made.some(isErased) || (citers.length > 0 && citers.every(isErased))
  }

  get newest() {
    return this.versions.filter((each) => this.of(each.name).at(-1) === each)
  }
}

t.test('decisions, key releases, watches and erasures follow the model', async (t) => {
  const step = fc.record({
    kind: fc.constantFrom(...'message message write file relabel withdraw erase sweep'.split(' ')),
    facts: fc.subarray(FACTS, { minLength: 1 }),
    cites: fc.subarray(FILES),
    closing: fc.constantFrom({}, {}, {}, { confidentiality: 'R' }, { tags: ['refused'] }),
  })
  const seen = { open: 0, closed: 0, swept: 0, watched: 0 }
  const play = (isDivided, steps) => {
    const { world, charts, records, relabel } = worldOf({ isDivided })
    world.grant()
    world.direct([ruleOf('deny', { actors: [person(world.doctor)], filters: [tagged('refused')] })])
    const model = new Model()
    const add = (name, changes) =>
      model.versions.push({ name, state: 'live', isOpen: true, made: [], cites: [], ...changes })
    const isOpen = (closing) => Object.keys(closing).length === 0
    const write = ({ facts, cites, closing }) => {
      add(facts[0], { cites, isOpen: isOpen(closing) })
      return { name: facts[0], cites, ...closing }
    }
    const close = (name, state) => {
      for (const each of model.of(name)) if (each.state !== 'erased') each.state = state
    }
    const moves = {
      write: (drawn) => world.store([write(drawn)]),
      message(drawn) {
        const changed = write(drawn)
        const name = `message ${world.revision}`
        const made = drawn.facts.filter((each) => model.of(each).length > 0)
        add(name, { made: made.map((each) => model.of(each).at(-1)) })
        world.store([changed, { name, made, tags: ['message'] }])
      },
      file({ cites: [name = 'file'] }) {
        add(name)
        world.store([{ name, is: name }])
      },
      relabel({ facts: [name], closing }) {
        const newest = model.of(name).at(-1)
        if (newest === undefined) return
        newest.isOpen = isOpen(closing)
        // The citations are left out: those that it was stored with still count.
        relabel({ name, ...closing })
      },
      withdraw({ facts: [name] }) {
        charts('withdraw', { ...records(name), reason: 'duplicate' })
        close(name, 'withdrawn')
      },
      erase({ facts: [name] }) {
        charts('erase', records(name), world.patient)
        close(name, 'erased')
      },
      sweep() {
        for (const each of model.newest) {
          const code = charts('eraseLinked', records(each.name))
          assert.equal(code, model.isLeftOver(each) ? 'OK' : 'RECORD_NOT_LEFT_OVER', each.name)
          if (code === 'OK') close(each.name, 'erased')
          seen.swept += Number(code === 'OK')
        }
      },
    }
    const use = { ...world.requestArgs(), requester: world.doctor.account }
    let watch
    let before = { names: [] }
    for (const drawn of steps) {
      moves[drawn.kind](drawn)
      const open = model.newest.filter((each) => model.opens(each))
      const names = open.map(({ name }) => name).sort()
      const outcome = world.ask()
      assert.deepEqual(world.named(outcome, world.names).sort(), names)
      if (before.outcome !== undefined) {
        const holds = before.open.every((each) => model.opens(each))
        assert.equal(world.recheck(before.outcome) === 'ok', holds)
      }
      const count = watch?.changes.length
      if (watch?.advance(world.state, world.timeMs)) {
        for (const name of before.names.filter((each) => !names.includes(each))) {
          assert.ok(watch.changes.slice(count).includes(toHex(world.recordId(name))), name)
          seen.watched += Number(!FACTS.includes(name))
        }
      } else watch = ReadSessionWatch.start(world.state, use, world.timeMs)
      watch.hold(outcome.entries, authorityFor(sourcesAt(world.reader, world.timeMs), use))
      before = { names, open, outcome }
    }
    for (const { name } of model.newest.filter((each) => !FACTS.includes(each.name))) {
      const isPermit = world.askOne(world.recordId(name)).decision.decision === 'permit'
      assert.equal(isPermit, before.names.includes(name), name)
      seen[isPermit ? 'open' : 'closed']++
    }
    const byVolumes = () => world.walk().flatMap((page) => world.named(page, world.names))
    if (isDivided && world.revision > 0) assert.deepEqual(byVolumes().sort(), before.names)
    assert.equal(world.reader.get(alarmCounts, 1) ?? 0, 0)
  }
  const steps = fc.array(step, { minLength: 14, maxLength: 14 })
  await fc.assert(fc.property(fc.boolean(), steps, play), { seed: 58, numRuns: 24 })
  t.ok(
    Object.values(seen).every((count) => count > 5),
    JSON.stringify(seen),
  )
})

t.test('a permit for one code does not open the message, and two permits may', async (t) => {
  const { world } = worldOf()
  const message = { name: 'message', tags: ['sodium'], made: ['a', 'b'] }
  world.store([{ name: 'a', tags: ['sodium'] }, { name: 'b', tags: ['lithium'] }, message])
  world.grant({ requires: [[tagOf('sodium')]] })
  t.same(world.reads(), ['a'])
  const second = world.grant({ requires: [[tagOf('lithium')]] })
  const permit = world.askOne(world.recordId('message'))
  t.equal(world.recheck(permit), 'ok')
  world.revoke(second)
  t.same(world.recheck(permit), { gone: 'ENTRY_CLOSED' })
})

t.test('what cannot be judged stays closed to all but the patient', async (t) => {
  const { world } = worldOf()
  world.grant()
  world.store([
    'a',
    { name: 'partly listed', made: ['a', 'unknown'] },
    { name: 'uncited', is: 'file' },
  ])
  world.store([
    { name: 'x', made: ['y'] },
    { name: 'y', made: ['x'] },
  ])
  t.same(world.reads(), ['a'])
  t.same(world.reads(world.patient), ['a', 'partly listed', 'uncited'])
})

t.test('the operator key cannot destroy a record quietly by linking it', async (t) => {
  const { world, charts, records, stateOf, relabel } = worldOf()
  world.store([
    { name: 'gone', cites: ['c', 'shared'] },
    'a',
    'b',
    'c',
    { name: 'lone', is: 'drug' },
  ])
  world.store([
    { name: 'shared', is: 'file' },
    { name: 'letter', cites: ['shared'] },
  ])
  charts('erase', records('gone'), world.patient)
  relabel({ name: 'a', made: ['gone'] }, { name: 'c', is: 'file' }, 'letter')
  relabel({ name: 'gone', cites: ['lone'] })
  world.store([{ name: 'b', made: ['gone'] }])
  for (const [at, name] of ['a', 'b', 'c', 'lone'].entries()) {
    t.equal(charts('eraseLinked', records(name)), 'OK')
    t.same([stateOf(name), world.reader.get(alarmCounts, 1)], ['withdrawn', at + 1], name)
  }
  t.equal(charts('eraseLinked', records('shared')), 'RECORD_NOT_LEFT_OVER')
})

t.test('nor by a decoy under the name of a tag, or a first version of its own', async (t) => {
  const { world, charts, records, stateOf } = worldOf()
  const common = new Uint8Array(16)
  const decoy = idInChart(world.patient.account, common)
  world.store(['a', 'gone', { name: 'decoy', record: decoy }])
  world.store([
    { name: 'message', tags: [common], made: ['a'] },
    { name: 'b', made: ['gone'] },
  ])
  world.store(['b'])
  charts('erase', { records: [decoy, world.recordId('gone')] }, world.patient)
  for (const name of ['message', 'b']) {
    charts('eraseLinked', records(name))
    t.equal(stateOf(name), 'withdrawn', `the erasure of ${name} waits`)
  }
})

t.test('citers that count for nothing are still paid for', async (t) => {
  const { world } = worldOf()
  world.grant()
  world.store(range(200, 'own').map((name) => ({ name, internal: true, cites: ['file'] })))
  world.store([{ name: 'file', is: 'file' }])
  let units = 0
  const sources = { ...sourcesAt(world.reader, world.timeMs), charge: (more) => (units += more) }
  const authority = authorityFor(sources, {
    ...world.requestArgs(),
    requester: world.doctor.account,
  })
  t.equal(
    authority.groundFor(readChart(world.reader, world.patient.account).entries.at(-1)),
    undefined,
  )
  t.ok(units > 200 * 16)
})

t.test('a drug is found by its oldest citer, however many followed', async (t) => {
  const { world, charts, records } = worldOf({ isDivided: true })
  world.grant()
  world.store([
    { name: 'drug', is: 'drug' },
    { name: 'first', cites: ['drug'] },
  ])
  for (const name of range(40, 'dose'))
    world.store([{ name, cites: ['drug'], confidentiality: 'R' }])
  const decision = () => world.askOne(world.recordId('drug')).decision.decision
  t.equal(decision(), 'permit')
  charts('withdraw', { ...records('first'), reason: 'duplicate' })
  t.equal(decision(), 'deny')
  const tags = range(513, 'file').map((name) => linkTag('citation', tagOf(name)))
  t.equal(world.store([{ name: 'list', tags }]), 'PACK_INVALID')
})

t.test('documents that list more than one decision can judge come on several pages', async (t) => {
  const { world } = worldOf({ isDivided: true, volumeBytes: 500_000 })
  world.grant()
  const documents = range(4, 'document')
  const lists = documents.map((name) => range(1500, name))
  for (let at = 0; at < 6000; at += 500) world.store(lists.flat().slice(at, at + 500))
  documents.forEach((name, at) => t.equal(world.store([{ name, made: lists[at] }]), 'OK'))
  const keys = documents.map((name) => world.recordId(name).subarray(0, 16))
  const pages = [...world.pages(world.doctor, { selection: { keys } })]
  t.same(
    pages.flatMap((page) => world.named(page, documents)),
    documents,
  )
  t.ok(pages.length > 1)
})

t.test('an earlier version opens only with the records that it names', async (t) => {
  for (const isDivided of [false, true]) {
    const { world, charts, records } = worldOf({ isDivided })
    world.grant()
    const order = { name: 'order', tags: ['order'] }
    world.store([{ name: 'diagnosis', tags: ['refused'] }, order])
    const record = world.recordId('order')
    const limit = (upTo, name) => {
      const named = [world.recordId(name).subarray(0, 16)]
      return charts('limitVersions', { limits: [{ record, upTo, named }] })
    }
    const opens = (version, actor) =>
      world.askOne(record, { version }, actor).decision.decision === 'permit'
    t.equal(limit(2, 'diagnosis'), 'RECORD_UNKNOWN')
    world.direct([ruleOf('deny', { actions: ['collect'], filters: [tagged('order')] })])
    t.equal(world.store([order]), 'COLLECTION_REFUSED')
    t.equal(limit(1, 'missing'), 'OK')
    t.ok(opens(1), 'a limit never binds the newest version')
    t.same([world.store([order]), world.store([order])], ['OK', 'COLLECTION_REFUSED'])
    t.same([opens(1), opens(1, world.patient)], [false, true])
    limit(1, 'diagnosis')
    t.ok(opens(1))
    world.direct([ruleOf('deny', { actors: [person(world.doctor)], filters: [tagged('refused')] })])
    t.same([opens(1), opens(2), opens(1, world.patient)], [false, true, true])
    charts('erase', records('diagnosis'), world.patient)
    t.same([opens(1, world.patient), opens(2)], [false, true])
  }
})
