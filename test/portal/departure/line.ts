// A proxy on the line from the leaver's gateway to the successor's, which a test can disturb.
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { parse } from 'yaml'

/** `intercept(method, forward)` resolves with `{ status, body }`. If it throws, the line breaks. */
export async function startLine(t, { net, LEAVER, SUCCESSOR, portalOf }, intercept) {
  const line = { bodies: [], intercept }
  const server = createServer(async (request, response) => {
    const body = await text(request)
    line.bodies.push(body)
    async function forward() {
      const headers = {
        'content-type': 'application/json',
        'stele-auth': request.headers['stele-auth'],
      }
      const url = portalOf(SUCCESSOR).portal + request.url
      const answer = await fetch(url, { method: 'POST', headers, body })
      return { status: answer.status, body: await answer.text() }
    }
    await line.intercept(request.url.split('/').at(-1), forward).then(
      (answer) => response.writeHead(answer.status).end(answer.body),
      () => response.destroy(),
    )
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  const { institutions } = parse(readFileSync(net.gateway(LEAVER).config, 'utf8'))
  const portal = `http://127.0.0.1:${server.address().port}`
  const diverted = institutions.map((each) =>
    each.member === SUCCESSOR ? { ...each, portal } : each,
  )
  await net.reopenGateway(LEAVER, { institutions: diverted })
  /** Gives the leaver's gateway the successor's true address again. */
  line.remove = () => net.reopenGateway(LEAVER, { institutions })
  return line
}
