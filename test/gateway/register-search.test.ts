// A search of the register ends when its caller hangs up.
import { EventEmitter } from 'node:events'
import t from 'tap'
import { untilHangUp } from '../../gateway/core/api.ts'
import { searchRegister } from '../../gateway/portal/finding/register.ts'

t.test('no more candidates are checked once she has hung up', async (t) => {
  const raw = new EventEmitter()
  let checks = 0
  async function callSigned() {
    checks++
    raw.emit('close')
    return { items: [] }
  }
  const matches = Array.from({ length: 5_000 }, (_, at) => Uint8Array.of(at >> 8, at))
  const institution = { client: { callSigned }, custodian: { findByName: async () => matches } }
  const terms = { name: 'a', birthDates: [] }
  const search = searchRegister({ institution }, new Uint8Array(32), terms, untilHangUp({ raw }))
  await t.rejects(search, { message: 'the caller has hung up' })
  t.equal(checks, 1)
})
