// A gateway and a custodian of different releases still exchange the rows of a study.
import t from 'tap'
import { createService } from '../../add-ons/studies/custodian/service.ts'
import { CustodianDoorClient } from '../../custodian-api/socket-client.ts'
import { CustodianDoor } from '../../custodian/server/socket-server.ts'
import { doorAnswer, doorRequest } from '../../custodian-api/wire.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { withoutLedger } from '../helpers/networks/without-ledger.ts'

const SOCKET = { socket: 'unused.sock' }
const ASKED = { study: '{}', request: null, since: null, until: '2026-01-01', accounts: [] }
const ROWS = { consenting: 1, unreadable: 0, cohort: [] }
const outcomes = [{ patient: 'ana', removedBy: 'cohort.age', matched: [], flags: [] }]

const handlers = {
  ...createService({}).handlers,
  studyOutcomes: async () => ({ ...ROWS, outcomes }),
}
const door = new CustodianDoor(SOCKET, withoutLedger({ handlers }))

t.test('a gateway gets the outcomes, and one of release 0.2.0 only the rows', async (t) => {
  const client = new CustodianDoorClient(SOCKET, (request) => door.respond(request))
  t.strictSame(await client.studyRows(ASKED), { ...ROWS, outcomes })
  const answer = await door.respond(encode(doorRequest, { kind: 'studyRows', value: ASKED }))
  t.strictSame(decode(doorAnswer, answer), { kind: 'studyRows', value: ROWS })
})

t.test('a custodian that knows no outcomes is asked for the rows', async (t) => {
  const client = new CustodianDoorClient(SOCKET, (request) => {
    const isKnown = decode(doorRequest, request).kind === 'studyRows'
    return door.respond(isKnown ? request : Uint8Array.of(0xff))
  })
  t.strictSame(await client.studyRows(ASKED), ROWS)
})
