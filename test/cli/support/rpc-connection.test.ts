// A command gives up on a node that is down after a few attempts.
import { once } from 'node:events'
import { createServer } from 'node:http'
import t from 'tap'
import { connect } from '../../../cli/support/rpc-connection.ts'

t.test(
  'a node that drops every request is reported with its URL after four attempts',
  async (t) => {
    let attempts = 0
    const server = createServer(({ socket }) => {
      attempts++
      socket.destroy()
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    t.teardown(() => server.close())
    const url = `http://127.0.0.1:${server.address().port}`
    await t.rejects(connect(url).call('node_info', {}), {
      code: 'CLIENT_UNREACHABLE',
      message: url,
    })
    t.equal(attempts, 4)
  },
)
