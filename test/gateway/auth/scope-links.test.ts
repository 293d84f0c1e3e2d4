// A limit outside the ledger must follow links as the ledger does. So each case compares it with what
// the contracts open to a reader whom the patient has refused the same records.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { readChart } from '../../../contracts/charts/read.ts'
import { Listing } from '../../../gateway/fhir/read/listing.ts'
import { ScopeLinks } from '../../../gateway/fhir/read/scope-links.ts'
import { versionLinks } from '../../../node/charts/version-links.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { historyOf, recordIdOf } from '../../../primitives/calls/charts/chart-log.ts'
import { passesWithLinks } from '../../../primitives/calls/charts/link-needs.ts'
import { hasTag, linkedFold } from '../../../primitives/calls/charts/record-links.ts'
import { ConsentWorld, person, ruleOf, tagged } from '../../helpers/worlds/consent-world.ts'
import { tagOf } from '../../helpers/contract-world.ts'

const FACTS = ['Observation', 'MedicationRequest', 'DocumentReference']
const CITED = { Binary: 'file', Medication: 'drug' }
const TYPES = [...FACTS, ...Object.keys(CITED), 'Composition']
/** A record's name starts with its type. The tag `outside` stands for failing a scope's query. */
const entryOf = (name, { tags = [], ...more } = {}) => ({
  name,
  tags: [name.split(' ')[0], ...tags],
  ...more,
})

/** The gateway's view of what the ledger opens to the doctor now. Each token gives one request. */
function sessionIn(world) {
  const fold = readChart(world.reader, world.patient.account)
  const subject = toHex(fold.subject)
  const entries = world.ask().entries
  const permitted = new Listing(
    entries.map((entry) => {
      const id = toHex(recordIdOf(fold, entry))
      const resourceType = TYPES.find((type) => hasTag(entry, tagOf(type)))
      return { id, format: 2, version: entry.version, descriptor: { id, resourceType }, weight: 1 }
    }),
  )
  const versionOf = (id, version) => historyOf(fold, fromHex(id))[version - 1]
  const session = { fold, permitted, calls: 0, isDown: false }
  session.read = async (barred, isGranular = false) => {
    const admits = (id, version) => !isGranular || !hasTag(versionOf(id, version), tagOf('outside'))
    const inScope = new Listing(permitted.rows.filter(({ id, version }) => admits(id, version)))
    const links = ScopeLinks.of({
      allows: (type) => !barred.includes(type),
      limits: () => isGranular,
      async findLinks(_, versions) {
        session.calls++
        return versionLinks(world.reader, fold.subject, versions)
      },
      chart: () => ({
        isUnsettled: session.isDown,
        rowsInScope: async (ids) =>
          (session.isDown ? [] : ids).flatMap((id) => inScope.byId.get(id) ?? []),
        isVersionInScope: async (id, version) =>
          admits(id, version) && !hasTag(versionOf(id, version), tagOf('refused')),
      }),
    })
    const { rows } = (await links?.narrow(subject, permitted, inScope)) ?? inScope
    return rows
      .filter(({ descriptor }) => !barred.includes(descriptor.resourceType))
      .map(({ id }) => id)
      .sort()
  }
  return session
}

const refuse = (world, tag) =>
  world.direct([ruleOf('deny', { actors: [person(world.doctor)], filters: [tagged(tag)] })])

t.test('scopes and a filter by labels open what the same refusals would', async (t) => {
  const step = fc.record({
    kind: fc.constantFrom('write', 'write', 'original', 'original', 'original', 'withdraw'),
    facts: fc.shuffledSubarray(FACTS, { minLength: 1, maxLength: 2 }),
    cites: fc.subarray(Object.keys(CITED), { maxLength: 1 }),
    tags: fc.constantFrom([], [], [], ['outside'], ['refused']),
  })
  const seen = { open: 0, closed: 0 }
  const play = async (isDivided, steps, barred, isGranular) => {
    const world = new ConsentWorld()
    const subject = world.patient.account
    if (isDivided) world.divide(4096)
    world.grant()
    refuse(world, 'refused')
    world.store([...FACTS, ...Object.keys(CITED)].map((name) => entryOf(name, { is: CITED[name] })))
    for (const [at, { kind, facts, cites, tags }] of steps.entries()) {
      const original = `${at % 2 ? 'Composition' : 'DocumentReference'} ${at}`
      const withdrawal = { subject, records: [world.recordId(facts[0])], reason: 'duplicate' }
      if (kind === 'write') world.store([entryOf(facts[0], { cites, tags })])
      else if (kind === 'withdraw') world.call(world.hospital, 'charts', 'withdraw', withdrawal)
      else world.store([entryOf(original, { made: facts, cites })])
    }
    world.store([entryOf('Observation of susceptibility', { made: ['Observation'] })])
    const session = sessionIn(world)
    // Another token of the same caller must leave nothing behind for this one.
    await session.read(['Claim'], isGranular)
    const served = await session.read(barred, isGranular)
    const { calls, fold } = session
    assert.deepEqual(await session.read(barred, isGranular), served)
    assert.equal(session.calls, calls, 'an unchanged read session is judged once')

    const closing = [...barred, ...(isGranular ? ['outside'] : [])]
    for (const tag of closing) refuse(world, tag)
    const expected = [...sessionIn(world).permitted.byId.keys()].sort()
    assert.deepEqual(served, expected)
    const passes = (entry) => ![...closing, 'refused'].some((tag) => hasTag(entry, tagOf(tag)))
    for (const entry of [...fold.histories.values()].map((history) => history.at(-1))) {
      const id = toHex(recordIdOf(fold, entry))
      const isOpen = expected.includes(id)
      assert.equal(
        passesWithLinks({ chart: linkedFold(fold), entry }, () => [], passes),
        isOpen,
      )
      if (passes(entry) && session.permitted.byId.has(id)) seen[isOpen ? 'open' : 'closed']++
    }
  }
  const steps = fc.array(step, { minLength: 8, maxLength: 8 })
  const inputs = [fc.boolean(), steps, fc.subarray(TYPES, { maxLength: 2 }), fc.boolean()]
  await fc.assert(fc.property(...inputs, play), { seed: 4, numRuns: 60 })
  t.ok(seen.open > 20 && seen.closed > 20, JSON.stringify(seen))
})

t.test('a drug opens by its oldest citer, but not while that is out of reach', async (t) => {
  const world = new ConsentWorld()
  const cites = ['Medication']
  world.grant()
  world.store([entryOf('Medication', { is: 'drug' }), entryOf('MedicationRequest', { cites })])
  world.store(Array.from({ length: 40 }, (_, at) => entryOf(`Observation ${at}`, { cites })))
  const session = sessionIn(world)
  const hasDrug = async (barred) =>
    (await session.read(barred)).includes(toHex(world.recordId('Medication')))
  t.same([await hasDrug([]), session.calls], [true, 0], 'a token for all types asks for no links')
  session.isDown = true
  t.notOk(await hasDrug(['Observation']))
  session.isDown = false
  t.ok(await hasDrug(['Observation']))
})
