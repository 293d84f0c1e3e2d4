// The model's charts. A record has versions, and each version has labels for each of its sections.
import { demand } from '../finding.ts'

export const LEVELS = ['U', 'L', 'M', 'N', 'R', 'V']
const CLASSES = ['clinical', 'summary', 'imaging', 'device', 'claim', 'research', 'genomic']
const DAY = 86_400_000n

export function chartOf(facts, subject) {
  if (!facts.charts.has(subject))
    facts.charts.set(subject, {
      isErased: false,
      records: new Map(),
      slots: new Map(),
      compactions: new Map(),
      pending: [],
      waiting: new Map(),
      withdrawals: new Map(),
    })
  return facts.charts.get(subject)
}

/** The first half of a record's id names it within its chart. */
export function recordOf(chart, id) {
  const record = chart.records.get(id.slice(0, 32))
  return record?.id === id ? record : undefined
}

function labelsAt({ kinds, tags, flags, indexes }, at) {
  return {
    class: CLASSES[flags[at] & 7],
    level: LEVELS[(flags[at] >> 3) & 7],
    isSummary: (flags[at] & 64) !== 0,
    isInternal: (flags[at] & 128) !== 0,
    kinds,
    tags: indexes[at].map((index) => tags[index]),
  }
}

function addVersion(chart, id, version) {
  const key = id.slice(0, 32)
  if (!chart.records.has(key)) chart.records.set(key, { key, id, versions: [] })
  const record = chart.records.get(key)
  const added = { ...version, record, state: 'live', number: record.versions.length + 1 }
  record.versions.push(added)
  return added
}

/** The chart that a call changes. That also ends an import which is not complete. */
function changed(facts, { call, by, member, args: { subject } }, isOpenToPatient = false) {
  const isCustodian =
    facts.accounts.get(by).kind === 'institution' &&
    facts.custodianOf(facts.accounts.get(subject).member) === member
  const isAllowed = isCustodian || (isOpenToPatient && by === subject)
  demand(isAllowed, 'authority', () => `${call} changed a chart that the caller does not keep`)
  const chart = chartOf(facts, subject)
  if (!/registerPack|advanceIndex|Compaction/.test(call)) chart.pending = []
  return chart
}

function close(chart, ids, state) {
  for (const version of ids.flatMap((id) => recordOf(chart, id)?.versions ?? []))
    if (version.state !== 'erased') version.state = state
}

/** Under protocol 3, a withdrawal passes over a record that is closed already. */
function withdraw(facts, sent) {
  const chart = changed(facts, sent)
  const versionsOf = (id) => recordOf(chart, id)?.versions ?? []
  const isOpen = (id) => versionsOf(id).some(({ state }) => state === 'live')
  const ids = sent.args.records.filter((id) => facts.protocol < 3 || isOpen(id))
  chart.withdrawals.set(sent.id, ids.flatMap(versionsOf))
  close(chart, ids, 'withdrawn')
}

/** A version opens when the last withdrawal that closed it is undone. */
function reopen(facts, sent) {
  const { withdrawals } = changed(facts, sent)
  for (const id of sent.args.withdrawals) {
    const versions = withdrawals.get(id)
    demand(withdrawals.delete(id), 'authority', () => 'an undo named no withdrawal in force')
    const closed = new Set([...withdrawals.values()].flat())
    for (const version of versions)
      if (version.state === 'withdrawn' && !closed.has(version)) version.state = 'live'
  }
}

/** `records` is undefined for the whole chart. */
function destroy(chart, records) {
  if (records === undefined) chart.isErased = true
  else close(chart, records, 'erased')
}

/** An erasure that waits closes its records, and keeps their keys. */
export const isWaiting = ({ waiting }, { record }) =>
  [...waiting.values()].some(({ records }) => records?.includes(record.id) ?? true)

/** Under protocol 3, only a patient who has held the keys for 7 days destroys records at once. */
function erase(facts, sent) {
  const chart = changed(facts, sent, true)
  const { subject, records } = sent.args
  const { handedOverMs = -7n * DAY } = facts.accounts.get(subject)
  const isOwn = sent.by === subject && facts.now >= handedOverMs + 7n * DAY
  if (sent.events.erasureAnnounced === undefined) {
    demand(
      facts.protocol < 3 || isOwn,
      'authority',
      () => `${sent.call} destroyed keys with no delay`,
    )
    return destroy(chart, records)
  }
  const isLeft = (id) => recordOf(chart, id)?.versions.some(({ state }) => state !== 'erased')
  const fresh = records?.filter((id) => isLeft(id) && !isWaiting(chart, { record: { id } }))
  chart.waiting.set(sent.id, { records: fresh, dueMs: facts.now + 7n * DAY })
}

function settle(chart, erasure, isFinal) {
  if (isFinal) destroy(chart, chart.waiting.get(erasure).records)
  chart.waiting.delete(erasure)
  chart.pending = []
}

