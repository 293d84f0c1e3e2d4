/** Keeps patients' notes at every voter: it pushes new ones, polls for missed ones, and deletes. */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { directives } from '../../contracts/consent/directives.ts'
import { consents } from '../../contracts/consent/tables.ts'
import { readAccount, readerOf } from '../../contracts/index.ts'
import type { Reader } from '../../contracts/index.ts'
import { gently } from '../../host/gently.ts'
import type { Task } from '../../host/tasks.ts'
import { systemRandom } from '../../host/system.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { array, decode, encode, fixedBytes, optional } from '../../primitives/codec.ts'
import { struct, u32, u64, variant } from '../../primitives/codec.ts'
import type { Infer, Schema } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { poll } from '../../primitives/async/retry.ts'
import { isNoteSigned, patientNote } from '../../privacy/patient-note.ts'
import type { PatientNote } from '../../privacy/patient-note.ts'
import { fewestNewCopies } from '../records/planned-copies.ts'
import type { NodeParts } from '../runtime/node-parts.ts'
import { BUCKETS } from './note-index.ts'
import type { NoteHead } from './note-index.ts'
import { isOfMeanings, keeperOf, senderOf, standingOf } from './note-rules.ts'
import type { Standing } from './note-rules.ts'
import { NoteStore } from './note-store.ts'

const METHOD = 'notes'
const TIMEOUT_MS = 4_000
/** Each round checks this many notes against the ledger. */
const SWEEP = { pauseMs: 1_000, notes: 200 } as const
/** Each round compares the notes with those of one peer. */
const POLL = { pauseMs: 3_000, headsMax: 4_096 } as const
/** A note may arrive a moment before the block with its consent. */
const CATCH_UP = { attempts: 40, pauseMs: 50 } as const
/** A start waits this long for a folder that must be read. The rest is read in the background. */
const INDEX_WAIT_MS = 2_000

const id = fixedBytes(32)
const question = variant({
  compare: array(u64, { min: BUCKETS, max: BUCKETS }),
  get: id,
  offer: patientNote,
})
type Question = Infer<typeof question>
const headList = array(struct({ account: id, consent: id, sequence: u32, signer: id }), {
  max: POLL.headsMax,
})
const heldNote = optional(patientNote)

type Parts = Pick<NodeParts, 'clock' | 'config' | 'executor' | 'network' | 'rules' | 'world'>

const notesTask = (pauseMs: number, pass: Task['pass']): Task => ({
  schedule: { firstMs: pauseMs, intervalMs: pauseMs, retryMs: pauseMs },
  pass,
  failure: "patients' notes could not be updated",
  fieldsOf: (error) => ({ code: errorCode(error) }),
  level: 'warn',
})

export class NoteService {
  readonly background: readonly Task[]
  readonly #parts: Parts
  readonly #logger: Logger
  readonly #signal: AbortSignal
  readonly #store: NoteStore
  #sweeping: Iterator<NoteHead> | undefined
  #turn = 0

