/**
 * One of three processes that do nothing for a write but what the parts of a node ask for (see floor.ts). The leader takes a JSON-RPC call by Fastify and hands 600 bytes to two followers over
 * libp2p with Noise; all three write them to a file and sync it; the leader answers once it and one follower have. `signed` adds the signatures of a block of one transaction. No execution, no state, no Raft.
 */
import { fdatasync, fsyncSync, openSync, writeSync, writevSync } from 'node:fs'
import { join } from 'node:path'
import websocket from '@fastify/websocket'
import Fastify from 'fastify'
import { createNetwork } from '../p2p/network.ts'
import type { Network } from '../p2p/network.ts'
import { DEFAULT_P2P } from '../p2p/options.ts'
import type { PeerRecord } from '../p2p/roster.ts'
import { noMetrics, silentLogger } from '../primitives/ports.ts'
import { createSigner, verify } from '../primitives/signature.ts'

const NODES = 3
const ENTRY_BYTES = 600
const ANSWER_BYTES = 40
const FILE_BYTES = 32 * 1024 * 1024
const CHAIN = new Uint8Array(32).fill(1)
const secretOf = (node: number): Uint8Array => new Uint8Array(32).fill(node)

const signer = createSigner(secretOf(1))
const MESSAGE = new Uint8Array(330)
const SIGNATURE = signer.sign(MESSAGE)

function checkSignature(): void {
  if (!verify(signer.publicKey, MESSAGE, SIGNATURE)) throw new Error('a sound signature was refused')
}

export interface Ready { readonly addresses: readonly string[]; readonly url: string }

/** A file of zeros, as the ledger's segments are, so that a sync writes data alone. */
class Log {
  readonly #fd: number
  #at = 0

  constructor(path: string) {
    this.#fd = openSync(path, 'w+')
    for (let at = 0, zeros = new Uint8Array(128 * 1024); at < FILE_BYTES; at += zeros.length) writeSync(this.#fd, zeros, 0, zeros.length, at)
    fsyncSync(this.#fd)
  }

  append(entry: Uint8Array): Promise<void> {
    writevSync(this.#fd, [entry], this.#at)
    this.#at = (this.#at + entry.length) % (FILE_BYTES - ENTRY_BYTES)
    return new Promise((resolve, reject) => fdatasync(this.#fd, (error) => (error === null ? resolve() : reject(error))))
  }
}

/** One of the three: node 1 leads. */
async function serve(node: number, directory: string, signed: boolean): Promise<void> {
  const records = (addresses: readonly (readonly string[])[]): PeerRecord[] => Array.from({ length: NODES }, (_, i) => ({ node: i + 1, member: i + 1, transportKey: createSigner(secretOf(i + 1)).publicKey, addresses: addresses[i] ?? [] }))
  const clock = { nowMs: () => Date.now(), monotonicMs: () => performance.now() }
  const random = { bytes: (length: number) => crypto.getRandomValues(new Uint8Array(length)), jitter: (below: number) => Math.floor(Math.random() * below) }
  const network = await createNetwork({ chain: CHAIN, self: node, secret: secretOf(node), members: records([]), p2p: DEFAULT_P2P }, { logger: silentLogger, metrics: noMetrics, clock, random })
  await network.start()
  const log = new Log(join(directory, `${node}`))
  const app = Fastify()
  if (node === 1) {
    const write = lead(network, log, signed)
    await app.register(websocket)
    app.get('/ws', { websocket: true }, (socket) => { socket.on('message', (call: Buffer) => void write(call.toString()).then((answer) => socket.send(answer))) })
  } else follow(network, log, signed)
  process.on('message', (addresses: string[][]) => network.roster.update(records(addresses)))
  process.once('disconnect', () => process.exit())
  process.send!({ addresses: network.host.addresses(), url: await app.listen({ port: 0, host: '127.0.0.1' }) } satisfies Ready)
  while (network.raft.reachable().length < NODES - 1) await new Promise((resolve) => setTimeout(resolve, 10))
  process.send!('connected')
}

function follow(network: Network, log: Log, signed: boolean): void {
  network.raft.onMessage((from, _channel, entry) => {
    void log.append(entry).then(() => network.raft.send(from, 'control', entry.slice(0, ANSWER_BYTES)))
    if (!signed) return
    // The client's and the leader's, while the disk works.
    checkSignature()
    checkSignature()
  })
}

function lead(network: Network, log: Log, signed: boolean): (call: string) => Promise<string> {
  let number = 0
  let acknowledged: () => void = () => undefined
  // The second answer to an entry may come while the next one is on its way.
  network.raft.onMessage((_from, _channel, answer) => { if (numberOf(answer) === number) acknowledged() })
  return async (call) => {
    const { id } = JSON.parse(call) as { id: number }
    if (signed) {
      checkSignature()
      signer.sign(MESSAGE)
    }
    const entry = new Uint8Array(ENTRY_BYTES)
    new DataView(entry.buffer).setUint32(0, ++number)
    const heard = new Promise<void>((resolve) => { acknowledged = resolve })
    const stored = log.append(entry)
    for (let node = 2; node <= NODES; node++) network.raft.send(node, 'append', entry)
    await Promise.all([heard, stored])
    return JSON.stringify({ jsonrpc: '2.0', id, result: { code: 'OK' } })
  }
}

const numberOf = (answer: Uint8Array): number => new DataView(answer.buffer, answer.byteOffset).getUint32(0)

await serve(Number(process.argv[2]), process.argv[3]!, process.argv[4] === 'signed')
