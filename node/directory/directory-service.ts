/** Spreads staff directories between nodes: it pushes new ones, and polls for those it missed. */
import { join } from 'node:path'
import { readAccount, readerOf, readMember } from '../../contracts/index.ts'
import type { Reader } from '../../contracts/index.ts'
import type { Tasks } from '../../host/tasks.ts'
import type { NodeKeys } from '../../keystore/keys.ts'
import {
  array,
  boolean,
  bytes,
  decode,
  encode,
  fixedBytes,
  optional,
  struct,
  u32,
  variant,
} from '../../primitives/codec.ts'
import type { Infer, Schema } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { PART_COUNT } from '../../primitives/staff-directory/staff-directory-parts.ts'
import { DIRECTORY_LIMITS } from '../../primitives/staff-directory/staff-directory.ts'
import type { NodeParts } from '../runtime/node-parts.ts'
import { MAIN, PARTS, type DirectoryFormat, type SignedDocument } from './directory-formats.ts'
import { DirectoryKeeper } from './directory-keeper.ts'
import { DirectoryStore } from './directory-store.ts'
import { NameHistory } from './name-history.ts'

const TIMEOUT_MS = 4_000
/** One peer is asked each time, in turn. */
const SCHEDULE = { firstMs: 5_000, intervalMs: 5_000, retryMs: 5_000 }
const FAILURE = 'a staff directory could not be stored'

const document = bytes({ max: DIRECTORY_LIMITS.bytesMax })
const question = variant({ heads: array(u32, { max: 0 }), get: u32, offer: document })
type Question = Infer<typeof question>
const heads = array(struct({ member: u32, key: fixedBytes(32), sequence: u32 }), {
  max: 1024 * PART_COUNT,
})

type Parts = Pick<NodeParts, 'clock' | 'config' | 'executor' | 'network' | 'rules' | 'world'>

/** One for the main documents, and one for the parts. */
export interface Directories extends Readonly<Record<'main' | 'parts', DirectoryService>> {
  readonly history: NameHistory
}

interface Collaborators {
  readonly parts: Parts
  readonly tasks: Tasks
  readonly onStored: (document: SignedDocument) => Promise<void>
}

/** Opens the folders, and begins the exchange with the other nodes. */
export async function openDirectories(
  keys: NodeKeys,
  { parts, tasks }: Omit<Collaborators, 'onStored'>,
): Promise<Directories> {
  const onStored = ({ directory }: SignedDocument): Promise<void> => history.note(directory)
  const services = {
    main: new DirectoryService(keys, MAIN, { parts, tasks, onStored }),
    parts: new DirectoryService(keys, PARTS, { parts, tasks, onStored }),
  }
  const history = new NameHistory(
    { folder: join(parts.config.dataDir, 'name-history'), secret: keys.attestation },
    {
      stores: { main: services.main.store, parts: services.parts.store },
      blockTimeMs: () => Number(parts.executor.tip.timeMs),
      nowMs: () => parts.clock.nowMs(),
      logger: tasks.logger,
    },
  )
  for (const { store } of Object.values(services)) await store.start()
  await history.start()
  for (const service of Object.values(services)) service.listen()
  return { ...services, history }
}

export class DirectoryService {
  readonly store: DirectoryStore
  readonly #keeper: DirectoryKeeper
  readonly #parts: Parts
  readonly #tasks: Tasks
  readonly #onStored: Collaborators['onStored']

