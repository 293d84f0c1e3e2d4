// Goal: who signs more requests than a node remembers is refused, and locks out nobody else.
import t from 'tap'
import { errorCode } from '../../../primitives/error.ts'
import { NONCE_LIMITS, UsedNonces } from '../../../node/api/used-nonces.ts'
import type { Caller } from '../../../rpc/ports.ts'

const KEPT_MS = 1_000

/** Signs until it is refused; gives how often it was not. */
function flood(nonces: UsedNonces, caller: Caller, nowMs: number): number {
  for (let i = 0; ; i++) {
    try {
      nonces.use(caller, `${nowMs} ${i}`, nowMs, nowMs + KEPT_MS)
    } catch (error) {
      if (errorCode(error) !== 'RPC_OVERLOADED') throw error
      return i
    }
  }
}

t.test('a nonce is good once for its account, until it has run out', async (t) => {
  const nonces = new UsedNonces()
  const [one, other] = ['a', 'b'].map((account): Caller => ({ account, kind: 'patient', member: 1 })) as [Caller, Caller]
  nonces.use(one, 'n', 0, KEPT_MS)
  t.throws(() => nonces.use(one, 'n', KEPT_MS - 1, KEPT_MS), { code: 'REQUEST_REPLAYED' })
  nonces.use(other, 'n', 0, KEPT_MS)
  nonces.use(one, 'n', KEPT_MS, 2 * KEPT_MS)
})

t.test('accounts that sign without end leave room to others of their member, and all of it to institutions and other members', async (t) => {
  const nonces = new UsedNonces()
  const person = (account: string, member = 1): Caller => ({ account, kind: 'clinician', member })
  t.equal(flood(nonces, person('greedy'), 0), NONCE_LIMITS.enrolled / 2)
  t.equal(flood(nonces, person('greedy too'), 0), NONCE_LIMITS.enrolled / 4)
  for (let i = 0; i < 100; i++) nonces.use(person(`patient ${i}`), 'n', 0, KEPT_MS)
  t.equal(flood(nonces, person('elsewhere', 2), 0), NONCE_LIMITS.enrolled / 2)
  t.equal(flood(nonces, { account: 'institution', kind: 'institution', member: 1 }, 0), NONCE_LIMITS.institution)
  nonces.use({ account: 'another', kind: 'institution', member: 2 }, 'n', 0, KEPT_MS)
  t.equal(flood(nonces, person('greedy'), KEPT_MS), NONCE_LIMITS.enrolled / 2, 'room comes back')
})
