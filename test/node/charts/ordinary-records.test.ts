// A record is ordinary by its present labels and links, and only for a reader who may open it.
import t from 'tap'
import { sourcesAt } from '../../../contracts/index.ts'
import { ordinaryAmong } from '../../../node/charts/ordinary-records.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { sectionOf } from '../../helpers/contract-world.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { DAY_MS } from '../../helpers/worlds/chart-world.ts'
import { ConsentWorld, person, ruleOf, tagged } from '../../helpers/worlds/consent-world.ts'

function scene() {
  const world = new ConsentWorld()
  const subject = world.patient.account
  world.divide()
  const spent = { reads: 0 }
  const reader = { get: (...args) => (spent.reads++, world.reader.get(...args)) }
  function ask(actor, ids) {
    const purpose = actor === world.patient ? 'PATRQT' : 'PWATRNY'
    const records = ids.map((id) => ({ record: toHex(id), version: 1, section: 1 }))
    const query = { subject: toHex(subject), purpose, records }
    return ordinaryAmong(sourcesAt(reader, world.timeMs), actor.account, query)
  }
  return {
    world,
    spent,
    ask,
    ordinary: (actor, names) => names.filter((name) => ask(actor, [world.recordId(name)])[0]),
    appoint(level) {
      const actor = world.enroll(1, 'patient', `representative ${level}`)
      const terms = { representative: actor.account, until: world.timeMs + DAY_MS, level }
      world.send(world.patient, 'guardians', 'appointUpTo', { seq: ++world.patient.seq, ...terms })
      return actor
    },
    raise(name, confidentiality) {
      const labels = world.labels([{ name, confidentiality }])
      const args = { subject, revision: world.revision, labels }
      return world.send(world.hospital, 'charts', 'relabel', args).code
    },
  }
}

t.test('a level that has risen counts for her and for each representative', async (t) => {
  const { world, ordinary, appoint, raise } = scene()
  const readers = [world.patient, ...['V', 'R', 'N'].map(appoint)]
  world.store(['plain', 'raised', { name: 'scan', is: 'file' }, { name: 'stray', is: 'file' }])
  world.store([{ name: 'message', made: ['plain', 'raised'] }])
  world.store([
    { name: 'letter', cites: ['scan'] },
    { name: 'closed', confidentiality: 'V' },
  ])
  const names = ['plain', 'raised', 'message', 'scan', 'stray', 'closed', 'unknown']
  for (const reader of readers)
    t.same(ordinary(reader, names), ['plain', 'raised', 'message', 'scan'])
  t.equal(raise('raised', 'R'), 'OK')
  for (const reader of readers) t.same(ordinary(reader, names), ['plain', 'scan'])
  const atR = world.reads(readers[2], { purpose: 'PWATRNY', capacity: 'guardian' })
  t.ok(atR.includes('raised'), 'he may still read it')
})

t.test('a held version is not ordinary once a newer one is sensitive', async (t) => {
  const { world, ordinary } = scene()
  const names = ['corrected', 'raised']
  world.store(names)
  t.equal(world.store(['corrected', { name: 'raised', confidentiality: 'R' }]), 'OK')
  t.same(ordinary(world.patient, names), ['corrected'])
})

t.test('nobody learns anything of a record that he may not read', async (t) => {
  const { world, ordinary, appoint } = scene()
  const representative = appoint('R')
  world.store(['plain', { name: 'refused', tags: ['Secret'] }])
  world.direct([ruleOf('deny', { actors: [person(representative)], filters: [tagged('Secret')] })])
  const names = ['plain', 'refused']
  t.same(ordinary(world.patient, names), names)
  t.same(ordinary(representative, names), ['plain'])
  t.same(ordinary(world.enroll(1, 'patient', 'stranger'), names), [])
  world.grant()
  t.same(ordinary(world.doctor, names), [], 'a consent for treatment is no ground')
})

t.test('a format 1 record goes by its section', async (t) => {
  const { world, ask } = scene()
  const ids = ['N', 'R'].map((confidentiality) => {
    const record = world.fresh()
    const sections = [sectionOf('d'), { ...sectionOf('b'), confidentiality }]
    const args = world.registration(world.patient.account, record, sections)
    t.equal(world.call(world.hospital, 'records', 'register', args).code, 'OK')
    return record
  })
  t.same(ask(world.patient, ids), [true, false])
})

t.test('an answer costs no more in a long chart', async (t) => {
  function readsAfter(messages) {
    const { world, spent, ordinary } = scene()
    for (let at = 0; at < messages; at++) world.store([`result ${at}`])
    t.same(ordinary(world.patient, ['result 3']), ['result 3'])
    return spent.reads
  }
  const short = readsAfter(20)
  const long = readsAfter(bySize({ usual: 200, full: 20_000 }))
  t.ok(long <= 2 * short, `${long} reads against ${short}`)
})
