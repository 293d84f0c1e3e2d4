// Stands between a hospital's processes, so that a test can count their calls and hold one.
import { once } from 'node:events'
import { copyFileSync } from 'node:fs'
import { createServer, request as httpRequest } from 'node:http'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { doorRequest } from '../../../custodian-api/wire.ts'
import { setYamlValue } from '../../../host/yaml-writer.ts'
import { decode } from '../../../primitives/codec.ts'
import { shortFolder } from '../custodian-door.ts'

function nodeCall(body, { headers, method }) {
  if (!headers['content-type']?.includes('json')) return { names: [method] }
  const calls = [JSON.parse(body)].flat()
  return { names: calls.map((each) => each.method), params: calls[0].params }
}

function custodianCall(body) {
  const { kind, value } = decode(doorRequest, new Uint8Array(body))
  if (kind === 'round') return { names: value.flatMap((each) => custodianCall(each).names) }
  return { names: [kind === 'reviews' ? value.kind : kind] }
}

/** A process that has died answers nothing. */
function unlessCut(error) {
  if (!/^(?:ECONN|EPIPE|ENOENT)/.test(error.code)) throw error
}

function forward(target, { method, url: path, headers: { host: _, ...headers } }, body) {
  return new Promise((resolve, reject) => {
    httpRequest({ ...target, method, path, headers, agent: false }, resolve)
      .on('error', reject)
      .end(body)
  })
    .then(async (head) => ({ head, body: await buffer(head) }))
    .catch(unlessCut)
}

export class CallRelay {
  /** Each has its sender in `from`, and in `names` its method or the requests that share it. */
  calls = []
  /** Returns the answer that `send` gives, or nothing to cut the connection. */
  intercept = (_call, send) => send()
  #t
  #path
  #config

  /** `folder` is the member's. */
  constructor(t, folder) {
    this.#t = t
    this.#path = join(folder, 'custodian.yaml')
    this.#config = loadCustodianConfig(this.#path)
  }

  /** From its next start, the gateway calls its node and its custodian through the relay. */
  async relayGateway() {
    const copy = join(this.#path, '../relayed.yaml')
    const path = join(shortFolder(this.#t), 's')
    await this.#listen('gateway', { path }, { socketPath: this.#config.socket }, custodianCall)
    copyFileSync(this.#path, copy)
    await setYamlValue(copy, ['socket'], path)
    await this.#relayNode('gateway', copy)
    await setYamlValue(join(copy, '../gateway.yaml'), ['custodian'], copy)
  }

  /** The same for the custodian's calls to its node. */
  relayCustodian() {
    return this.#relayNode('custodian', this.#path)
  }

  async #relayNode(from, config) {
    const { hostname: host, port } = new URL(this.#config.rpc)
    const own = await this.#listen(from, { host: '127.0.0.1', port: 0 }, { host, port }, nodeCall)
    await setYamlValue(config, ['rpc'], `http://127.0.0.1:${own.port}`)
  }

  async #listen(from, address, target, parse) {
    const server = createServer({ keepAliveTimeout: 0 }, async (request, response) => {
      const body = await buffer(request).catch(unlessCut)
      if (body === undefined) return
      const call = { from, ...parse(body, request) }
      this.calls.push(call)
      const answer = await this.intercept(call, () => forward(target, request, body))
      if (answer === undefined) response.destroy()
      else response.writeHead(answer.head.statusCode, answer.head.headers).end(answer.body)
    })
    await once(server.listen(address), 'listening')
    this.#t.teardown(() => server.close().closeAllConnections())
    return server.address()
  }
}
