/** Tells an institution which charts have changed, and which of them one of its accounts may read. */
import { setImmediate } from 'node:timers/promises'
import { authorityFor } from '../../contracts/access/authority.ts'
import type { ChartUse, UseSources } from '../../contracts/access/authority.ts'
import { permittedEntries } from '../../contracts/access/chart-decision.ts'
import { readRecords } from '../../contracts/charts/excerpt.ts'
import { subjectCounts, subjects } from '../../contracts/charts/tables.ts'
import { bytesToText, fromHex, toHex } from '../../primitives/bytes.ts'
import { historyOf, recordIdOf } from '../../primitives/calls/charts/chart-log.ts'
import { chartsEvents } from '../../primitives/calls/charts/charts.ts'
import { firstHalf } from '../../primitives/calls/charts/pack-labels.ts'
import { decode } from '../../primitives/codec.ts'
import { receiptSchema } from '../../primitives/receipt.ts'
import { inspectTransaction } from '../../primitives/transaction.ts'
import type { ReadableQuery } from '../../rpc/methods/custody.ts'
import type { ChangedCharts, ReadableCharts } from '../../rpc/shapes/custody.ts'
import type { ChainStore } from '../chain/chain-store.ts'
import { roundPacksOf } from '../chain/round-packs.ts'
import { changedKeys, firstRowAbove, revisionOf } from './chart-walk.ts'
import { heightsBeforeLinks, wasCompletedLater } from './link-rows.ts'
import { permittedOlderRecords } from './older-records.ts'
import { allMembers } from '../records/pack-inventory.ts'

type Item = ReadableCharts['items'][number]

/** A page ends after this many charts, or with the chart that passes this many records. */
const PAGE = { charts: 1_000, records: 5_000 } as const
export const BLOCKS_MAX = 256

/** `pause` lets the node do other work between two charts, so `sources` is asked for each. */
export async function readableCharts(
  sources: () => UseSources,
  query: ReadableQuery,
  pause: () => Promise<void>,
): Promise<Omit<ReadableCharts, 'asOf'>> {
  const { subject, from = { member: 0, position: 0 } } = query
  if (subject !== undefined) {
    const item = await readable(sources, query, fromHex(subject), pause)
    return { items: item === undefined ? [] : [item], next: null }
  }
  const items: Item[] = []
  if (query.versions !== undefined) {
    for (const [hex, versions] of Map.groupBy(query.versions, (each) => each.subject)) {
      await pause()
      const records = permittedVersions(sources(), useOf(query, fromHex(hex)), versions)
      if (records.length > 0) items.push({ subject: hex, records })
    }
    return { items, next: null }
  }
  const named =
    query.subjects?.map((each) => ({ subject: each })) ??
    query.charts?.map((each) => ({ ...each, changedAfter: 0 }))
  if (named !== undefined) {
    const { reader, purpose } = query
    for (const each of named) {
      await pause()
      const asked = { ...each, reader, purpose }
      const item = await readable(sources, asked, fromHex(each.subject), pause)
      if (item !== undefined) items.push(item)
    }
    return { items, next: null }
  }
  let charts = 0
  let records = 0
  for (const member of allMembers(sources().reader).filter((each) => each >= from.member)) {
    const count = sources().reader.get(subjectCounts, member) ?? 0
    for (let position = member === from.member ? from.position : 0; position < count; position++) {
      if (charts++ === PAGE.charts || records >= PAGE.records)
        return { items, next: { member, position } }
      await pause()
      const id = sources().reader.get(subjects, member, position)!
      const item = await readable(sources, query, id, pause)
      if (item !== undefined) items.push(item)
      records += item?.records.length ?? 0
    }
  }
  return { items, next: null }
}

const useOf = ({ reader, purpose }: ReadableQuery, subject: Uint8Array): ChartUse => ({
  subject,
  requester: fromHex(reader),
  part: 'body',
  action: 'read',
  purpose,
  capacity: 'self',
  readerKey: new Uint8Array(32),
})

