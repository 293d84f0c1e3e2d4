/** A node's audit trail: its rows, proofs and sealed details, whether recent or archived. */
import type { Task } from '../../host/tasks.ts'
import { decodeHeader } from '../../primitives/block.ts'
import { decisionEvent } from '../../primitives/calls/access.ts'
import { decode, encode, fixedBytes, oneOf, optional, struct } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { memberSetAt } from '../../primitives/member-history.ts'
import type { Clock, Logger } from '../../primitives/ports.ts'
import { receiptBundle, verifyReceipt } from '../../primitives/receipt.ts'
import type { Row } from '../../state/db/database.ts'
import { rowKey } from '../../state/db/keyspace.ts'
import { heightOf, sealedRef } from '../../state/db/trail-catalog.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import { DETAILS_BYTES_MAX } from '../../vault/mailbox/mailbox.ts'
import type { Erasure, Mailbox, MailboxAddress } from '../../vault/mailbox/mailbox.ts'
import type { BlobStore } from '../../vault/ports.ts'
import type { PostOffice } from '../../vault/replication/mailbox-delivery.ts'
import type { ChainRules } from '../chain/chain-rules.ts'
import type { ChainStore } from '../chain/chain-store.ts'
import { locationOf, proofAt } from '../chain/saved-proofs.ts'
import { gently } from '../../host/gently.ts'
import { AnnexKeys } from './annex-keys.ts'
import type { AnnexKind } from './annex-keys.ts'
import { Annexes } from './annexes.ts'
import type { AnnexSource } from './annexes.ts'
import { Archiver } from './archiver.ts'
import { SealedRows } from './sealed-rows.ts'
import type { ChunkReader } from './sealed-rows.ts'
import { TrailRows } from './trail-rows.ts'

const SCHEDULE = { firstMs: 5_000, intervalMs: 5_000, retryMs: 60_000 }

const annexQuestion = struct({ kind: oneOf('proofs', 'details'), part: fixedBytes(32) })
const annexAnswer = struct({ ref: optional(sealedRef) })

export interface TrailPorts {
  readonly world: WorldState
  readonly store: ChainStore
  readonly rules: Pick<ChainRules, 'chain' | 'periods'>
  readonly blobs: BlobStore
  readonly reader: ChunkReader
  readonly mailbox: Mailbox
  readonly office: Pick<PostOffice, 'get'>
  /** Puts a question to `Trail.answer` of each other voter. */
  readonly askAll: (question: Uint8Array) => Promise<Uint8Array>[]
  readonly clock: Pick<Clock, 'nowMs'>
  readonly logger: Logger
  readonly signal: AbortSignal
}

export function addressOf({ value }: Row): MailboxAddress {
  return { request: decode(decisionEvent, value).request, section: 0, kind: 'details' }
}

/** Each `row` is one of `auditBySubject`. */
export class Trail {
  readonly background: readonly Task[]
  readonly rows: TrailRows
  readonly archiver: Archiver
  readonly #ports: TrailPorts
  readonly #annexes: Record<AnnexKind, Annexes>

