/**
 * One request and its reply, over TLS 1.3 with the code's secret as the pre-shared key. Each side
 * signs its message and the session with its operator key. The inviter is the TLS server, whoever
 * dials.
 */
import { on, once } from 'node:events'
import net from 'node:net'
import tls from 'node:tls'
import { concatBytes, equalBytes, u32Bytes } from '../../../primitives/bytes.ts'
import { bytes, decode, encode, fixedBytes, struct, type Infer } from '../../../primitives/codec.ts'
import { errorCode } from '../../../primitives/error.ts'
import { domainBytes } from '../../../primitives/hash.ts'
import { verify, type Signer } from '../../../primitives/signature.ts'
import { listenAddresses } from '../../../keystore/member-keys.ts'
import { pinOf, type Code } from './code.ts'
import { joinError } from './errors.ts'

const BYTES_MAX = 512 * 1024
const CONNECTION_MS = 20_000
const TLS = { minVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_GCM_SHA256' } as const
const envelope = struct({
  key: fixedBytes(32),
  body: bytes({ max: BYTES_MAX }),
  signature: fixedBytes(64),
})
export type Message = Infer<typeof envelope>
type Direction = 'request' | 'reply'

function signedBytes(socket: tls.TLSSocket, direction: Direction, body: Uint8Array): Uint8Array {
  const session = socket.exportKeyingMaterial(32, 'EXPORTER-stele-join', Buffer.from(direction))
  return domainBytes('join', session, body)
}

function frame(
  socket: tls.TLSSocket,
  direction: Direction,
  signer: Signer,
  body: Uint8Array,
): Uint8Array {
  const signature = signer.sign(signedBytes(socket, direction, body))
  const message = encode(envelope, { key: signer.publicKey, body, signature })
  return concatBytes(u32Bytes(message.length), message)
}

async function receive(socket: tls.TLSSocket, direction: Direction): Promise<Message> {
  let data = Buffer.alloc(0)
  for await (const [chunk] of on(socket, 'data', { close: ['close'] })) {
    data = Buffer.concat([data, chunk as Buffer])
    if (data.length > BYTES_MAX) break
    if (data.length < 4 || data.length < 4 + data.readUInt32BE()) continue
    const message = decode(envelope, new Uint8Array(data.subarray(4)))
    if (verify(message.key, signedBytes(socket, direction, message.body), message.signature))
      return message
    break
  }
  throw joinError('JOIN_UNREACHABLE', 'the connection ended without a signed message')
}

/** Limits a connection's life, and keeps an error that nobody awaits from ending the process. */
function bounded<S extends net.Socket>(socket: S): S {
  const late = Object.assign(new Error('timed out'), { code: 'ETIMEDOUT' })
  const timer = setTimeout(() => socket.destroy(late), CONNECTION_MS).unref()
  return socket.on('error', () => socket.destroy()).on('close', () => clearTimeout(timer))
}

export async function dial({ host, port }: Code): Promise<net.Socket> {
  const socket = bounded(net.connect({ host, port }))
  await once(socket, 'connect')
  return socket
}

/** Listens where the node with this multiaddress will. */
export async function listen(
  address: string,
  accept: (socket: net.Socket) => void,
): Promise<net.Server> {
  const [, , host, , port] = listenAddresses([address])[0]!.split('/')
  const server = net.createServer((socket) => accept(bounded(socket)))
  server.maxConnections = 256
  await once(server.listen(Number(port), host), 'listening').catch((error: unknown) => {
    throw joinError('JOIN_PORT_BUSY', 'the peer port cannot be opened', {
      port,
      reason: errorCode(error),
    })
  })
  return server
}

/** Returns the reply, if the key that the code pins has signed it. */
export async function ask(
  raw: net.Socket,
  code: Code,
  signer: Signer,
  body: Uint8Array,
): Promise<Uint8Array> {
  const pskCallback = (): tls.PSKCallbackNegotation => ({ psk: code.secret, identity: 'stele' })
  // There is no certificate whose name could be checked. The pin identifies the inviter.
  const socket = bounded(
    tls.connect({ ...TLS, socket: raw, pskCallback, checkServerIdentity: () => undefined }),
  )
  try {
    socket.once('secureConnect', () => socket.write(frame(socket, 'request', signer, body)))
    const reply = await receive(socket, 'reply')
    if (equalBytes(pinOf(reply.key), code.pin)) return reply.body
    throw joinError('JOIN_MISMATCH', 'the answer is not from the member that made the code')
  } finally {
    socket.destroy()
  }
}

/** Returns a function that serves one connection. */
export function answerer(
  code: Code,
  signer: Signer,
  answer: (request: Message) => Promise<Uint8Array>,
  failed: (error: unknown) => void,
): (socket: net.Socket) => void {
  const server = tls.createServer({ ...TLS, pskCallback: () => code.secret }, (socket) => {
    receive(bounded(socket), 'request')
      .then(answer)
      // The caller closes, because it needs the session to check the signature.
      .then((body) => socket.write(frame(socket, 'reply', signer, body)))
      .catch((error: unknown) => {
        socket.destroy()
        failed(error)
      })
  })
  return (socket) => server.emit('connection', socket)
}