/** The permitted ones among these versions of one chart, and among their records' newest. */
function permittedVersions(
  sources: UseSources,
  use: ChartUse,
  asked: NonNullable<ReadableQuery['versions']>,
): Item['records'] {
  const authority = authorityFor(sources, use)
  if (typeof authority === 'string' || authority.subject.kind !== 'patient') return []
  const byRecord = [...Map.groupBy(asked, ({ record }) => record)]
  const chart = readRecords(
    sources.reader,
    use.subject,
    byRecord.map(([id]) => firstHalf(fromHex(id))),
  )
  return byRecord.flatMap(([record, own]) => {
    const history = historyOf(chart, fromHex(record))
    const wanted = new Set([history.at(-1)?.version, ...own.map(({ version }) => version)])
    return history
      .filter((entry) => wanted.has(entry.version) && authority.groundFor(entry) !== undefined)
      .map(({ version, changedAt }) => ({ record, version, height: Number(changedAt) }))
  })
}

/** With `changedAfter`, a chart without such a record is left out. */
async function readable(
  sources: () => UseSources,
  { reader: requester, purpose, changedAfter, records: named }: ReadableQuery,
  subject: Uint8Array,
  pause: () => Promise<void>,
): Promise<Item | undefined> {
  const present = sources()
  const { reader } = present
  const range = {
    from: changedAfter ? firstRowAbove(reader, subject, BigInt(changedAfter)) : 0,
    to: revisionOf(reader, subject),
  }
  if (changedAfter && range.from === range.to) return undefined
  const use = useOf({ reader: requester, purpose }, subject)
  const authority = authorityFor(present, use)
  if (typeof authority === 'string' || authority.subject.kind !== 'patient') return undefined
  if (changedAfter === undefined) return { subject: toHex(subject), records: [] }
  const selection = { classes: [], keys: [], changedAfter: BigInt(changedAfter), after: null }
  const steps = named
    ? [named.map((id) => firstHalf(fromHex(id)))]
    : changedKeys(reader, subject, range, setImmediate)
  const found = new Map<string, Item['records'][number] & { position: number; slot: number }>()
  const linked = new Map<string, number>()
  for await (const keys of steps) {
    const current = authorityFor(sources(), use)
    if (typeof current === 'string') return undefined
    const chart = readRecords(reader, subject, keys)
    for (const key of keys) found.delete(bytesToText(key))
    for (const entry of permittedEntries(chart, current, use, selection)) {
      const { key, version, position, slot, changedAt } = entry
      const record = toHex(recordIdOf(chart, entry))
      found.set(bytesToText(key), { record, version, height: Number(changedAt), position, slot })
      if (changedAfter > 0 && wasCompletedLater(entry)) linked.set(bytesToText(key), position)
    }
  }
  for (const [name, height] of await heightsBeforeLinks(reader, subject, linked, setImmediate)) {
    const item = found.get(name)
    if (item !== undefined && height > changedAfter) found.set(name, { ...item, height })
    else found.delete(name)
  }
  const all = [...found.values()]
    .sort((a, b) => a.position - b.position || a.slot - b.slot)
    .map(({ record, version, height }) => ({ record, version, height }))
  const older = changedAfter === 0 ? await permittedOlderRecords(sources, use, pause) : []
  for (const { record, version } of older) all.push({ record: toHex(record), version, height: 0 })
  const wanted = named && new Set(named)
  const records = all.filter(({ record }) => wanted?.has(record) ?? true)
  return records.length === 0 ? undefined : { subject: toHex(subject), records }
}

export async function changedCharts(
  store: Pick<ChainStore, 'block' | 'floor' | 'height' | 'receipts'>,
  after: number,
  height: number = store.height,
): Promise<ChangedCharts> {
  if (height - after > BLOCKS_MAX) return { subjects: null, height }
  const found = new Set<string>()
  for (let at = after + 1; at <= height; at++) {
    const receipts = await store.receipts(at)
    if (at < store.floor) return { subjects: null, height }
    for (const [position, bytes] of receipts.entries()) {
      const { events } = decode(receiptSchema, bytes)
      const body = () => inspectTransaction(store.block(at)!.envelope.transactions[position]!).body
      for (const { subject } of roundPacksOf({ events }, body)) found.add(toHex(subject))
      for (const { contract, name, data } of events) {
        if (contract === 'charts' && name === 'changed')
          found.add(toHex(decode(chartsEvents.changed, data).subject))
      }
    }
  }
  return { subjects: [...found], height }
}
