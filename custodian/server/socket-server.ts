import { chmod, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { decode, encode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { Listen } from '../../custodian-api/config/link-config.ts'
import { BODY_BYTES_MAX } from '../../custodian-api/requests/limits.ts'
import { doorRequest, doorAnswer, ROWS, type DoorAnswer } from '../../custodian-api/wire.ts'
import { refusalOf, type Dispatch } from './dispatch.ts'
import { answersInTime } from './round-answers.ts'
import { KEEP_ALIVE, listenForGateways } from './tls-listener.ts'

/** Bytes a Unix socket's path may have; Linux takes 107, macOS 103. */
export const SOCKET_PATH_MAX = 103

interface DoorParts {
  readonly dispatch: Dispatch
  readonly logger: Logger
}

/**
 * The door between an institution's importer and its custodian: HTTP on a Unix socket that only the operating system's same user can open (mode 0600 in a
 * folder of 0700) or, where configured, the socket's group too; with `listen`, also mutual TLS. Keys come in; none ever goes out. The tag key of a relation goes out again, as do patient files and how old an imported version was, because importing further records needs them. So do a study's rows, for patients whose consent allows the export.
 */
export class CustodianDoor {
  readonly #path: string
  readonly #mode: number
  readonly #dispatch: Dispatch
  readonly #logger: Logger
  readonly #listen: Listen | undefined
  readonly #servers: Server[] = []

  constructor(options: { readonly socket: string; readonly access?: 'owner' | 'group'; readonly listen?: Listen | undefined }, { dispatch, logger }: DoorParts) {
    if (Buffer.byteLength(options.socket) > SOCKET_PATH_MAX) {
      throw new SteleError({ code: 'CUSTODIAN_SOCKET_LONG', message: 'the path of the socket is too long', details: { socket: options.socket, bytesMax: SOCKET_PATH_MAX } })
    }
    this.#path = options.socket
    this.#listen = options.listen
    this.#mode = options.access === 'group' ? 0o660 : 0o600
    this.#dispatch = dispatch
    this.#logger = logger
  }

  /** Resolves when the socket takes requests. The lock on the data folder is held, so a socket left there is a dead one's. */
  async start(): Promise<void> {
    if (this.#servers.length > 0) return
    await rm(this.#path, { force: true })
    const server = createServer(KEEP_ALIVE, (request, response) => void this.#serve(request, response))
    server.requestTimeout = 10_000
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject)
      server.listen(this.#path, resolve)
    })
    await chmod(this.#path, this.#mode)
    this.#servers.push(server)
    if (this.#listen !== undefined) this.#servers.push(await listenForGateways(this.#listen, (request, response) => void this.#serve(request, response), this.#logger))
  }

  async stop(): Promise<void> {
    await Promise.all(this.#servers.splice(0).map((server) => new Promise((resolve) => server.close(resolve))))
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await this.respond(readBody(request))
    // A busy caller's connection would otherwise keep a closed server from ending.
    if (this.#servers.length === 0) response.setHeader('connection', 'close')
    response.writeHead(200, { 'content-type': 'application/octet-stream', 'content-length': body.length }).end(body)
  }

  /** Also for the updates that run in this process. */
  async respond(request: Uint8Array | Promise<Uint8Array>, isInRound = false): Promise<Uint8Array> {
    const answer = await this.#answer(request, isInRound).catch((error: unknown): DoorAnswer => {
      this.#logger.warn({ error }, 'a request at the door was refused')
      return { kind: 'refused', value: refusalOf(error) }
    })
    return encode(doorAnswer, answer)
  }

  async #answer(request: Uint8Array | Promise<Uint8Array>, isInRound: boolean): Promise<DoorAnswer> {
    const asked = decode(doorRequest, await request, { maxBytes: BODY_BYTES_MAX })
    if (isInRound && ROWS[asked.kind].step === undefined) throw new SteleError({ code: 'CUSTODIAN_REFUSED', message: 'this request cannot be part of a round' })
    if (asked.kind !== 'round') return this.#dispatch(asked)
    return { kind: 'round', value: await answersInTime(asked.value.map((each) => this.respond(each, true))) }
  }
}

async function readBody(request: IncomingMessage): Promise<Uint8Array> {
  const pieces: Buffer[] = []
  let length = 0
  for await (const piece of request as AsyncIterable<Buffer>) {
    length += piece.length
    if (length > BODY_BYTES_MAX) throw new SteleError({ code: 'CODEC_TOO_LARGE', message: 'more bytes than allowed here', details: { bytesMax: BODY_BYTES_MAX } })
    pieces.push(piece)
  }
  return new Uint8Array(Buffer.concat(pieces))
}
