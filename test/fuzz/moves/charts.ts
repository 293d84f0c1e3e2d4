// Records in both formats, their corrections and erasure, and the recovery of a custodian.
import { packLabelsOf } from '../../../client/packs/plan-packs.ts'
import * as tables from '../../../contracts/charts/tables.ts'
import { records } from '../../../contracts/records/tables.ts'
import * as charts from '../../../primitives/calls/charts/charts.ts'
import { storageReceiptBytes } from '../../../primitives/calls/index.ts'
import { idInChart } from '../../../primitives/calls/charts/pack-labels.ts'
import { releaseQuorum } from '../../../primitives/signed-head.ts'
import { sectionOf, tagOf } from '../../helpers/contract-world.ts'
import { times } from '../draw.ts'
import { DAY, same } from '../scene.ts'
import { anyOf, institution, lead, often, patient, recent } from './choices.ts'

export const TAGS = ['a', 'b', 'c', 'd'].map(tagOf)
export const CLASSES = ['clinical', 'clinical', 'summary', 'imaging']
export const level = (d) => d.of('U', 'M', 'N', 'N', 'N', 'R', 'V')

export const entryOf = (d, record) => ({
  record,
  tags: d.some(TAGS, 0.4),
  class: d.of(...CLASSES),
  confidentiality: level(d),
  summary: d.chance(0.5),
  internal: d.chance(0.04),
})

export const labelsOf = (d, entries) =>
  packLabelsOf(entries, d.chance(0.8) ? ['type', 'topic'] : ['type'], d)

export const recordsOf = (s, subject) => s.all('record').filter((each) => each.subject === subject)
export const revisionOf = (s, subject) => s.reader.get(tables.heads, subject.id)?.revision ?? 0

export function dealingOf(s, d, pack, number) {
  const threshold = releaseQuorum(s.roster.nodes.length)
  const root = d.bytes()
  const message = charts.shareReceiptBytes(s.chain, pack, { number, threshold }, root)
  const holders = s.signedByNodes(() => message).map((each) => ({ ...each, root }))
  return { number, threshold, holders }
}

export function packOf(s, d, subject, entries, changes = {}) {
  const pack = idInChart(subject.id, d.bytes(16))
  const blob = { blob: d.bytes(), size: 1000n }
  const args = {
    subject: subject.id,
    revision: revisionOf(s, subject),
    import: { id: d.bytes(16), part: 0, last: true },
    pack,
    root: d.bytes(),
    ...blob,
    files: [],
    slots: entries.map((_, at) => at),
    labels: labelsOf(d, entries),
    originals: [],
    receipts: s.signedByNodes(() => storageReceiptBytes(s.chain, pack, 1, [blob])),
    dealing: dealingOf(s, d, pack, 1),
    ...changes,
  }
  function done() {
    s.add('pack', { name: `pack-${s.step}-${subject.name}`, id: pack, subject })
    for (const [at, { record: id }] of entries.slice(0, 6).entries()) {
      const isKnown = recordsOf(s, subject).some((each) => same(each.id, id))
      if (!isKnown) s.add('record', { name: `record-${s.step}-${subject.name}-${at}`, id, subject })
    }
  }
  return { call: 'charts.registerPack', by: s.custodian(subject), args, done }
}

export const newEntries = (d, subject, count) =>
  times(count, () => entryOf(d, idInChart(subject.id, d.bytes(16))))

const formatOne = (s, { id }) => s.reader.get(records, id)

/** Some records of one chart, at least one. */
function someRecords(s, d) {
  const subject = patient(s, d)
  const own = recordsOf(s, subject)
  return { subject, ids: [...new Set(times(1 + d.below(2), () => d.pick(own).id))] }
}

export const storing = {
  'records.register'(s, d) {
    const subject = patient(s, d)
    const old = recordsOf(s, subject).filter((each) => formatOne(s, each))
    const before = old.length > 0 && d.chance(0.4) ? d.pick(old) : undefined
    const record = before?.id ?? d.bytes()
    const version = before ? formatOne(s, before).latest + 1 : 1
    const labels = () => ({ class: d.of(...CLASSES), confidentiality: level(d) })
    const sections = times(2, (at) => sectionOf(`${s.step} ${at}`, d.some(TAGS), labels()))
    const activity = before ? d.of('correct', 'correct', 'append') : 'create'
    const provenance = { activity, author: TAGS[0], source: TAGS[0], recordedAt: s.now }
    const receipts = s.signedByNodes(() => storageReceiptBytes(s.chain, record, version, sections))
    const by = s.custodian(subject)
    return {
      by,
      args: {
        record,
        version,
        subject: subject.id,
        sections,
        custodians: [by.member],
        provenance,
        receipts,
      },
      done: () => before ?? s.add('record', { id: record, subject }),
    }
  },
  'charts.registerPack': often(2, (s, d) => {
    const subject = d.chance(0.9) ? patient(s, d) : institution(s, d)
    const again = d.some(recordsOf(s, subject).slice(0, 12), 0.15)
    const entries = [
      ...newEntries(d, subject, 1 + d.below(3)),
      ...again.map(({ id }) => entryOf(d, id)),
    ]
    const originals = again
      .filter((each) => formatOne(s, each))
      .map((each) => ({ record: each.id, latest: formatOne(s, each).latest }))
    const pending = s.reader.get(tables.heads, subject.id)?.pending
    const part = { id: pending?.import ?? d.bytes(16), part: pending?.packs.length ?? 0 }
    return packOf(s, d, subject, entries, { originals, import: { ...part, last: d.chance(0.85) } })
  }),
  'charts.relabel'(s, d) {
    const { subject, ids } = someRecords(s, d)
    const labels = labelsOf(
      d,
      ids.map((id) => entryOf(d, id)),
    )
    const args = { subject: subject.id, revision: revisionOf(s, subject), labels }
    return { by: s.custodian(subject), args }
  },
  'charts.limitVersions': often(0.5, (s, d) => {
    const { subject, ids } = someRecords(s, d)
    const named = ids.slice(1).map((id) => id.subarray(0, 16))
    const limits = [{ record: ids[0], upTo: d.below(3), named }]
    return { by: s.custodian(subject), args: { subject: subject.id, limits } }
  }),
  'charts.deal': often(0.5, (s, d) => {
    const { id: pack, subject } = d.pick(s.all('pack'))
    const number = (s.reader.get(tables.dealings, pack)?.current.number ?? 0) + 1
    const dealings = [{ pack, dealing: dealingOf(s, d, pack, number) }]
    return { by: s.custodian(subject), args: { dealings } }
  }),
  'charts.acceptLoss': often(0.5, (s, d) => {
    const { id: pack, subject } = d.pick(s.all('pack'))
    const number = s.reader.get(tables.dealings, pack)?.current.number ?? 1
    const args = { pack, dealing: d.chance(0.7) ? number : null, slots: [d.below(512)] }
    return { by: s.custodian(subject), args }
  }),
  'charts.setAuditors': often(0.5, (s, d) => {
    const by = institution(s, d)
    const own = s.accounts('auditor').filter(({ member }) => member === by.member)
    return { by, args: { auditors: d.some(own.slice(0, 8)).map(({ id }) => id) } }
  }),
}

