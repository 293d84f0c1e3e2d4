/** Carries HTTP requests and MLLP frames over the relay. TLS and client certificates end before it. */
import type { IncomingHttpHeaders, RequestListener } from 'node:http'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import type { FastifyInstance } from 'fastify'
import { readHeader } from '../../interop/hl7v2/ack.ts'
import type { GatewayContext } from '../core/context.ts'
import { allowLongBody } from '../core/long-body.ts'
import { Refusal, refusalOf } from '../core/refusal.ts'
import { sendRefusal } from '../fhir/http.ts'
import { acknowledgementsOf } from '../mllp/acknowledge.ts'
import { frameOf, FrameReader } from '../mllp/frames.ts'
import { receiveAs, type AnswerFrame } from '../mllp/listener.ts'
import { FRAME_BYTES_MAX, messagesOf } from '../mllp/receive.ts'
import { interrupted, type Relay } from './relay.ts'

const CLIENT_HEADER = 'stele-client'
const HOP_BY_HOP = new Set(['connection', 'keep-alive', 'upgrade', 'te', 'trailer'])
const endToEnd = (headers: IncomingHttpHeaders): IncomingHttpHeaders =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => !HOP_BY_HOP.has(name)))

/** Makes a listener pass every request to the active gateway, and stream the response back. */
export function forwardHttp(
  app: FastifyInstance,
  service: 'portal' | 'fhir',
  relay: Relay,
  { logger }: GatewayContext,
): void {
  app.setErrorHandler((error, _request, reply) => {
    const refusal = refusalOf(error, logger)
    const { status, code, message, details, retryable } = refusal
    // The allowed origins are in the database, which may be down. This answer holds nothing
    // private, so any origin may read it.
    if (retryable) reply.header('access-control-allow-origin', '*')
    if (service === 'fhir') return sendRefusal(reply, refusal)
    return reply.code(status).send({ error: { code, message, details, retryable } })
  })
  app.addHook('onRequest', async ({ raw: body, method, url: path, ip }, reply) => {
    const headers = endToEnd({ ...body.headers, 'x-forwarded-for': ip })
    if (headers['transfer-encoding'] === undefined) headers['content-length'] ??= '0'
    const callerGone = new AbortController()
    reply.raw.once('close', () => {
      if (!reply.raw.writableFinished) callerGone.abort()
    })
    // An import may take hours to arrive, so it has no time limit here. The active gateway refuses
    // a stranger at once, and cuts off a sender who falls silent.
    const isImport =
      service === 'fhir' && method === 'POST' && /^\/fhir\/\$import(?:\?|$)/.test(path)
    const endLongBody = isImport ? allowLongBody(body) : undefined
    const response = await relay
      .send(service, { method, path, headers, body, signal: callerGone.signal })
      .finally(endLongBody)
    const { 'transfer-encoding': _, ...responseHeaders } = endToEnd(response.headers)
    reply.hijack().raw.writeHead(response.statusCode!, responseHeaders)
    // A cut connection tells the caller that the body is incomplete.
    await pipeline(response, reply.raw).catch(() => reply.raw.destroy())
  })
}

/** Passes MLLP frames to the active gateway, and yields its acknowledgements. */
export const forwardFrames = (relay: Relay): AnswerFrame =>
  async function* ({ config }, client, frame) {
    const service = client === config.mllp!.client ? 'mllp' : 'mllp-as'
    const headers = { [CLIENT_HEADER]: encodeURIComponent(client) }
    const path = frame.isTooLarge ? '/too-large' : '/'
    const reader = new FrameReader(FRAME_BYTES_MAX)
    const body = Readable.from([frame.bytes])
    let isAnswered = false
    try {
      const response = await relay.send(service, { method: 'POST', path, headers, body })
      for await (const chunk of response) {
        isAnswered = true
        for (const { bytes } of reader.read(chunk as Buffer)) yield bytes
      }
    } catch (error) {
      // Once part of a batch is acknowledged, closing the connection makes the sender repeat the
      // rest. Before that, we acknowledge each message with a temporary error.
      if (isAnswered) throw error
      const { code, message } = error instanceof Refusal ? error : interrupted()
      for (const header of messagesOf(frame).map((bytes) => readHeader(bytes)))
        if (header?.type !== 'ACK')
          yield* acknowledgementsOf(header, { code, message, isPassing: true })
    }
  }

/** Handles, at the active gateway, the frames that `forwardFrames` sends. */
export const answerFrames =
  (context: GatewayContext): RequestListener =>
  (request, response) => {
    async function* acknowledgements(): AsyncGenerator<Uint8Array> {
      const frame = { bytes: await buffer(request), isTooLarge: request.url === '/too-large' }
      const clientHeader = request.headers[CLIENT_HEADER]
      // A gateway of release 0.3.0 names no client.
      const client =
        typeof clientHeader === 'string'
          ? decodeURIComponent(clientHeader)
          : context.config.mllp!.client
      for await (const ack of receiveAs(context, client, frame)) yield frameOf(ack)
    }
    context.spawn('an MLLP frame', () => pipeline(acknowledgements, response))
  }
