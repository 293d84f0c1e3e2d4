// Which backup copies a recovery uses, and which format 1 records it reports as at stake.
import t from 'tap'
import { readChart } from '../../contracts/charts/read.ts'
import {
  copiesToApply,
  decodeCopy,
  encodeCopy,
  newCopyId,
} from '../../custodian/backup/backup-copy.ts'
import { listFormatOneRecords } from '../../custodian/backup/restore-custodian.ts'
import { toHex } from '../../primitives/bytes.ts'
import { ChartWorld } from '../helpers/worlds/chart-world.ts'
import { sectionOf } from '../helpers/contract-world.ts'

t.test('a copy by a custodian that had lost its folder does not hide the fuller one', async (t) => {
  const world = new ChartWorld()
  const subject = world.patient.account
  const opened = new Map()
  const store = (mark, replaces) => {
    const record = newCopyId(subject, { bytes: (length) => world.fresh(length) })
    t.equal(world.store([{ record, internal: true }]), 'OK')
    const copy = { tagKey: world.fresh(), file: Uint8Array.of(mark), replaces }
    opened.set(toHex(record), decodeCopy(encodeCopy(copy)))
    return record
  }
  const applied = () =>
    copiesToApply(readChart(world.reader, subject), opened).map(({ file }) => file[0])
  const first = store(1, [])
  const second = store(2, [first])
  t.same(applied(), [2])
  const afterLoss = store(3, [])
  t.same(applied(), [2, 3])
  store(4, [first, second, afterLoss])
  t.same(applied(), [4])
})

t.test('only live format 1 records in own custody that were not repacked are listed', async (t) => {
  const world = new ChartWorld()
  const subject = world.patient.account
  const [plain, repacked, erased] = ['plain', 'repacked', 'erased'].map((name) => {
    const args = world.registration(subject, world.fresh(), [sectionOf(name)])
    t.equal(world.call(world.hospital, 'records', 'register', args).code, 'OK')
    return args.record
  })
  t.equal(
    world.store([{ record: repacked }], { originals: [{ record: repacked, latest: 1 }] }),
    'OK',
  )
  world.call(world.patient, 'charts', 'erase', { subject, records: [erased] })
  const listed = (member) =>
    listFormatOneRecords(world.reader, subject, member).map(({ record }) => record)
  t.same([listed(1), listed(4)], [[plain], []])
})
