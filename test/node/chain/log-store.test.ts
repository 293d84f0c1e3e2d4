// Goal: whoever claims to lead cannot fill a node's memory, and cannot keep the next leader's blocks out by having done so.
import t from 'tap'
import { entryDigest } from '../../../consensus/core/message.ts'
import type { Append } from '../../../consensus/core/message.ts'
import { encodeMessage } from '../../../consensus/message-wire.ts'
import { LedgerLogStore } from '../../../node/chain/log-store.ts'
import type { Ledger } from '../../../state/ledger/ledger.ts'
import type { Entry as LedgerEntry } from '../../../state/ledger/record.ts'

const MIB = 2 ** 20
const entry = (index: number, term: number, fill = 0) => ({ index, term, kind: 'block', data: new Uint8Array(MIB).fill(fill) } as const)
const append = (index: number, term: number): Uint8Array => encodeMessage({ type: 'append', from: 2, to: 1, term, prevIndex: index - 1, prevTerm: Math.min(index - 1, 1), commit: 0, entries: [entry(index, term)] })

/** A log whose disk writes when the test says so. */
function bench() {
  const entries: LedgerEntry[] = []
  const waiting: (() => void)[] = []
  const ledger = {
    firstIndex: () => 1, lastIndex: () => entries.length, lastHeight: () => 0, heightAt: () => 0, term: (index: number) => (index === 0 ? 0 : entries[index - 1]?.term), entryBytes: (index: number) => entries[index - 1]!.data.length, entry: (index: number) => entries[index - 1],
    append: (batch: { readonly truncateFrom?: number; readonly entries: readonly LedgerEntry[] }) => {
      if (batch.truncateFrom !== undefined) entries.length = batch.truncateFrom - 1
      entries.push(...batch.entries)
      return new Promise<void>((resolve) => { waiting.push(resolve) })
    },
  } as unknown as Ledger
  const log = new LedgerLogStore(ledger, () => undefined)
  const take = (index: number, term: number): void => void log.append({ hardState: undefined, truncateFrom: index <= entries.length ? index : undefined, entries: [entry(index, term)], refusals: [] })
  const write = async (): Promise<void> => {
    for (const done of waiting.splice(0)) done()
    await new Promise((resolve) => { setImmediate(resolve) })
  }
  return { log, take, write }
}

t.test('what is not executed is bounded; another leader may replace it, and a vote still comes through', async (t) => {
  const { log, take, write } = bench()
  let index = 0
  while (log.fitting(append(index + 1, 1), 0) && index < 100) {
    take(++index, 1)
    await write()
  }
  t.equal(index, 32)
  t.notOk(log.fitting(append(index + 1, 2), 0))
  t.ok(log.fitting(append(5, 2), 0), 'it takes the place of what fills the memory')
  const inTerm = (more: Pick<Append, 'prevIndex' | 'entries'> & Partial<Append>): Uint8Array => encodeMessage({ type: 'append', from: 2, to: 1, term: 1, prevTerm: 1, commit: 0, ...more })
  t.notOk(log.fitting(inTerm({ prevIndex: index - 1, entries: [entry(index, 1), entry(index + 1, 1)] }), 0), 'what is held already is not replaced')
  t.ok(log.fitting(inTerm({ prevIndex: index - 1, entries: [entry(index, 1, 7), entry(index + 1, 1)] }), 0), 'what a liar sent in the leader\'s term is')
  t.notOk(log.fitting(inTerm({ prevIndex: index, prevDigest: entryDigest(entry(index, 1)), entries: [entry(index + 1, 1)] }), 0))
  const parting = { prevIndex: index, prevDigest: entryDigest(entry(index, 1, 7)) }
  t.same(log.fitting(inTerm({ ...parting, entries: [entry(index + 1, 1)] }), 0), inTerm({ ...parting, entries: [] }), 'and the leader is told that its log parts from it; nothing is kept')
  t.ok(log.fitting(append(index + 9, 2), 0), 'a leader whose log goes on elsewhere is told so')
  t.ok(log.fitting(encodeMessage({ type: 'voteRequest', from: 2, to: 1, term: 2, lastIndex: 1, lastTerm: 1, transfer: false }), 0))
  t.ok(log.fitting(Uint8Array.of(9), 0), 'what cannot be read is for its reader to blame')
  t.ok(log.fitting(append(index + 1, 1), 1), 'executed blocks make room')
})

t.test('entries that replace each other are bounded while the disk writes them', async (t) => {
  const { log, take, write } = bench()
  let term = 1
  for (; log.fitting(append(1, term), 0) && term < 100; term++) take(1, term)
  t.equal(term, 33)
  await write()
  t.ok(log.fitting(append(1, term), 0))
})
