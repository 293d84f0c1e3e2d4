// A chart of several volumes beside a plain model of it, and random changes that go to both.
import assert from 'node:assert/strict'
import { toHex } from '../../../primitives/bytes.ts'
import {
  erasureDecisionBytes,
  keyRecoveryBytes,
  reopeningBytes,
} from '../../../primitives/calls/charts/charts.ts'
import { times } from '../../fuzz/draw.ts'
import { PlainChart } from '../../fuzz/model/plain-chart.ts'
import { ConsentWorld, person, ruleOf, tagged } from '../worlds/consent-world.ts'
import { signerOf, tagOf } from '../contract-world.ts'

const TAGS = ['a', 'b', 'c']
const governance = signerOf('governance 1')

export class ModelledChart extends ConsentWorld {
  model = new PlainChart()
  subject = this.patient.account
  /** Every pack, by hex: `{ id, slots: slot → version }`, with `position` or `sources`. */
  packs = new Map()

  constructor() {
    super()
    const key = this.fresh()
    const signature = governance.sign(keyRecoveryBytes(this.chain, 1, 1, key))
    this.charts('startRecovery', { number: 1, key, signature })
    this.wait(60_000n)
    this.readers = {
      patient: [this.patient, { purpose: 'PATRQT' }],
      doctor: [this.doctor, { purpose: 'TREAT' }],
      stranger: [this.staff('stranger'), { purpose: 'TREAT' }],
      rescuer: [this.staff('rescuer'), { purpose: 'BTG', capacity: 'emergency' }],
      recovery: [this.hospital, { purpose: 'HOPERAT', capacity: 'recovery', readerKey: key }],
    }
  }

  charts(call, args, by = this.hospital) {
    return done(this.send(by, 'charts', call, args))
  }

  closing(names) {
    return { subject: this.subject, records: names.map((name) => this.recordId(name)) }
  }

  /** The versions in the slots of a decision, by the test's own record of where it put them. */
  versionsIn({ opened }) {
    return opened.packs.flatMap(({ pack, slots }) => {
      const known = this.packs.get(toHex(pack))
      assert.ok(known.isServed, 'a decision names only packs that are in use')
      return slots.map((slot) => known.slots.get(slot))
    })
  }
}

function done({ code, id }) {
  assert.equal(code, 'OK')
  return id
}

const labelsOf = (d, name) => ({
  name,
  tags: d.some(TAGS, 0.4),
  class: d.of('clinical', 'clinical', 'imaging'),
  confidentiality: d.of('N', 'N', 'N', 'R', 'V'),
  summary: d.chance(0.15),
})

/** It favours the first records, so that many changes meet on each of them. */
function someNames({ model }, d, fits = () => true) {
  const names = model.names.slice(0, d.of(4, 12, 200))
  const drawn = new Set(times(1 + d.below(3), () => d.of(...names)))
  return [...drawn].filter((name) => name && fits(model.historyOf(name).at(-1)))
}

/** An import with a pack for each of `sizes`. One that is not complete must never show. */
export function store(w, d, sizes, isComplete = true) {
  if (w.model.isClosed) return
  const id = w.fresh(16)
  const first = w.revision
  const parts = sizes.map((size, part) => {
    const corrected = d.chance(0.4) ? someNames(w, d, ({ name }) => !w.model.isWaiting(name)) : []
    const names = [...corrected, ...times(size, (i) => `${w.height}.${i}`)]
    const entries = names.map((name) => ({ ...labelsOf(d, name), internal: d.chance(0.03) }))
    const slots = entries.map((_, i) => (size > 100 ? i : 3 * i + d.below(3)))
    const last = isComplete && part === sizes.length - 1
    const args = w.packArgs(entries, { slots, import: { id, part, last } })
    w.charts('registerPack', args)
    return { ...args, entries, position: first + part }
  })
  if (!isComplete) return
  for (const { pack, position, entries, slots } of parts) {
    const held = new Map(entries.map((each, i) => [slots[i], w.model.add(each, w.height)]))
    w.packs.set(toHex(pack), { id: pack, position, slots: held, isServed: true })
  }
}

function serve(compacted, isServed) {
  compacted.isServed = isServed
  for (const source of compacted.sources) source.isServed = !isServed
}

const isSmall = ({ sources, isTaken, slots }) =>
  !sources && !isTaken && slots.size < 8 && slots.values().some(({ labels }) => !labels.internal)

