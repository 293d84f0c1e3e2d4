/** Keeps patients' notes at every voter: it pushes new ones, polls for missed ones, and deletes. */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { directives } from '../../contracts/consent/directives.ts'
import { consents } from '../../contracts/consent/tables.ts'
import { readAccount, readerOf } from '../../contracts/index.ts'
import type { Reader } from '../../contracts/index.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { array, decode, encode, fixedBytes, optional } from '../../primitives/codec.ts'
import { struct, u32, u64, variant } from '../../primitives/codec.ts'
import type { Infer, Schema } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { isNoteSigned, patientNote } from '../../privacy/patient-note.ts'
import type { PatientNote } from '../../privacy/patient-note.ts'
import type { NodeParts } from '../runtime/node-parts.ts'
import { standingOf } from './note-rules.ts'
import type { Standing } from './note-rules.ts'
import { BUCKETS, NoteStore } from './note-store.ts'
import type { NoteHead } from './note-store.ts'

const METHOD = 'notes'
const TIMEOUT_MS = 4_000
/** So that a note survives the loss of one node. */
const COPIES_MIN = 2
/** Each round checks this many notes against the ledger. */
const SWEEP = { pauseMs: 1_000, notes: 200 } as const
/** Each round compares the notes with those of one peer. */
const POLL = { pauseMs: 3_000, headsMax: 4_096 } as const
/** A note may arrive a moment before the block with its consent. */
const CATCH_UP = { attempts: 40, pauseMs: 50 } as const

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

export class NoteService {
  readonly #parts: Parts
  readonly #logger: Logger
  readonly #store: NoteStore
  readonly #stopping = new AbortController()
  #loops: Promise<void>[] | undefined
  #sweeping: Iterator<NoteHead> | undefined
  #turn = 0

  constructor(parts: Parts, logger: Logger) {
    this.#parts = parts
    this.#logger = logger
    this.#store = new NoteStore(join(parts.config.dataDir, 'notes'), logger)
  }

  async start(): Promise<void> {
    if (this.#loops !== undefined) return
    await this.#store.start((note) => this.#standing(note)?.grantee)
    this.#parts.network.sync.handle(METHOD, (_from, body) => this.#answer(decode(question, body)))
    this.#loops = [
      this.#repeat(SWEEP.pauseMs, () => this.#sweep()),
      this.#repeat(POLL.pauseMs, () => this.#poll()),
    ]
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    await Promise.all(this.#loops ?? [])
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
    const needed = Math.min(COPIES_MIN, rules.members.voters.length)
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
    for (const consent of this.#store.consentsOf(grantee).filter((each) => each > after)) {
      const note = await this.#get(consent)
      const terms = note && this.#standing(note)
      // An amendment can give a directive to another person.
      if (terms?.grantee !== grantee || terms.from > BigInt(this.#parts.clock.nowMs())) continue
      if (!readAccount(this.#reader, note!.body.account)!.suspended)
        yield { note: note!, until: terms.until }
    }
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
      isNoteSigned(this.#parts.rules.chain, note, readAccount(this.#reader, note.body.account)!)
    )
  }

  #get(consent: string): Promise<PatientNote | undefined> {
    return this.#store.get(consent, (note) => this.#isValid(note))
  }

  /** Returns the note that this node then holds for the consent. Undefined if it refuses this one. */
  async #take(note: PatientNote): Promise<PatientNote | undefined> {
    const { signal } = this.#stopping
    const { consent } = note.body
    for (let n = 0; n < CATCH_UP.attempts && !signal.aborted; n++) {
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
    if (!this.#stopping.signal.aborted) return
    throw new SteleError({
      code: 'NODE_STOPPING',
      message: 'the node is stopping',
      retryable: true,
    })
  }

  async #sweep(): Promise<void> {
    this.#sweeping ??= this.#store.heads()
    for (let n = 0; n < SWEEP.notes && !this.#stopping.signal.aborted; n++) {
      const next = this.#sweeping.next()
      if (next.done === true) {
        this.#sweeping = undefined
        return
      }
      if (standingOf(this.#reader, next.value, this.#parts.clock.nowMs()) === undefined)
        await this.#store.delete(next.value)
    }
  }

  async #poll(): Promise<void> {
    const peers = this.#parts.network.raft.reachable()
    const node = peers[this.#turn++ % peers.length]
    if (node === undefined) return
    const compare: Question = { kind: 'compare', value: this.#store.digests() }
    for (const head of (await this.#ask(node, compare, headList)) ?? []) {
      if ((this.#store.head(toHex(head.consent))?.sequence ?? -1) >= head.sequence) continue
      if (standingOf(this.#reader, head, this.#parts.clock.nowMs()) === undefined) continue
      const note = await this.#ask(node, { kind: 'get', value: head.consent }, heldNote)
      // A peer that does not deliver what it lists loses the rest of its turn.
      if (note?.body.sequence !== head.sequence || !equalBytes(note.body.consent, head.consent))
        return
      if ((await this.#take(note)) === undefined) return
    }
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

  /** Whole buckets, from a random one on, so that a large backlog shrinks with every poll. */
  #differing(theirs: readonly bigint[]): Infer<typeof headList> {
    const differs = this.#store.digests().map((digest, bucket) => digest !== theirs[bucket])
    if (!differs.includes(true)) return []
    const first = Math.floor(Math.random() * BUCKETS)
    const rank = ({ consent }: NoteHead): number => (consent[0]! + first) % BUCKETS
    return [...this.#store.heads()]
      .filter(({ consent }) => differs[consent[0]!])
      .sort((a, b) => rank(a) - rank(b))
      .slice(0, POLL.headsMax)
      .map(({ account, consent, sequence, signer }) => ({ account, consent, sequence, signer }))
  }

  async #ask<T>(node: number, asked: Question, answer: Schema<T>): Promise<T | undefined> {
    const options = { timeoutMs: TIMEOUT_MS, signal: this.#stopping.signal }
    try {
      const body = encode(question, asked)
      return decode(answer, await this.#parts.network.sync.request(node, METHOD, body, options))
    } catch (error) {
      this.#logger.debug({ node, code: errorCode(error) }, "no answer about patients' notes")
      return undefined
    }
  }

  async #repeat(pauseMs: number, round: () => Promise<void>): Promise<void> {
    const { signal } = this.#stopping
    while (!signal.aborted) {
      try {
        await sleep(pauseMs, undefined, { signal, ref: false })
        await round()
      } catch (error) {
        if (!signal.aborted)
          this.#logger.warn({ code: errorCode(error) }, "patients' notes could not be updated")
      }
    }
  }
}
