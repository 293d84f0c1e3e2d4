/** Serves the manual with its search on a loopback port of its own, apart from any portal. */
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { answerFromManual, type ManualAnswer } from '../../host/manual-files.ts'
import { buildManualIfChanged, MANUAL_FOLDER } from '../../host/portal-build.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { explain } from './output.ts'

const HOST = '127.0.0.1'
const SITE = { folder: MANUAL_FOLDER, hasSearch: true }

export interface ManualOptions {
  /** With 0, the system chooses a free port. */
  readonly port: number
  /** Stops the server. */
  readonly signal?: AbortSignal
}

const refusal = (status: number, text: string): ManualAnswer => ({
  status,
  headers: { 'content-type': 'text/plain; charset=utf-8' },
  body: Buffer.from(`${text}\n`),
})

async function answer({ method, url = '/', headers }: IncomingMessage): Promise<ManualAnswer> {
  if (method !== 'GET' && method !== 'HEAD') return refusal(405, 'The manual can only be read.')
  const path = url.split('?', 1)[0]!.slice(1)
  try {
    const found = await answerFromManual(SITE, path, headers)
    return found ?? refusal(404, 'The manual has no such page.')
  } catch (error) {
    return refusal(500, `The page could not be read: ${explain(error)}`)
  }
}

/** Starts the server, and returns its address. A checkout builds the site first if it has changed. */
export async function serveManual({ port, signal }: ManualOptions): Promise<string> {
  await buildManualIfChanged(signal)
  if (!existsSync(join(MANUAL_FOLDER, 'index.html'))) {
    const details = { path: MANUAL_FOLDER }
    throw new SteleError({ code: 'MANUAL_MISSING', message: 'the manual was not built', details })
  }
  signal?.throwIfAborted()
  const server = createServer(async (request, response) => {
    const { status, headers, body } = await answer(request)
    response.writeHead(status, headers).end(body)
  })
  // A browser keeps its connections open, which would keep the process running.
  signal?.addEventListener('abort', () => server.close().closeAllConnections())
  await once(server.listen(port, HOST), 'listening', { signal }).catch((cause: unknown) => {
    if (errorCode(cause) !== 'EADDRINUSE') throw cause
    const message = 'the port is in use'
    throw new SteleError({ code: 'MANUAL_PORT_IN_USE', message, details: { port }, cause })
  })
  return `http://${HOST}:${(server.address() as AddressInfo).port}`
}
