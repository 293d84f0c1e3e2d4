// The label graph against a plain model, and what a label log survives.
import { randomBytes } from 'node:crypto'
import { closeSync, openSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { deepEqual } from 'node:assert/strict'
import t from 'tap'
import { parseDescriptor } from '../../client/packs/descriptor.ts'
import { divideFile } from '../../custodian/backup/backup-copy.ts'
import { LabelGraph } from '../../custodian-api/labels/graph.ts'
import { itemsOf, labelsOf } from '../../custodian-api/labels/items.ts'
import { readMemo, withMemo } from '../../custodian-api/labels/memo.ts'
import { entryKeyIn, ownNames, qualifierOf } from '../../custodian-api/labels/names.ts'
import {
  decodePatientFile,
  encodePatientFile,
  NO_LABELS,
} from '../../custodian-api/patients/patient-file.ts'
import { toIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { PatientStore } from '../../custodian/patients/patient-store.ts'
import { packLevel } from '../../interop/fhir/import/spread.ts'
import { toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { EncryptedFiles } from '../../storage/encrypted-files.ts'
import { shortFolder } from '../helpers/custodian-door.ts'
import { bySize } from '../helpers/runner/size.ts'
import { toRemnants, withoutRecords } from '../../custodian-api/labels/remnants.ts'
import { levelBlocks, levelsInBlocks } from '../../custodian-api/labels/level-blocks.ts'

const id = (n) => new Uint8Array(32).fill(n)
const subject = id(200)
const MASTER = id(201)
const identity = toIdentity({ names: ['Ana Lima'] })
const verdict = (name, confidentiality = 'R') => ({ name, confidentiality, sensitivities: [] })
const resource = (n, cites = []) => ({
  source: 'ward',
  name: `Condition/${n}`,
  citedAs: [`Condition/${n}`],
  cites,
  storedAt: null,
  keys: [id(n).slice(16)],
})

const remnants = (...items) => itemsOf(toRemnants(labelsOf(items)))

/** Passes every level to every citer, until nothing rises. */
function model(items) {
  const { verdicts, resources } = labelsOf(items)
  const withKey = (key) =>
    resources.filter(({ keys }) => keys.map(toHex).includes(key)).map(({ name }) => name)
  const spellings = (name) => [
    name,
    ...resources
      .filter((each) => withKey(entryKeyIn(name)).includes(each.name))
      .flatMap(ownNames)
      .map((own) => qualifierOf(name) + own),
  ]
  const levels = {}
  const passOn = (name, level) => {
    const given = spellings(name)
    for (const citer of resources) {
      const before = levels[citer.name] ?? 0
      if (
        (before | level) === before ||
        !citer.cites.flatMap(spellings).some((each) => given.includes(each))
      )
        continue
      levels[citer.name] = before | level
      for (const { citedAs } of resources.filter((each) => each.name === citer.name))
        for (const each of citedAs) passOn(each, level)
    }
  }
  for (const each of verdicts) passOn(each.name, packLevel(each))
  return levels
}

t.test('in any order, and in a preview, levels are those of the model', async (t) => {
  const number = fc.nat(5)
  const name = fc
    .tuple(
      fc.constantFrom('', '', 'labelled '),
      fc.oneof(
        number,
        number.map((n) => toHex(id(n))),
      ),
    )
    .map(([word, last]) => `${word}Condition/${last}`)
  const few = (of) => fc.array(of, { maxLength: 2 })
  const item = fc.oneof(
    fc.record({
      name,
      confidentiality: fc.constantFrom('R', 'V'),
      sensitivities: fc.subarray(['ETH', 'HIV']),
    }),
    {
      weight: 3,
      arbitrary: fc
        .tuple(number, few(name), few(name), few(number))
        .map(([n, cites, citedAs, keys]) => ({
          ...resource(n, cites),
          citedAs,
          keys: keys.map((key) => id(key).slice(16)),
        })),
    },
  )
  const byName = (list) => Object.fromEntries(list.map((each) => [each.resource.name, each.level]))
  const property = fc.property(fc.array(item), fc.array(item), (first, second) => {
    const before = model(first)
    const after = model([...first, ...second])
    const graph = new LabelGraph()
    for (const each of first) graph.add(each)
    const preview = LabelGraph.of(labelsOf(second), graph)
    deepEqual(byName(preview.about(labelsOf([...first, ...second]).resources).inherited), after)
    const needs = graph.needs([])
    deepEqual(byName(needs), before)
    for (const each of second) graph.add(each)
    for (const each of needs) graph.settle(each)
    deepEqual(byName(graph.needs(null)), after)
    const risen = Object.entries(after).filter(([key, level]) => before[key] !== level)
    deepEqual(byName(graph.needs([])), Object.fromEntries(risen))

    // An erasure or a refusal changes nothing that a later resource inherits, nor does a tombstone.
    const names = labelsOf([...first, ...second]).resources.flatMap(({ cites }) => cites)
    const passed = (from) => names.map((each) => from.levelUnder([each]))
    const folded = labelsOf([...LabelGraph.of(labelsOf(first)).items()])
    const alone = passed(LabelGraph.of(folded))
    deepEqual(passed(LabelGraph.of(withoutRecords(folded, [id(0), id(1), id(2)]))), alone)
    deepEqual(passed(LabelGraph.of(toRemnants(folded))), alone)
    deepEqual(JSON.stringify(toRemnants(folded)).includes('Condition'), false)
    const blocks = levelBlocks(id(9), graph.closedTerms())
    deepEqual(levelsInBlocks(id(9), blocks, names), passed(graph))
  })
  await t.resolves(fc.assert(property, { seed: 39, numRuns: bySize({ usual: 150, full: 500 }) }))
})

async function open(t, directory = shortFolder(t)) {
  const restart = async () => {
    const store = new PatientStore({ directory }, MASTER)
    await store.start()
    return store
  }
  const store = await restart()
  const folder = join(directory, 'labels', 'files')
  return {
    store,
    restart,
    logs: () => readdirSync(folder).map((name) => join(folder, name)),
    add: (...items) => store.labels.begin({ subject, labels: labelsOf(items), isPreview: false }),
    finish: (...items) => store.labels.finish({ subject, packed: labelsOf(items), others: [] }),
    onDisk: async () => itemsOf(await (await restart()).labels.all(subject)),
  }
}

t.test('a write to a large closed chart appends, and hears only of itself', async (t) => {
  const { store, add, finish, logs } = await open(t)
  const many = Array.from({ length: 3000 }, (_, n) => resource(n, [`Condition/${n - 1}`]))
  await add(verdict('Condition/-1'), ...many)
  await store.labels.settle(subject, await finish(...many))
  const before = readFileSync(logs()[0])
  const next = resource(3000, ['Condition/2999'])
  const inherited = [{ resource: next, level: packLevel(verdict('')) }]
  t.same([await add(next), await finish(next)], [{ inherited, named: [] }, inherited])
  const after = readFileSync(logs()[0])
  t.ok(after.subarray(0, before.length).equals(before) && after.length < before.length + 400)
  store.labels.unsettle()
  t.equal((await finish()).length, 3001)
})

t.test('what no memo holds in full waits for a copy, also after a restart', async (t) => {
  const { add, finish, restart } = await open(t)
  await add(resource(1), resource(2, ['Encounter/1']), resource(3), resource(4))
  await finish(resource(1), resource(2), resource(4))
  await add(verdict('Condition/4'))
  t.same(await (await restart()).labels.read(subject, (state) => state.itemsToCopy(false)), [
    resource(2, ['Encounter/1']),
    resource(3),
    verdict('Condition/4'),
    resource(4),
  ])
})

t.test('a torn append is dropped, and other damage is refused', async (t) => {
  const { add, logs, onDisk } = await open(t)
  await add(resource(1))
  const [path] = logs()
  const { length } = readFileSync(path)
  await add(resource(2, ['a name that makes this frame longer than the next one']))
  const whole = readFileSync(path)
  for (const end of [length, length + 5, length + 30, whole.length - 8]) {
    for (const size of [end, whole.length]) {
      writeFileSync(path, Buffer.concat([whole.subarray(0, end)], size))
      await add(resource(3))
      t.same(await onDisk(), [resource(1), resource(3)])
    }
  }
  for (const at of [1, 10, length - 1]) {
    writeFileSync(path, whole.with(at, whole[at] ^ 1))
    await t.rejects(onDisk(), { code: 'KEY_STORE_DAMAGED' })
  }
})

t.test('an erasure overwrites the old log', async (t) => {
  const { store, add, logs, onDisk } = await open(t)
  await add(verdict('Condition/1'), resource(1), resource(2))
  for (const [erase, rest] of [
    [
      () => store.forgetRecords(subject, [id(1)]),
      [...remnants(verdict('Condition/1')), resource(2), ...remnants(resource(1))],
    ],
    [() => store.erase([subject], t.fail), []],
  ]) {
    const before = readFileSync(logs()[0])
    const old = openSync(logs()[0])
    await erase()
    t.notOk(readFileSync(old).includes(before.subarray(-16)))
    closeSync(old)
    t.same([await onDisk(), itemsOf(await store.labels.all(subject))], [rest, rest])
  }
  t.same(logs(), [])
})

t.test('a lost or damaged log waits for a recovery that reads every memo', async (t) => {
  const { store, add, logs, restart } = await open(t)
  const lacksLabels = async () => (await restart()).labels.beginRecovery(subject, 0)
  t.ok(await lacksLabels())
  await add(resource(1), resource(2))
  t.notOk(await store.forgetRecords(subject, [id(1)]))
  t.ok(await lacksLabels(), 'an interrupted recovery, a write and an erasure do not hide the gap')
  await store.labels.setPartial(subject, false)
  t.notOk(await lacksLabels())
  writeFileSync(logs()[0], readFileSync(logs()[0]).fill(1, 8, 24))
  t.ok(await (await restart()).forgetRecords(subject, [id(2)]))
  await add(resource(3))
  t.ok(await lacksLabels())
})

t.test('an old erasure spares the recovered labels of a later version', async (t) => {
  const { store, onDisk } = await open(t)
  const items = [verdict('Condition/1'), resource(1)]
  await store.labels.beginRecovery(subject, 1000)
  await store.labels.add(subject, labelsOf(items), 'packed')
  await store.forgetRecords(subject, [id(1)], 1000)
  t.same(await onDisk(), items)
  await store.labels.beginRecovery(subject, 2000)
  await store.forgetRecords(subject, [id(1)], 2000)
  t.same(await onDisk(), remnants(...items), 'but not what the log had before the recovery')
})

t.test('the labels of a version 1 file move to the log', async (t) => {
  const directory = shortFolder(t)
  const files = new EncryptedFiles({ directory: join(directory, 'patients') }, MASTER)
  await files.start()
  const labels = labelsOf([verdict('Condition/1'), resource(1)])
  await files.put(subject, encodePatientFile({ identity: toIdentity({}), labels }))
  const { store, add, onDisk } = await open(t, directory)
  await store.claim(subject, identity, 'add')
  t.same(await store.read(subject), { identity, labels })
  const next = resource(2, ['Condition/1'])
  t.equal((await add(next)).inherited.length, 1)
  t.same(decodePatientFile(await files.get(subject)), { identity, labels: NO_LABELS })
  t.same(await onDisk(), [...itemsOf(labels), next])
})

t.test('a memo opens only with the tag key and the note of its own entry', async (t) => {
  const descriptor = utf8Bytes('{"resourceType":"Condition","codes":[]}')
  const plain = { record: id(1), note: id(2), descriptor }
  const items = [verdict('Condition/1'), resource(1, ['Encounter/7'])]
  const seal = (list) => withMemo(plain, list, id(3), { bytes: randomBytes })
  const entry = { ...plain, descriptor: seal(items) }
  t.same(readMemo(entry, id(3)), items)
  t.same(parseDescriptor(entry.descriptor), parseDescriptor(descriptor))
  t.same(readMemo(entry, id(4)), [])
  for (const other of [plain, { ...entry, note: id(4) }, { ...entry, record: id(4) }])
    t.same(readMemo(other, id(3)), [])
  t.equal(seal([verdict(randomBytes(60_000).toString('hex'))]), undefined)
})

t.test('a file too large for one copy is divided', async (t) => {
  const items = [1, 2, 3].map((n) => resource(n))
  const parts = divideFile({ identity, labels: labelsOf(items) }, 200).map(decodePatientFile)
  t.same(
    parts.map(({ labels }) => labels.resources),
    [items.slice(0, 2), items.slice(2)],
  )
})

t.test('merged accounts give the levels that one account would', async (t) => {
  const { store } = await open(t)
  const nameOf = ([n, isRecordId]) => `Condition/${isRecordId ? toHex(id(n)) : n}`
  const row = fc.record({
    account: fc.nat(2),
    isErased: fc.constantFrom(false, false, true),
    cites: fc.array(fc.tuple(fc.nat(5), fc.boolean()).map(nameOf), { maxLength: 2 }),
    level: fc.constantFrom('', '', '', 'R', 'V'),
  })
  const levelsOf = (graph) => graph.needs(null).map((each) => `${each.resource.name} ${each.level}`)
  const property = fc.property(fc.array(row, { minLength: 6, maxLength: 6 }), async (rows) => {
    const accounts = [0, 1, 2].map(() => randomBytes(32))
    const all = []
    for (const [n, { account, cites, level, isErased }] of rows.entries()) {
      const items = [resource(n, cites), ...(level ? [verdict(`Condition/${n}`, level)] : [])]
      all.push(...items)
      await store.labels.add(accounts[account], labelsOf(items), 'unsaved')
      if (isErased) await store.forgetRecords(accounts[account], [id(n)])
    }
    await store.labels.share(accounts)
    const found = accounts.map((each) => store.labels.read(each, ({ graph }) => levelsOf(graph)))
    deepEqual(
      (await Promise.all(found)).flat().sort(),
      levelsOf(LabelGraph.of(labelsOf(all)))
        .filter((line) => !rows[/\d/.exec(line)[0]].isErased)
        .sort(),
    )
  })
  await t.resolves(fc.assert(property, { seed: 40, numRuns: bySize({ usual: 12, full: 40 }) }))
})

t.test('a merged account takes verdicts only on the foreign records that it cites', async (t) => {
  const names = ['Condition/1', 'Condition/3', 'labelled Patient', 'labelled Encounter/4']
  const other = LabelGraph.of(labelsOf(names.map((name) => verdict(name))))
  const own = LabelGraph.of(labelsOf([resource(1), resource(2, names.toSpliced(1, 1))]))
  t.same(own.lacks(other.closedNames()), [verdict('labelled Encounter/4')])
})
