// A loopback endpoint for rest-hook notifications.
import { EventEmitter, once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'

/** Set `status` to make it fail. `requests` has the failed ones too. */
export async function startReceiver(t) {
  const events = new EventEmitter()
  const receiver = {
    status: 200,
    requests: [],
    accepted: (path) =>
      receiver.requests.filter(({ url, status }) => url.startsWith(path) && status === 200),
    async until(holds) {
      while (!holds()) await once(events, 'request')
    },
  }
  const server = createServer(async (request, response) => {
    const { method, url, headers } = request
    const body = await text(request)
    const { status } = receiver
    receiver.requests.push({ method, url, headers, body, status })
    response.writeHead(status, { location: '/elsewhere' }).end()
    events.emit('request')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  return Object.assign(receiver, { url: `http://127.0.0.1:${server.address().port}` })
}
