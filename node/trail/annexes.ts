/**
 * An annex holds the proofs, or the sealed details, of the decisions in one part. Each node makes
 * its own: certificates differ between nodes, and details can be erased.
 */
import { randomBytes } from 'node:crypto'
import { bytesToText, equalBytes } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { Row } from '../../state/db/database.ts'
import type { Part, SealedRef } from '../../state/db/trail-catalog.ts'
import { packRows } from '../../state/snapshot/format.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import type { AnnexKey, AnnexKeys } from './annex-keys.ts'
import { isLost } from './sealed-rows.ts'
import type { SealedRows } from './sealed-rows.ts'

/** Stands in for an erased value, so that a new node takes it from no other member. */
const ERASED = new Uint8Array(0)
/** Bounds what another member can make this node download. */
const ANNEX_BYTES_MAX = 64 * 1024 * 1024

/** Each `row` is one of `auditBySubject`. */
export interface AnnexSource {
  /** The value, if this node has it outside the archive. */
  local(row: Row): Promise<Uint8Array | undefined>
  isErased(row: Row): Promise<boolean>
  /** Whether to believe a value from another member. */
  accepts(row: Row, value: Uint8Array): boolean
  /** One answer for each other member; null if it has no annex yet. */
  ask(part: Uint8Array): Promise<SealedRef | null>[]
}

const valueIn = (annex: readonly Row[] | undefined, { key }: Row): Uint8Array | undefined =>
  annex?.find((each) => equalBytes(each.key, key))?.value

export class Annexes {
  readonly keys: AnnexKeys
  readonly #sealed: SealedRows
  readonly #source: AnnexSource
  readonly #logger: Logger
  readonly #locks = new KeyedLock()

  constructor(keys: AnnexKeys, sealed: SealedRows, source: AnnexSource, logger: Logger) {
    this.keys = keys
    this.#sealed = sealed
    this.#source = source
    this.#logger = logger
  }

  /** Empty if it was erased. An outage is thrown, unless another member helps out. */
  async get(part: Part, row: Row): Promise<Uint8Array | undefined> {
    let outage: unknown
    const { value, isSettled } = await this.#locked(part, async (key) => {
      const own = await this.#open(key).catch((error: unknown) => void (outage = error))
      return { value: await this.#here(own, row), isSettled: own && key!.isSettled }
    })
    if (value !== undefined || isSettled) return value
    const others = await this.#others(part)
    if (outage !== undefined && !others.some(Boolean)) throw outage
    return this.#choose(others, row)
  }

  async isSettled({ ref }: Part): Promise<boolean> {
    const key = this.keys.get(ref.blob)
    return key?.isSettled === true && this.#sealed.store.has(key.ref.blob)
  }

  /** Makes, completes or repairs an annex. Afterwards it holds all that `local` gives. */
  settle(part: Part, rows: readonly Row[], pace: () => Promise<void>): Promise<void> {
    return this.#locked(part, async (key) => {
      const own = await this.#open(key)
      let others: (Row[] | undefined)[] | undefined
      const next: Row[] = []
      for (const row of rows) {
        const here = await this.#here(own, row)
        const value = here ?? this.#choose((others ??= await this.#others(part)), row)
        if (value !== undefined) next.push({ key: row.key, value })
        await pace()
      }
      // The operator may still bring a lost blob back, so its key is not given up for nothing.
      if (key && !own && !others?.some(Boolean) && next.every(({ value }) => value.length === 0))
        return
      const isSettled = next.length === rows.length || others!.every(Boolean)
      const isSame = own && equalBytes(packRows(own), packRows(next))
      if (!isSame || !(await this.#sealed.store.has(key!.ref.blob)))
        await this.#replace(part, next, isSettled)
      else if (isSettled !== key!.isSettled) await this.keys.put({ ...key!, isSettled })
    })
  }

  /** Rewrites the annex without a value. `finish` runs before anything can copy the value again. */
  erase<T>(part: Part, rowKey: Uint8Array, finish: () => Promise<T>): Promise<T | true> {
    return this.#locked(part, async (key) => {
      const own = await this.#open(key)
      const erased = { key: rowKey, value: ERASED }
      const before = valueIn(own, erased)
      if (own && before?.length !== 0) {
        const rest = own.filter((row) => !equalBytes(row.key, rowKey))
        await this.#replace(part, [...rest, erased], key!.isSettled)
      }
      // If the lost blob comes back, `settle` erases the value.
      if (key && !own) await this.keys.put({ ...key, isSettled: false })
      const result = await finish()
      return (before !== undefined && before.length > 0) || result
    })
  }

  /** Deletes the annexes of all periods up to this one. */
  async deleteUpTo(end: number, pace: () => Promise<void>): Promise<void> {
    for await (const key of this.keys.all()) {
      await pace()
      if (key.end > end) continue
      await this.#sealed.delete(key.ref)
      await this.keys.delete(key)
    }
  }

  #locked<T>({ ref }: Part, task: (key: AnnexKey | undefined) => Promise<T>): Promise<T> {
    return this.#locks.run(bytesToText(ref.blob), () => task(this.keys.get(ref.blob)))
  }

  async #here(own: Row[] | undefined, row: Row): Promise<Uint8Array | undefined> {
    if (await this.#source.isErased(row)) return ERASED
    return valueIn(own, row) ?? this.#source.local(row)
  }

  /** A kill leaves at most a blob without a key, which the vault removes as an orphan. */
  async #replace({ ref: { blob }, end }: Part, rows: Row[], isSettled: boolean): Promise<void> {
    const before = this.keys.get(blob)
    const ref = await this.#sealed.put(rows, randomBytes(32))
    await this.keys.put({ part: blob, end: BigInt(end), ref, isSettled })
    if (before !== undefined) await this.#sealed.delete(before.ref)
  }

  async #open(key: AnnexKey | undefined): Promise<Row[] | undefined> {
    try {
      return key && (await this.#sealed.get(key.ref))
    } catch (error) {
      if (!isLost(error)) throw error
      this.#logger.error({ error }, 'archived audit proofs or details are lost on this node')
      return undefined
    }
  }

  #others({ ref }: Part): Promise<(Row[] | undefined)[]> {
    const open = async (answer: Promise<SealedRef | null>) => {
      try {
        const theirs = await answer
        return theirs && theirs.size <= ANNEX_BYTES_MAX ? await this.#sealed.get(theirs) : undefined
      } catch (error) {
        if (!(error instanceof SteleError)) throw error
        this.#logger.debug({ code: errorCode(error) }, "a member's audit archive cannot be read")
        return undefined
      }
    }
    return Promise.all(this.#source.ask(ref.blob).map(open))
  }

  /** An erasure wins, and otherwise the value that most members have. */
  #choose(others: (Row[] | undefined)[], row: Row): Uint8Array | undefined {
    const values = others.flatMap((annex) => valueIn(annex, row) ?? [])
    const weight = (value: Uint8Array): number =>
      value.length === 0 ? values.length : values.filter((each) => equalBytes(each, value)).length
    return values
      .toSorted((a, b) => weight(b) - weight(a))
      .find((value) => this.#source.accepts(row, value))
  }
}