const erasure = (s, d, subject, args) => ({
  by: d.chance(0.4) ? subject : s.custodian(subject),
  args: { subject: subject.id, ...args },
  done({ id, events: { erasureAnnounced } }) {
    s.add('erasure', { id, subject })
    if (erasureAnnounced) s.expect(erasureAnnounced.dueMs)
  },
})

const waitingErasure = (s, d) =>
  recent(s, d, 'erasure', ({ id }) => s.reader.get(tables.announced, id)?.state === 'waiting')

export const erasing = {
  'charts.completeErasure': (s, d) => ({
    by: institution(s, d),
    args: { erasure: waitingErasure(s, d).id },
  }),
  'charts.decideErasure'(s, d) {
    const { id, subject } = waitingErasure(s, d)
    const by = s.custodian(subject)
    const decision = d.of('undo', 'undo', 'skip-delay')
    const signature = s
      .governanceKey(by.member)
      .sign(charts.erasureDecisionBytes(s.chain, id, decision))
    return { by, args: { erasure: id, decision, signature } }
  },
  'charts.withdraw'(s, d) {
    const { subject, ids } = someRecords(s, d)
    const args = { subject: subject.id, records: ids, reason: 'duplicate' }
    return {
      by: s.custodian(subject),
      args,
      done: ({ id }) => s.add('withdrawal', { id, subject }),
    }
  },
  'charts.reopen'(s, d) {
    const { id, subject } = recent(s, d, 'withdrawal')
    const others = s.all('withdrawal').filter((each) => each.subject === subject && each.id !== id)
    const withdrawals = [id, ...d.some(others, 0.2).map((each) => each.id)]
    const by = s.custodian(subject)
    const message = charts.reopeningBytes(s.chain, subject.id, withdrawals)
    const signature = s.governanceKey(by.member).sign(message)
    return { by, args: { subject: subject.id, withdrawals, signature } }
  },
  'charts.erase': often(2, (s, d) => {
    const { subject, ids } = someRecords(s, d)
    return erasure(s, d, subject, { records: ids })
  }),
  'charts.eraseAll': often(0.4, (s, d) => erasure(s, d, d.pick(s.accounts('patient')), {})),
  'charts.confirmErasure'(s, d) {
    const { id } = recent(s, d, 'erasure')
    const receipts = d.some(s.signedByNodes(() => charts.erasureReceiptBytes(s.chain, id)))
    return { by: institution(s, d), args: { erasure: id, own: d.chance(0.5), receipts } }
  },
}

const recoveryNumber = (s, { member }) => s.reader.get(tables.recoveries, member)?.number ?? 0

export const custody = {
  'charts.startRecovery'(s, d) {
    const subject = anyOf(s, d, 'patient')
    const by = s.custodian(subject)
    const number = recoveryNumber(s, by) + 1
    const key = d.bytes()
    const message = charts.keyRecoveryBytes(s.chain, by.member, number, key)
    function done() {
      lead(s, by, subject, 'HOPERAT', 'recovery').readerKey = key
      s.expect(s.now + DAY)
    }
    return { by, args: { number, key, signature: s.governanceKey(by.member).sign(message) }, done }
  },
  'charts.endRecovery': often(0.4, (s, d) => {
    const by = d.prefer(s.accounts('institution'), (each) => recoveryNumber(s, each) > 0)
    return { by, args: { number: recoveryNumber(s, by) } }
  }),
  'charts.voteSuccessor': often(3, (s, d) => {
    const departed = d.pick([...s.facts.departed])
    const successor = d.chance(0.9) ? s.roster.members[0] : institution(s, d).member
    const by = institution(s, d)
    const signature = s
      .governanceKey(by.member)
      .sign(charts.successionBytes(s.chain, departed, successor))
    return { by, args: { departed, successor, signature } }
  }),
}