  constructor(parts: Parts, logger: Logger, signal: AbortSignal) {
    this.#parts = parts
    this.#logger = logger
    this.#signal = signal
    const { dataDir } = parts.config
    const paths = {
      folder: join(dataDir, 'notes'),
      indexPath: join(dataDir, 'indexes', 'notes.db'),
    }
    this.#store = new NoteStore(paths, logger)
    this.background = [
      notesTask(SWEEP.pauseMs, () => this.#completeIndex(gently(signal))),
      notesTask(SWEEP.pauseMs, () => this.#sweep()),
      notesTask(POLL.pauseMs, () => this.#poll()),
    ]
  }

  /** Opens the folder, and answers the other nodes. Call it before the background tasks run. */
  async open(): Promise<void> {
    await this.#store.start()
    const limit = AbortSignal.timeout(INDEX_WAIT_MS)
    await this.#completeIndex(async () => limit.throwIfAborted()).catch((error: unknown) => {
      if (error !== limit.reason) throw error
    })
    this.#parts.network.sync.handle(METHOD, (_from, body) => this.#answer(decode(question, body)))
  }

  /** Call it once the background tasks have ended. */
  close(): void {
    this.#store.index.close()
  }

  /** Deletes the notes of a patient that must not be kept, without waiting for the sweep. */
  async removeEnded(account: Uint8Array): Promise<void> {
    for (const head of this.#store.index.heads('', { account })) await this.#review(head)
  }

  /**
   * Stores a note at every voter that answers. If some node holds a rival with the same or a higher
   * number, `stored` is false and `sequence` is that number. Throws NOTE_*.
   */
  async put(note: PatientNote): Promise<{ readonly stored: boolean; readonly sequence: number }> {
    const own = await this.#take(note)
    if (own === undefined) {
      throw new SteleError({
        code: 'NOTE_REFUSED',
        message: 'the note is not signed by the patient of a current consent to one account',
      })
    }
    const { network, rules } = this.#parts
    const offer: Question = { kind: 'offer', value: note }
    const theirs = await Promise.all(
      network.raft.reachable().map((node) => this.#ask(node, offer, heldNote)),
    )
    const { consent, sequence } = note.body
    const held = [own, ...theirs].filter(
      (each): each is PatientNote =>
        each !== undefined &&
        each !== null &&
        equalBytes(each.body.consent, consent) &&
        each.body.sequence >= sequence &&
        this.#isValid(each),
    )
    if (held.some(({ signature }) => !equalBytes(signature, note.signature)))
      return { stored: false, sequence: Math.max(...held.map(({ body }) => body.sequence)) }
    const needed = Math.min(fewestNewCopies(rules), rules.members.voters.length)
    if (held.length >= needed) return { stored: true, sequence }
    throw new SteleError({
      code: 'NOTE_TOO_FEW_COPIES',
      message: 'too few nodes answered to store the note',
      details: { answered: held.length, needed },
      retryable: true,
    })
  }

  /** The notes of a grantee's consents that are in force now, by consent id, after `after`. */
  async *notesFor(
    grantee: string,
    after: string,
  ): AsyncGenerator<{ readonly note: PatientNote; readonly until: bigint }> {
    for (const { consent } of this.#store.index.heads(after, { grantee })) {
      const note = await this.#get(toHex(consent))
      const terms = note && this.#standing(note)
      // An amendment can give a directive to another person.
      if (terms?.grantee !== grantee || terms.from > BigInt(this.#parts.clock.nowMs())) continue
      if (!readAccount(this.#reader, note!.body.account)!.suspended)
        yield { note: note!, until: terms.until }
    }
  }

  /**
   * The note with the meanings of a patient's refusals, for her or her institution. It asks the other
   * nodes first, because this one may have been away when she left it.
   */
  async meaningsOf(patient: Uint8Array, caller: string): Promise<PatientNote | undefined> {
    const keeper = keeperOf(this.#reader, patient)
    if (keeper === undefined || ![patient, keeper].map(toHex).includes(caller))
      throw new SteleError({
        code: 'RPC_NOT_FOUND',
        message: 'there is no such patient, or it is not for the caller to know',
      })
    const asked: Question = { kind: 'get', value: patient }
    const theirs = await Promise.all(
      this.#parts.network.raft.reachable().map((node) => this.#ask(node, asked, heldNote)),
    )
    for (const note of theirs) if (note && this.#isValid(note)) await this.#take(note)
    return this.#get(toHex(patient))
  }

  /** Whether the peer answers questions about notes. */
  async isServedBy(node: number): Promise<boolean> {
    const asked: Question = { kind: 'get', value: new Uint8Array(32) }
    return (await this.#ask(node, asked, heldNote)) !== undefined
  }

  senderOf({ body, signer }: PatientNote): Uint8Array | undefined {
    return senderOf(this.#reader, { ...body, signer })
  }

  /** The newest executed state: a node that has attested a revocation serves its note no longer. */
  get #reader(): Reader {
    return readerOf(this.#parts.executor.tip.layer ?? this.#parts.world.view())
  }

  #standing({ body, signer }: PatientNote): Standing | undefined {
    return standingOf(this.#reader, { ...body, signer }, this.#parts.clock.nowMs())
  }

  #isValid(note: PatientNote): boolean {
    return (
      this.#standing(note) !== undefined &&
      isNoteSigned(this.#parts.rules.chain, note, readAccount(this.#reader, this.senderOf(note)!)!)
    )
  }

  #get(consent: string): Promise<PatientNote | undefined> {
    return this.#store.get(consent, (note) =>
      this.#isValid(note) ? this.#standing(note)?.grantee : undefined,
    )
  }

  #completeIndex(pause: () => Promise<void>): Promise<void> {
    return this.#store.completeIndex((note) => this.#standing(note)?.grantee, pause)
  }

  /** Returns the note that this node then holds for the consent. Undefined if it refuses this one. */
  async #take(note: PatientNote): Promise<PatientNote | undefined> {
    const signal = this.#signal
    const { consent } = note.body
    for (let n = 0; n < CATCH_UP.attempts && !signal.aborted; n++) {
      if (isOfMeanings(note.body) && readAccount(this.#reader, consent)) break
      if (this.#reader.get(consents, consent) ?? this.#reader.get(directives, consent)) break
      await sleep(CATCH_UP.pauseMs)
    }
    // This drops a held note whose key was removed, however high its number.
    if (!signal.aborted) await this.#get(toHex(consent))
    this.#requireRunning()
    if (!this.#isValid(note)) return undefined
    await this.#store.put(note, this.#standing(note)!.grantee)
    this.#requireRunning()
    return this.#get(toHex(consent))
  }

  #requireRunning(): void {
    if (!this.#signal.aborted) return
    throw new SteleError({
      code: 'NODE_STOPPING',
      message: 'the node is stopping',
      retryable: true,
    })
  }

  async #sweep(): Promise<void> {
    this.#sweeping ??= this.#fromAnywhere()
    for (let n = 0; n < SWEEP.notes && !this.#signal.aborted; n++) {
      const next = this.#sweeping.next()
      if (next.done === true) {
        this.#sweeping = undefined
        return
      }
      await this.#review(next.value)
    }
  }

  /** Every note, or those of a bucket. The start is random, so that short walks leave none out. */
  *#fromAnywhere(bucket?: number): Generator<NoteHead> {
    const prefix = bucket === undefined ? '' : toHex(Uint8Array.of(bucket))
    const start = prefix + toHex(systemRandom.bytes(32)).slice(prefix.length)
    yield* this.#store.index.heads(start, {}, prefix)
    yield* this.#store.index.heads(prefix, {}, start)
  }

  async #review(head: NoteHead): Promise<void> {
    const standing = standingOf(this.#reader, head, this.#parts.clock.nowMs())
    if (standing === undefined) await this.#store.delete(head)
    // Reading the note files it under the grantee that an amendment has named.
    else if (standing.grantee !== head.grantee) await this.#get(toHex(head.consent))
  }

  async #poll(): Promise<void> {
    const peers = this.#parts.network.raft.reachable()
    const node = peers[this.#turn++ % peers.length]
    if (node !== undefined) await this.#pull(node)
  }

  /** Fetches notes from `node` until it lists no newer one. False if it did not deliver. */
  async copyFrom(node: number): Promise<boolean> {
    return (await poll(() => this.#pull(node), { until: (result) => result !== 'more' })) === 'done'
  }

  async #pull(node: number): Promise<'done' | 'more' | 'failed'> {
    const compare: Question = { kind: 'compare', value: this.#store.index.digests() }
    const heads = await this.#ask(node, compare, headList)
    if (heads === undefined) return 'failed'
    let taken = 0
    for (const head of heads) {
      if ((this.#store.index.head(toHex(head.consent))?.sequence ?? -1) >= head.sequence) continue
      if (standingOf(this.#reader, head, this.#parts.clock.nowMs()) === undefined) continue
      const note = await this.#ask(node, { kind: 'get', value: head.consent }, heldNote)
      // A peer that does not deliver what it lists loses the rest of its turn.
      if (note?.body.sequence !== head.sequence || !equalBytes(note.body.consent, head.consent))
        return 'failed'
      if ((await this.#take(note)) === undefined) return 'failed'
      taken++
    }
    return taken > 0 && heads.length === POLL.headsMax ? 'more' : 'done'
  }

  async #answer(asked: Question): Promise<Uint8Array> {
    this.#requireRunning()
    switch (asked.kind) {
      case 'compare':
        return encode(headList, this.#differing(asked.value))
      case 'get':
        return encode(heldNote, (await this.#get(toHex(asked.value))) ?? null)
      case 'offer':
        return encode(heldNote, (await this.#take(asked.value)) ?? null)
    }
  }

  /** From a random place on, so that a large backlog shrinks with every poll. */
  #differing(theirs: readonly bigint[]): Infer<typeof headList> {
    const { index } = this.#store
    const buckets = index.digests().flatMap((digest, at) => (digest === theirs[at] ? [] : [at]))
    const first = Math.floor(Math.random() * buckets.length)
    const list: Infer<typeof headList>[number][] = []
    for (const bucket of [...buckets.slice(first), ...buckets.slice(0, first)]) {
      for (const { account, consent, sequence, signer } of this.#fromAnywhere(bucket)) {
        if (list.push({ account, consent, sequence, signer }) === POLL.headsMax) return list
      }
    }
    return list
  }

  async #ask<T>(node: number, asked: Question, answer: Schema<T>): Promise<T | undefined> {
    const options = { timeoutMs: TIMEOUT_MS, signal: this.#signal }
    try {
      const body = encode(question, asked)
      return decode(answer, await this.#parts.network.sync.request(node, METHOD, body, options))
    } catch (error) {
      this.#logger.debug({ node, code: errorCode(error) }, "no answer about patients' notes")
      return undefined
    }
  }
}