/** These change where entries are, and nothing in the model. */
export const COMPACTIONS = {
  compact(w, d) {
    const sources = d.some([...w.packs.values()].filter(isSmall), d.of(0.05, 0.15))
    if (sources.length < 2) return
    const versions = sources.flatMap(({ slots }) => [...slots.values()])
    const start = d.below(512)
    const slots = versions.map((_, i) => (start + 77 * i) % 512)
    const plan = { ...w.planArgs(sources.map(({ position }) => position)), slots }
    w.charts('planCompaction', plan)
    const pack = { id: plan.pack, sources, slots: new Map(slots.map((s, i) => [s, versions[i]])) }
    w.packs.set(toHex(pack.id), pack)
    for (const source of sources) source.isTaken = true
    if (d.chance(0.2)) return
    w.charts('activateCompaction', w.activationArgs(pack.id))
    serve(pack, true)
  },
  settleCompaction(w, d) {
    const pack = d.of(...w.packs.values().filter((each) => each.sources && !each.isSettled))
    if (pack === undefined) return
    pack.isSettled = true
    if (pack.isServed && d.chance(0.25)) {
      w.wait(BigInt(w.genesis.parameters.permitMsMax))
      return w.charts('completeCompaction', { pack: pack.id })
    }
    w.charts('undoCompaction', { pack: pack.id })
    serve(pack, false)
    for (const source of pack.sources) source.isTaken = false
  },
}

export const CHANGES = {
  ...COMPACTIONS,
  write: (w, d) => store(w, d, [1]),
  import: (w, d) =>
    store(
      w,
      d,
      times(2 + d.below(3), () => 1 + d.below(4)),
      d.chance(0.8),
    ),
  relabel(w, d) {
    const entries = someNames(w, d).map((name) => labelsOf(d, name))
    w.charts('relabel', { subject: w.subject, revision: w.revision, labels: w.labels(entries) })
    for (const each of entries) w.model.relabel(each, w.height)
  },
  withdraw(w, d) {
    const names = someNames(w, d, (newest) => w.model.isLive(newest))
    if (names.length === 0) return
    w.model.close(w.charts('withdraw', { ...w.closing(names), reason: 'duplicate' }), names, false)
  },
  reopen(w, d) {
    const undone = d.some(
      w.model.closings.filter(({ isErasure }) => !isErasure),
      0.3,
    )
    if (undone.length === 0) return
    const withdrawals = undone.map(({ id }) => id)
    const signature = governance.sign(reopeningBytes(w.chain, w.subject, withdrawals))
    w.charts('reopen', { subject: w.subject, withdrawals, signature })
    for (const each of undone) w.model.undo(each, w.height)
  },
  erase(w, d) {
    const { model, subject } = w
    if (!model.isClosed && d.chance(0.1))
      return model.close(w.charts('eraseAll', { subject }), undefined, true)
    const isOwn = d.chance(0.3)
    const names = someNames(
      w,
      d,
      (each) => !each.isErased && (isOwn || !model.isWaiting(each.name)),
    )
    if (names.length === 0) return
    const id = w.charts('erase', w.closing(names), isOwn ? w.patient : w.hospital)
    if (isOwn) model.erase(names)
    else model.close(id, names, true)
  },
  settleErasure(w, d) {
    const waiting = w.model.closings.filter(({ isErasure }) => isErasure)
    const closing = w.model.isClosed ? waiting.at(-1) : d.of(...waiting)
    if (closing === undefined) return
    const erasure = closing.id
    if (closing.names !== undefined && d.chance(0.5)) {
      w.wait(20_000n)
      w.charts('completeErasure', { erasure }, w.institution(3))
      return w.model.complete(closing)
    }
    const signature = governance.sign(erasureDecisionBytes(w.chain, erasure, 'undo'))
    w.charts('decideErasure', { erasure, decision: 'undo', signature })
    w.model.undo(closing, w.height)
  },
  grant(w, d) {
    const { grants } = w.model
    if (grants.length > d.below(4)) return assert.equal(w.revoke(grants.shift().id), 'OK')
    const level = d.of('N', 'R')
    const tag = d.of(undefined, ...TAGS)
    const id = w.grant({ confidentialityMax: level, requires: tag ? [[tagOf(tag)]] : [] })
    grants.push({ id, level, tag })
  },
  refuse(w, d) {
    const { refusals } = w.model
    if (refusals.length > 0) return assert.equal(w.revoke(refusals.pop().id), 'OK')
    const tag = d.of(...TAGS)
    const rule = ruleOf('deny', { actors: [person(w.doctor)], labels: tagged(tag) })
    refusals.push({ id: done(w.direct([rule])), tag })
  },
  emergency(w, d) {
    const { model, subject } = w
    const send = (call, args) => done(w.send(w.readers.rescuer[0], 'emergency', call, args))
    if (model.emergency?.isFull) {
      w.wait(4n * 3_600_000n)
      model.emergency = undefined
    } else if (model.emergency === undefined) {
      if (!model.isClosed) model.emergency = { id: send('declare', { subject }), isFull: false }
    } else if (d.chance(0.4)) {
      send('extend', { emergency: model.emergency.id })
      model.emergency.isFull = true
    }
  },
}