  constructor(keys: NodeKeys, format: DirectoryFormat, { parts, tasks, onStored }: Collaborators) {
    this.#parts = parts
    this.#tasks = tasks
    this.#onStored = onStored
    const { logger } = tasks
    const { chain } = parts.rules
    const folder = join(parts.config.dataDir, format.name)
    this.store = new DirectoryStore({ format, folder, chain, secret: keys.attestation }, logger)
    // The newest executed state, so that an account can be listed as soon as it is enrolled.
    const reader = (): Reader => readerOf(parts.executor.tip.layer ?? parts.world.view())
    this.#keeper = new DirectoryKeeper(this.store, {
      chain,
      operatorKey: (member) => readMember(reader(), member)?.operatorKey,
      account: (id) => readAccount(reader(), id),
    })
  }

  /** Begins the exchange with the other nodes. Call it once, after the store has started. */
  listen(): void {
    const { sync, raft } = this.#parts.network
    sync.handle(this.store.format.name, (_from, body) => this.#answer(decode(question, body)))
    raft.onPeerChange((node, connected) => {
      if (connected) this.#inBackground(this.copyFrom(node))
    })
    for (const node of raft.reachable()) this.#inBackground(this.copyFrom(node))
    let turn = 0
    // A pass does not wait for its peer, so a slow one does not delay the others' turns.
    const pass = async (): Promise<void> => {
      const peers = raft.reachable()
      const node = peers[turn++ % peers.length]
      if (node !== undefined) this.#inBackground(this.copyFrom(node))
    }
    this.#tasks.repeat({ schedule: SCHEDULE, failure: FAILURE, pass })
  }

  /**
   * Stores a directory on a majority of the voters, and returns how many hold it. It first reads a
   * majority, so that a node that lost its copy does not accept an old sequence number.
   */
  async publish(signed: Uint8Array): Promise<number> {
    await this.#onMajority((node) => this.copyFrom(node))
    await this.#take(signed)
    const offer: Question = { kind: 'offer', value: signed }
    return this.#onMajority(async (node) => (await this.#ask(node, offer, boolean)) === true)
  }

  async #onMajority(ask: (node: number) => Promise<boolean>): Promise<number> {
    const { config, network, rules } = this.#parts
    const reachable = network.raft.reachable()
    const answers = await Promise.all(
      rules.members.voters.map(
        async ({ node }) => node === config.node || (reachable.includes(node) && ask(node)),
      ),
    )
    const answered = answers.filter(Boolean).length
    const needed = Math.floor(answers.length / 2) + 1
    if (answered >= needed) return answered
    throw new SteleError({
      code: 'DIRECTORY_TOO_FEW_COPIES',
      message: 'too few nodes answered to store the staff directory',
      details: { answered, needed },
      retryable: true,
    })
  }

  /** Fetches what `node` has that is newer. False if it did not answer. */
  async copyFrom(node: number): Promise<boolean> {
    const theirs = await this.#ask(node, { kind: 'heads', value: [] }, heads)
    if (theirs === undefined) return false
    for (const head of new Map(theirs.map((each) => [each.member, each])).values()) {
      if (!this.#keeper.wants(head)) continue
      const found = await this.#ask(node, { kind: 'get', value: head.member }, optional(document))
      if (found === undefined) return false
      if (found !== null) await this.#takeFromPeer(found)
    }
    return true
  }

  async #answer(asked: Question): Promise<Uint8Array> {
    switch (asked.kind) {
      case 'heads':
        return encode(heads, this.#keeper.heads())
      case 'get':
        return encode(optional(document), this.store.get(asked.value)?.bytes ?? null)
      case 'offer':
        return encode(boolean, await this.#takeFromPeer(asked.value))
    }
  }

  /** A node that is behind may not know an account or a key yet. A later poll tries again. */
  async #takeFromPeer(signed: Uint8Array): Promise<boolean> {
    try {
      await this.#take(signed)
      return true
    } catch (error) {
      const code = errorCode(error)
      if (code?.startsWith('DIRECTORY_') !== true) throw error
      this.#tasks.logger.debug({ code }, "a peer's staff directory was not taken")
      return false
    }
  }

  #take(signed: Uint8Array): Promise<void> {
    if (this.#tasks.signal.aborted)
      throw new SteleError({ code: 'NODE_STOPPING', message: 'the node is stopping' })
    return this.#tasks.track(this.#keeper.take(signed).then(this.#onStored))
  }

  async #ask<T>(node: number, asked: Question, answer: Schema<T>): Promise<T | undefined> {
    const { signal } = this.#tasks
    const options = { timeoutMs: TIMEOUT_MS, maxBytes: DIRECTORY_LIMITS.bytesMax + 16, signal }
    try {
      const body = encode(question, asked)
      return decode(
        answer,
        await this.#parts.network.sync.request(node, this.store.format.name, body, options),
      )
    } catch (error) {
      this.#tasks.logger.debug(
        { node, code: errorCode(error) },
        'no answer about staff directories',
      )
      return undefined
    }
  }

  #inBackground(work: Promise<unknown>): void {
    work.catch((error: unknown) => {
      if (this.#tasks.signal.aborted) return
      this.#tasks.logger.warn({ code: errorCode(error) }, FAILURE)
    })
  }
}
