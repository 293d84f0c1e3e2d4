// The custodian closes idle connections, and a busy client may notice that only when it uses them.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { join } from 'node:path'
import t from 'tap'
import { CustodianDoorClient } from '../../custodian-api/socket-client.ts'
import { doorAnswer } from '../../custodian-api/wire.ts'
import { encode } from '../../primitives/codec.ts'
import { shortFolder } from '../helpers/custodian-door.ts'

t.test('a request succeeds although every kept connection is dead', async (t) => {
  const socket = join(shortFolder(t), 'socket')
  const used = new Set()
  const server = createServer((request, response) => {
    if (used.has(request.socket)) return void request.socket.destroy()
    used.add(request.socket)
    response.end(encode(doorAnswer, { kind: 'enrolment', value: { transaction: null } }))
  })
  await once(server.listen(socket), 'listening')
  const client = new CustodianDoorClient({ socket })
  t.teardown(() => void (client.close(), server.close()))
  // These share no round, so each takes a connection.
  const ask = () => client.enrolment(new Uint8Array(32))
  await Promise.all([ask(), ask(), ask()])
  await t.resolves(ask())
})
