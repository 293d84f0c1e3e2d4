// What the report makes of entries that a dishonest site commits without the gateway's checks.
import t from 'tap'
import { checkEntry, entryFindings, historiesOf } from '../../add-ons/trials/gateway/findings.ts'
import { bodyHash, commitmentOf } from '../../add-ons/trials/gateway/site-store.ts'
import { bytes32 } from '../helpers/contract-world.ts'

const DAY_MS = 86_400_000

function entry(visitDay, committedDay, { slot = 'slot', values = { pain: '1' } } = {}) {
  const body = { salt: 'a', author: 'b', values }
  const header = { salt: 'c', form: 'week-1', visitMs: visitDay * DAY_MS, body: bodyHash(body) }
  const timeMs = BigInt(committedDay * DAY_MS)
  const commitment = commitmentOf({ header })
  const row = { site: 1, participant: 1, slot: bytes32(slot), revision: 1, commitment, timeMs }
  return { row, opening: { header, body } }
}
const findingsOf = (...entries) =>
  entryFindings(historiesOf(entries.map(({ row, opening }) => checkEntry(row, opening, true))), 7)
const kindsOf = (...entries) => findingsOf(...entries).map(({ kind }) => kind)

t.test('an entry is late after the window, and early before its visit', async (t) => {
  t.strictSame(kindsOf(entry(1, 8)), [])
  t.strictSame(kindsOf(entry(1, 8.125)), ['late'])
  t.strictSame(kindsOf(entry(2, 1.5)), [])
  t.strictSame(kindsOf(entry(2, 1)), ['early'])
})

t.test('a correction is not late, unless it moves the visit back', async (t) => {
  t.strictSame(kindsOf(entry(20, 20), entry(20, 90)), ['edited'])
  t.match(findingsOf(entry(20, 20), entry(2, 21)), [
    { kind: 'late', revision: 2 },
    { kind: 'edited', fields: ['visit time'] },
  ])
})

t.test('a second slot for the same form is an edit', async (t) => {
  const second = entry(1, 2, { slot: 'fresh', values: { pain: '2', mood: '1' } })
  t.match(findingsOf(entry(1, 1), second), [{ kind: 'edited', fields: ['mood', 'pain'] }])
})

t.test('only the committed content counts', async (t) => {
  const { row, opening } = entry(1, 30)
  const { header, body } = opening
  const kindsWith = (produced) => kindsOf({ row, opening: produced })
  t.strictSame(kindsWith({ body, header: { ...header, visitMs: 30 * DAY_MS } }), ['mismatch'])
  t.strictSame(kindsWith({ header, body: { ...body, values: { pain: '0' } } }), ['mismatch'])
  t.strictSame([kindsWith(null), kindsWith({ header })], [['missing'], ['missing']])
  t.equal(checkEntry(row, { header }, false).fault, undefined, 'another site needs no values')
})
