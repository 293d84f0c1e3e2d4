// The steps of a compaction, and the small packs that it needs.
import { compactions } from '../../../contracts/charts/compaction-tables.ts'
import { isMovable } from '../../../contracts/charts/placement.ts'
import { readRows } from '../../../contracts/charts/read.ts'
import { accounts } from '../../../contracts/identity/accounts.ts'
import { storageReceiptBytes } from '../../../primitives/calls/index.ts'
import { idInChart } from '../../../primitives/calls/charts/pack-labels.ts'
import { NOTHING } from '../draw.ts'
import { DAY } from '../scene.ts'
import { dealingOf, revisionOf, storing } from './charts.ts'
import { inTurn, often, patient, recent } from './choices.ts'

const inState = (s, d, ...states) =>
  recent(s, d, 'compaction', ({ id }) => states.includes(s.reader.get(compactions, id)?.state))

const settling =
  (...states) =>
  (s, d) => {
    const { id: pack, subject } = inState(s, d, ...states)
    return { by: s.custodian(subject), args: { pack } }
  }

export const compacting = {
  'small packs': inTurn(storing, ['charts.registerPack', 'charts.registerPack']),
  'charts.planCompaction'(s, d) {
    const subject = patient(s, d)
    const log = readRows(s.reader, subject.id, 0, revisionOf(s, subject))
    const positions = log.flatMap(({ change: { kind, value } }, at) =>
      d.chance(kind === 'pack' && isMovable(s.reader, value) ? 0.9 : 0.05) ? [at] : [],
    )
    const first = d.below(512)
    const slots = positions
      .flatMap((at) => log[at].change.value.slots ?? [0])
      .map((_, at) => (first + 77 * at) % 512)
    if (positions.length < 2 || slots.length > 512) throw NOTHING
    const pack = idInChart(subject.id, d.bytes(16))
    function done() {
      s.add('compaction', { id: pack, subject })
      s.add('pack', { name: `compacted-${s.step}-${subject.name}`, id: pack, subject })
    }
    return { by: s.custodian(subject), args: { subject: subject.id, pack, positions, slots }, done }
  },
  'charts.activateCompaction': often(2, (s, d) => {
    const { id: pack, subject } = inState(s, d, 'planned')
    const blob = { blob: d.bytes(), size: 1000n }
    const receipts = s.signedByNodes(() => storageReceiptBytes(s.chain, pack, 1, [blob]))
    const dealing = dealingOf(s, d, pack, 1)
    const args = { pack, root: d.bytes(), ...blob, receipts, dealing, mac: d.bytes() }
    return { by: s.custodian(subject), args, done: () => s.expect(s.now + 7n * DAY) }
  }),
  'charts.undoCompaction': often(0.3, settling('planned', 'active')),
  'charts.completeCompaction': often(0.5, settling('active')),
}

export const droppingDealings = {
  'charts.dropDealings': often(0.2, (s, d) => {
    const { subject } = inState(s, d, 'final', 'undone')
    const enroller = s.reader.get(accounts, subject.id).member
    return { by: s.custodian(subject), args: { enroller } }
  }),
}
