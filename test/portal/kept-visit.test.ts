// A patient's visit outlasts a lock for some hours, and only for her and the same chart.
import t from 'tap'
import { continueVisit, keepVisit, keptVisit, VISIT_MS } from '../../portal/home/kept-visit.ts'
import { dropExpired } from '../../portal/resume/expiry.ts'

const bytes = (byte) => new Uint8Array(32).fill(byte)
const seen = (byte, height) => ({ subject: bytes(byte), height })
const ANA = { secret: bytes(1), ward: '' }
const VISIT = { isFirst: false, since: [seen(0xab, 40)] }

class TabStorage {
  getItem(name) {
    return this[name] ?? null
  }
  setItem(name, value) {
    this[name] = value
  }
  removeItem(name) {
    delete this[name]
  }
}

t.test('a visit is kept for one reader and one chart, until it ends', async (t) => {
  const storage = new TabStorage()
  await keepVisit(storage, ANA, VISIT, 0)
  t.strictSame(await keptVisit(storage, ANA, VISIT_MS - 1), VISIT)
  t.equal(await keptVisit(storage, ANA, VISIT_MS), undefined)
  t.equal(await keptVisit(storage, { ...ANA, ward: 'child' }, 0), undefined)
  t.equal(await keptVisit(storage, { ...ANA, secret: bytes(2) }, 0), undefined)
  t.notMatch(JSON.stringify(storage), /abababab|height/)
  dropExpired(storage, VISIT_MS - 1)
  t.equal(Object.keys(storage).length, 1)
  dropExpired(storage, VISIT_MS)
  t.strictSame(Object.keys(storage), [])
})

t.test('a visit goes on from its own heights, and takes in other accounts', async (t) => {
  const noted = { isFirst: false, since: [seen(0xab, 90), seen(2, 30)] }
  t.strictSame(continueVisit(noted, VISIT).since, [seen(0xab, 40), seen(2, 30)])
  t.strictSame(continueVisit(noted, undefined), noted)
})
