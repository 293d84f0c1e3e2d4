import { once } from 'node:events'
import { createServer, request } from 'node:http'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { longBody } from '../../../gateway/core/long-body.ts'
import { EARLY_ERRORS } from '../../../gateway/fhir/http.ts'

t.test("only a long body outlasts the server's time limit", async (t) => {
  const limits = { requestTimeout: 0, headersTimeout: 0, connectionsCheckingInterval: 10 }
  const server = createServer(limits, async (asked, response) => {
    server.requestTimeout = 1
    if (asked.url === '/long') response.end(await text(longBody(asked)))
  })
  server.on('clientError', EARLY_ERRORS.clientErrorHandler)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  const start = (path) => {
    const call = request({
      host: '127.0.0.1',
      port: server.address().port,
      method: 'POST',
      path,
      agent: false,
    })
    call.write('a')
    return call
  }
  const long = start('/long')
  await once(server, 'clientError')
  t.equal(await text((await once(long.end('b'), 'response'))[0]), 'ab')
  t.equal((await once(start('/other'), 'response'))[0].statusCode, 408)
})
