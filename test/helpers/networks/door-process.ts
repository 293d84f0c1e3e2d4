// A custodian's listeners and key store in a process of their own, so that a test can freeze them.
import { setTimeout as sleep } from 'node:timers/promises'
import { CustodianKeys } from '../../../custodian/stores/master-key.ts'
import { CustodianDoor } from '../../../custodian/server/socket-server.ts'
import { withoutLedger } from './without-ledger.ts'

const options = JSON.parse(process.argv[2])
const keys = new CustodianKeys(options, new Uint8Array(32))
await keys.start()
// An update takes as many seconds as its first byte says.
const update = ({ request }) => sleep(request[0] * 1000, request)
await new CustodianDoor(options, withoutLedger({ keys, handlers: { update } })).start()
process.on('disconnect', () => process.exit()).send('listening')
