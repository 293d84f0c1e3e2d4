// What a patient is told about linked records, against what the contracts then close and destroy.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { explainErasures } from '../../client/links/follow-ups.ts'
import { previewErasure } from '../../client/links/preview-erasure.ts'
import { withIncluded } from '../../client/directives/included.ts'
import { recordLabels } from '../../client/directives/record-labels.ts'
import { closedByLinks } from '../../client/links/opening.ts'
import { followUpNotices } from '../../client/notices/follow-ups.ts'
import { compileSharing, includedAt } from '../../client/portal/sharing/choices.ts'
import { findLeftOut } from '../../client/portal/sharing/left-out.ts'
import { readChart } from '../../contracts/charts/read.ts'
import { heads } from '../../contracts/charts/tables.ts'
import { listRows } from '../../node/api/charts/chart-rows.ts'
import { mergedWith } from '../../node/charts/merged-accounts.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { chartHead } from '../../primitives/calls/charts/chart-log.ts'
import { LABEL_KINDS } from '../../primitives/calls/charts/pack-labels.ts'
import { encode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import { ConsentWorld } from '../helpers/worlds/consent-world.ts'
import { mergeScene } from '../helpers/scenes/merge-scene.ts'

const FACTS = ['a', 'b', 'c']
const DOCUMENTS = ['letter', 'message', 'summary', 'file']
const NAMES = [...FACTS, ...DOCUMENTS, 'drug']
const without = (all, some) => all.filter((each) => !some.includes(each)).sort()

const cites = fc.subarray(['file', 'drug'])
const made = fc.subarray([...FACTS, 'letter'], { minLength: 1 })
const entry = (name, links) => fc.record(links).map((drawn) => ({ name, ...drawn }))
const linkedEntries = fc.tuple(
  ...FACTS.map((name) => entry(name, { cites })),
  entry('letter', { cites, made: fc.subarray(FACTS, { maxLength: 1 }) }),
  entry('message', { made }),
  entry('summary', { made, cites }),
  ...['file', 'drug'].map((name) => fc.constant({ name, is: name })),
)

/** A client whose node serves the logs of `world`, each to its own account. */
function clientOf(world, { account: id } = world.patient, protocol = 4) {
  return {
    signer: (account = { id }) => account,
    call: async () => ({ protocol }),
    async callSigned(_method, { subject: hex, from }, { account = { id } }) {
      if (toHex(account.id) !== hex) throw new SteleError({ code: 'RPC_NOT_FOUND', message: hex })
      const subject = fromHex(hex)
      return {
        head: toHex(encode(chartHead, world.reader.get(heads, subject))),
        rows: listRows(world.reader, subject, from, false),
        merged: mergedWith(world.reader, subject).map(toHex),
      }
    },
  }
}

const namesIn = (world, listed) =>
  listed
    .map(({ subject, record }) =>
      NAMES.find((name) => toHex(world.recordId(name, subject)) === toHex(record)),
    )
    .sort()

function close(world, call, name, { by = world.hospital } = {}) {
  const records = [world.recordId(name)]
  const reason = call === 'withdraw' && { reason: 'duplicate' }
  return world.send(by, 'charts', call, { subject: world.patient.account, records, ...reason })
}

t.test('the preview lists what closes, and what the custodian may then destroy', async (t) => {
  const seen = { erased: 0, closed: 0, staying: 0 }
  async function play(entries, steps) {
    const world = new ConsentWorld()
    const client = clientOf(world)
    world.store([...entries, 'unlinked'])
    const sweeps = []
    for (const [call, name] of steps) {
      const before = world.reads(world.patient)
      if (!before.includes(name)) continue
      const preview = await previewErasure(client, [world.recordId(name)])
      for (const list of Object.keys(seen)) seen[list] += preview[list].length
      close(world, call, name, call === 'erase' ? { by: world.patient } : {})
      const after = world.reads(world.patient)
      assert.deepEqual(namesIn(world, preview.closed), without(before, [name, ...after]))
      assert.deepEqual(without(namesIn(world, preview.staying), after), [])
      const again = await previewErasure(client, [world.recordId(name)])
      assert.deepEqual(namesIn(world, again.closed), namesIn(world, preview.closed))
      const closed = closedByLinks([readChart(world.reader, world.patient.account)])
      assert.ok(preview.closed.every(({ record }) => closed.has(toHex(record))))
      assert.ok(!after.some((each) => closed.has(toHex(world.recordId(each)))))
      if (call === 'withdraw') continue
      // Each name comes after all that it can depend on, so one pass finds every leftover.
      const swept = NAMES.map((each) => ({ each, ...close(world, 'eraseLinked', each) })).filter(
        ({ code }) => code === 'OK',
      )
      assert.deepEqual(namesIn(world, preview.erased), swept.map(({ each }) => each).sort())
      sweeps.push(...swept.map(({ id }) => toHex(id)))
    }
    const followUps = (await explainErasures(client)).filter(({ isFollowUp }) => isFollowUp)
    assert.deepEqual(
      followUps.map(({ id }) => toHex(id)),
      sweeps,
    )
  }
  const step = fc.tuple(fc.constantFrom('erase', 'erase', 'withdraw'), fc.constantFrom(...NAMES))
  const steps = fc.array(step, { minLength: 5, maxLength: 5 })
  await fc.assert(fc.property(linkedEntries, steps, play), { seed: 58, numRuns: 20 })
  t.ok(
    Object.values(seen).every((count) => count > 10),
    JSON.stringify(seen),
  )
})

t.test('links cross merged accounts, and one that is unread may cite any file', async (t) => {
  const { world, claimed, mergeAgreed } = mergeScene()
  const [own, other] = ['own', 'other'].map(claimed)
  mergeAgreed(own, other)
  const cited = ['file', 'drug'].map((name) => ({ name, is: name }))
  world.store([{ name: 'a', cites: ['file', 'drug'] }, ...cited], { subject: own.account })
  const later = [
    { name: 'b', cites: ['drug'] },
    { name: 'message', made: ['a', 'b'] },
  ]
  world.store(later, { subject: other.account })
  const records = [world.recordId('a', own.account)]
  const accounts = [{ id: other.account }]
  const whole = await previewErasure(clientOf(world, own), records, { accounts })
  t.same(namesIn(world, whole.erased), ['file', 'message'])
  t.same(namesIn(world, whole.staying), ['b', 'drug'])
  const part = await previewErasure(clientOf(world, own), records)
  t.same([part.erased, part.unread.map(toHex)], [[], [toHex(other.account)]])
  const early = await previewErasure(clientOf(world, own, 3), records, { accounts })
  t.same([early.hasLinks, early.erased], [false, []], 'before the vote, nothing else goes')
})

t.test("a notice tells a follow-up from the hospital's own erasure", async (t) => {
  const world = new ConsentWorld()
  const subject = world.patient.account
  world.store(['a', 'b', 'message', { name: 'summary', made: ['b'] }])
  close(world, 'erase', 'a', { by: world.patient })
  world.store([{ name: 'message', made: ['a'] }])
  const erasures = [close(world, 'eraseLinked', 'message'), close(world, 'erase', 'summary')]
  close(world, 'erase', 'b', { by: world.patient })
  const notices = erasures.map(({ id }) => ({ subject, event: { erasure: id } }))
  const found = await followUpNotices(clientOf(world), notices, {}, (_, lookUp) => lookUp())
  t.same([...found], [notices[0]])
})

t.test('a sharing names the documents that links close, and can include each', async (t) => {
  const seen = { included: 0, withOthers: 0, orphans: 0 }
  async function play(entries, sensitive) {
    const world = new ConsentWorld()
    const patient = world.patient.account
    const tags = createTagDictionary(world.fresh())
    const labelled = entries.map((each) => ({
      ...each,
      tags: tags.padding(world.recordId(each.name)).slice(0, 1),
      confidentiality: sensitive.includes(each.name) ? 'R' : 'N',
    }))
    const stored = [...labelled, 'unlinked']
    world.store(stored, { labels: { ...world.labels(stored), kinds: [...LABEL_KINDS] } })
    const resources = NAMES.map((name) => {
      const resourceType = DOCUMENTS.includes(name) ? 'DocumentReference' : 'Condition'
      const bytes = Buffer.from(JSON.stringify({ resourceType, title: name }))
      return { record: world.recordId(name), subject: patient, source: {}, descriptor: {}, bytes }
    })
    const { account } = world.doctor
    const own = {
      patient,
      tags,
      others: [],
      requester: { account, member: 2, groups: [] },
      labels: await recordLabels(clientOf(world), { patient }),
      chart: readChart(world.reader, patient),
    }
    const choices = { grantee: { account }, topics: [], purpose: 'TREAT', until: '2099-01-01' }
    const nowMs = Number(world.timeMs)
    function opened(included) {
      const base = compileSharing(choices, tags, nowMs)
      const { id } = world.direct(withIncluded(base, includedAt({ included }, patient)).rules)
      const names = world.reads()
      world.revoke(id)
      return names
    }
    const leftOut = findLeftOut(resources, [own], choices, nowMs)
    assert.deepEqual(leftOut.map(({ name }) => name).sort(), without(DOCUMENTS, opened([])))
    for (const { name, include, alsoOpens, isOrphan } of leftOut) {
      const names = opened(include)
      assert.equal(names.includes(name), !isOrphan, name)
      const exposed = names.filter((each) => sensitive.includes(each))
      assert.deepEqual(without(exposed, [name]), alsoOpens.toSorted())
      seen[isOrphan ? 'orphans' : alsoOpens.length > 0 ? 'withOthers' : 'included']++
    }
  }
  const uncited = NAMES.map((name) => ({ name, ...(name === 'file' && { is: name }) }))
  const property = fc.property(linkedEntries, fc.subarray(NAMES), play)
  await fc.assert(property, { seed: 58, numRuns: 20, examples: [[uncited, []]] })
  t.ok(
    Object.values(seen).every((count) => count > 0),
    JSON.stringify(seen),
  )
})
