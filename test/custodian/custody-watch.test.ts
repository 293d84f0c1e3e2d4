// What a leaving member's custodian tells a writer, in the moment before it learns of the handover.
import t from 'tap'
import { CustodyWatch } from '../../custodian/succession/custody-watch.ts'

const LEAVING = { passedTo: undefined, role: 'leaving', successions: [] }
const PASSED = { passedTo: 3, role: undefined, successions: [] }

/** Offers a format 1 record's keys. The custodian last saw itself leaving, and the ledger has `onLedger`. */
function offerKeys(onLedger) {
  let current = LEAVING
  const watch = new CustodyWatch({ member: 4 }, {})
  Object.defineProperty(watch, 'current', { get: () => current })
  watch.refresh = async () => void (current = onLedger)
  return watch.admit({ kind: 'keepKeys', value: {} }, new Uint8Array(32))
}

t.test('a message that finds its chart gone is sent to the successor', async (t) => {
  const code = 'CUSTODIAN_LEAVING'
  await t.rejects(offerKeys(PASSED), { code, message: /passed to member 3; send writes/ })
  await t.rejects(offerKeys(LEAVING), { code, message: /without --format 1/ })
})