/** Takes a compaction of the caller's from one of the states `from` to `to`. */
function advance(facts, sent, from, to) {
  const { pack } = sent.args
  const [subject, chart] = [...facts.charts].find(([, each]) => each.compactions.has(pack))
  changed(facts, { ...sent, args: { subject } })
  const found = chart.compactions.get(pack)
  demand(from.includes(found.state), 'authority', () => `a ${found.state} compaction became ${to}`)
  return Object.assign(found, { state: to, chart })
}

export const CHART_EFFECTS = {
  'charts.planCompaction'(facts, sent) {
    const { slots, compactions } = changed(facts, sent)
    const logged = [...new Set(slots.values())]
    const versions = logged.filter(({ position }) => sent.args.positions.includes(position))
    const taken = [...compactions.values()].filter(({ state }) => state !== 'undone')
    const isFree = (version) => !taken.some((each) => each.versions.includes(version))
    const isSound = versions.length === new Set(sent.args.slots).size && versions.every(isFree)
    demand(isSound, 'authority', () => 'a compaction lost an entry, or moved one twice')
    compactions.set(sent.args.pack, { state: 'planned', versions, slots: sent.args.slots })
  },
  'charts.activateCompaction'(facts, sent) {
    const found = advance(facts, sent, ['planned'], 'active')
    found.dueMs = facts.now + 7n * DAY
    found.slots.forEach((slot, at) =>
      found.chart.slots.set(sent.args.pack + slot, found.versions[at]),
    )
  },
  'charts.undoCompaction'(facts, sent) {
    const { chart, slots } = advance(facts, sent, ['planned', 'active'], 'undone')
    for (const slot of slots) chart.slots.delete(sent.args.pack + slot)
  },
  'charts.completeCompaction'(facts, sent) {
    const { dueMs } = advance(facts, sent, ['active'], 'final')
    demand(facts.now >= dueMs, 'authority', () => 'a compaction gave up packs within its delay')
  },
  'records.register'(facts, { member, args: { subject, record, sections, provenance } }) {
    const labels = sections.map(({ confidentiality: level, class: coarse, tags }) => ({
      class: coarse,
      level,
      kinds: ['type'],
      tags,
    }))
    const isOwn = member === facts.accounts.get(subject).member
    const isPlain = isOwn && provenance.activity !== 'append'
    addVersion(chartOf(facts, subject), record, { sections: labels, isPacked: false, isPlain })
  },
  'charts.registerPack'(facts, sent) {
    const chart = changed(facts, sent)
    const { part, last } = sent.args.import
    chart.pending = [...(part === 0 ? [] : chart.pending), sent.args]
    if (!last) return
    for (const { subject, pack, slots, labels, originals, ...rest } of chart.pending.splice(0)) {
      const position = rest.revision + rest.import.part
      labels.keys.forEach((key, at) => {
        const original = originals.find(({ record }) => record.startsWith(key))?.record
        const own = labelsAt(labels, at)
        const version = { sections: [own, own], isPacked: true, isPlain: true, position }
        chart.slots.set(
          pack + slots[at],
          addVersion(chart, original ?? key + subject.slice(0, 32), version),
        )
      })
    }
  },
  'charts.relabel'(facts, sent) {
    const { records } = changed(facts, sent)
    sent.args.labels.keys.forEach((key, at) => {
      const newest = records.get(key)?.versions.at(-1)
      if (newest?.isPacked && !newest.sections[0].isInternal)
        newest.sections.fill(labelsAt(sent.args.labels, at))
    })
  },
  'charts.advanceIndex'(facts, sent) {
    changed(facts, sent, true)
    demand(sent.args.volumeBytes === null, 'authority', () => 'volumes were resized in production')
  },
  'charts.withdraw': withdraw,
  'charts.reopen': reopen,
  'charts.erase': erase,
  'charts.eraseAll': erase,
  'charts.completeErasure'(facts, { args, events }) {
    const chart = chartOf(facts, events.erasureSettled.subject)
    const isDue = facts.now >= chart.waiting.get(args.erasure).dueMs
    demand(isDue, 'authority', () => 'an erasure destroyed keys within its delay')
    settle(chart, args.erasure, true)
  },
  'charts.decideErasure'(facts, sent) {
    const chart = changed(facts, { ...sent, args: sent.events.erasureSettled })
    settle(chart, sent.args.erasure, sent.args.decision !== 'undo')
  },
  'charts.startRecovery': (facts, { member, args: { number, key } }) =>
    facts.recoveries.set(member, {
      number,
      key,
      from: facts.now + DAY,
      until: facts.now + 8n * DAY,
    }),
  'charts.endRecovery': (facts, { member }) => facts.recoveries.delete(member),
  'charts.voteSuccessor'(facts, { events: { successorVoted } }) {
    if (!successorVoted.decided) return
    facts.successors.set(successorVoted.departed, successorVoted.successor)
    facts.recoveries.delete(successorVoted.successor)
  },
}