  constructor(options: { dataDir: string; partBytes?: number }, ports: TrailPorts) {
    const { mailbox, logger, signal } = ports
    const sealed = new SealedRows(ports.blobs, ports.reader)
    const annexesOf = (kind: AnnexKind, source: Omit<AnnexSource, 'ask'>): Annexes => {
      const ask: AnnexSource['ask'] = (part) =>
        ports
          .askAll(encode(annexQuestion, { kind, part }))
          .map(async (answer) => decode(annexAnswer, await answer).ref)
      return new Annexes(new AnnexKeys(options.dataDir, kind), sealed, { ...source, ask }, logger)
    }
    this.#ports = ports
    this.rows = new TrailRows(ports.world, sealed)
    this.#annexes = {
      proofs: annexesOf('proofs', {
        local: ({ key }) => proofAt(ports, locationOf(key)),
        isErased: async () => false,
        accepts: (row, value) => this.proves(row, value),
      }),
      details: annexesOf('details', {
        local: async (row) =>
          (await mailbox.get(addressOf(row)).catch(rethrowUnlessDamaged))?.sealed,
        isErased: (row) => mailbox.isDeleted(addressOf(row)),
        accepts: (_, value) => value.length <= DETAILS_BYTES_MAX,
      }),
    }
    const forget = (row: Row) => mailbox.forget(addressOf(row))
    const own = { rows: this.rows, sealed, annexes: Object.values(this.#annexes), forget }
    this.archiver = new Archiver({ ...ports, ...own, pace: gently(signal) }, options.partBytes)
    const failure = 'old audit entries could not be archived'
    this.background = [{ schedule: SCHEDULE, failure, pass: () => this.archiver.run() }]
  }

  /** Call it before the background task runs. */
  async open(): Promise<void> {
    for (const { keys } of Object.values(this.#annexes)) await keys.start()
  }

  /** Whether the blob belongs to an archive. */
  names(blob: Uint8Array): boolean {
    if (this.#ports.world.rows().get(rowKey('trailBlob', blob)) !== undefined) return true
    return Object.values(this.#annexes).some(({ keys }) => keys.names(blob))
  }

  /** Only for voters: the answer holds a key. */
  answer(question: Uint8Array): Uint8Array {
    const { kind, part } = decode(annexQuestion, question)
    return encode(annexAnswer, { ref: this.#annexes[kind].keys.get(part)?.ref ?? null })
  }

  /** The encoded receipt bundle. */
  async proof(row: Row): Promise<Uint8Array | undefined> {
    const local = await proofAt(this.#ports, locationOf(row.key))
    const part = local ? undefined : await this.rows.partOf(row.key)
    return part ? this.#annexes.proofs.get(part, row) : local
  }

  /** Undefined if they were never delivered, or are erased. */
  async details(row: Row): Promise<Uint8Array | undefined> {
    const part = await this.rows.partOf(row.key)
    const archived = part && (await this.#annexes.details.get(part, row))
    if (archived !== undefined) return archived.length > 0 ? archived : undefined
    try {
      return (await this.#ports.office.get(addressOf(row)))?.sealed
    } catch (error) {
      if (error instanceof SteleError) return undefined
      throw error
    }
  }

  /** Erases details from this node's archive and mailbox. False if it had none. */
  async erase(erasure: Erasure): Promise<boolean> {
    const key = rowKey('auditBySubject', erasure.trail)
    const { horizon, periods } = await this.rows.catalog()
    // After a rebuild of the state, an annex may hold the details although no part leads to it yet.
    if (heightOf(key) >= horizon && heightOf(key) < (periods.at(-2)?.end ?? 0)) {
      const message = 'this entry of the audit trail is moving to its archive; ask again later'
      throw new SteleError({ code: 'VAULT_BUSY', message, retryable: true })
    }
    const part = await this.rows.partOf(key)
    const finish = () => this.#ports.mailbox.delete(erasure)
    return part ? this.#annexes.details.erase(part, key, finish) : finish()
  }

  /** Whether a receipt bundle from another member proves this decision. */
  proves({ key }: Row, proof: Uint8Array): boolean {
    const { chain, periods } = this.#ports.rules
    try {
      const bundle = decode(receiptBundle, proof)
      const certified = decodeHeader(bundle.finality.descendant?.header ?? bundle.header)
      verifyReceipt(chain, memberSetAt(periods, certified.epoch, certified.height).set, bundle)
      const { height, position } = locationOf(key)
      return bundle.height === BigInt(height) && bundle.position === position
    } catch (error) {
      if (!(error instanceof SteleError)) throw error
      this.#ports.logger.warn({ code: error.code }, "a proof in a member's audit archive is false")
      return false
    }
  }
}

/** Another member's copy then takes its place. */
export function rethrowUnlessDamaged(error: unknown): undefined {
  if (errorCode(error) !== 'MAILBOX_DAMAGED') throw error
}
