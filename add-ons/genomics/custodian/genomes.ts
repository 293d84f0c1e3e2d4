/** Counts the carriers of a variant among the patients whose limits allow a use. */
import { createHash } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { READ_DEFAULTS } from '../../../client/actions/read-record.ts'
import { followChartLog } from '../../../client/charts/log-cache.ts'
import type { Client } from '../../../client/create-client.ts'
import { entryContent } from '../../../client/packs/open-entries.ts'
import type { PackKeys } from '../../../client/packs/deal-keys.ts'
import { allowsUse, type DataUse } from '../../../interop/genomes/data-use.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import {
  newestOf,
  type Chart,
  type ChartEntry,
} from '../../../primitives/calls/charts/chart-log.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import type { Logger } from '../../../primitives/ports.ts'
import { KeyedLock } from '../../../storage/keyed-lock.ts'
import type { PackKeyStore } from '../../../custodian/keys/pack-key-store.ts'
import { IndexLedger } from '../../../custodian/search/index-ledger.ts'
import { findEntries } from '../../../institution/charts/read-entries.ts'
import { GenomeIndex } from './genome-index.ts'
import { decodeGenomicNote, decodeLimits, GENOMIC_NOTES } from '../institution/notes.ts'
import { Refusals } from './refusals.ts'
import type {
  CountRequest,
  GenomeCount,
  GenomeStatus,
  VariantQuery,
} from '../../../custodian-api/messages/genomics.ts'

const CHARTS_AT_ONCE = 8
const IS_OF_RECORD = /^(PACK_|CODEC_|SECTION_|VCF_|GENOME_|CLIENT_CHUNK_UNAVAILABLE)/

interface Parts {
  readonly client: Client
  readonly packs: Pick<PackKeyStore, 'find' | 'getIntact'>
  readonly logger: Logger
  readonly signal: AbortSignal
}

/** A chart's live genomes and present limits, at one revision. */
interface Person {
  readonly revision: number
  readonly genomes: readonly ChartEntry[]
  readonly limits: readonly string[]
  readonly isOwnChoice: boolean
}

const nameOf = ({ pack, slot }: ChartEntry): string => `${toHex(pack.pack)}/${slot}`

/** It stores nothing durably. The charts are the only source, and are checked at each question. */
export class Genomes {
  readonly #parts: Parts
  readonly #ledger: IndexLedger
  readonly #refusals: Refusals
  readonly #lock = new KeyedLock()
  /** Account → its packs that hold a genome or limits. */
  readonly #packs = new Map<string, Set<string>>()
  readonly #people = new Map<string, Person>()
  /** Account → record → index. A genome is opened only once a question may count it. */
  readonly #indexes = new Map<string, Map<string, GenomeIndex>>()
  readonly #found = new WeakMap<Chart, { seen: number; entries: ChartEntry[] }>()
  #hasListed = false

  constructor({ member }: { readonly member: number }, parts: Parts) {
    this.#parts = parts
    this.#refusals = new Refusals(parts.client)
    this.#ledger = new IndexLedger(parts.client, member, parts.signal)
    parts.signal.addEventListener('abort', () => {
      for (const subject of this.#indexes.keys()) this.#keepIndexes(subject, [])
    })
  }

  packKept({ subject, pack, entries }: PackKeys): void {
    if (!entries.some(({ note }) => decodeGenomicNote(note) !== undefined)) return
    this.#list(toHex(subject), pack)
  }

  #list(subject: string, pack: Uint8Array): void {
    this.#packs.set(subject, (this.#packs.get(subject) ?? new Set()).add(toHex(pack)))
  }

  /** Drops all that was read from a chart, after an erasure in it. */
  forget(subject: Uint8Array): void {
    this.#people.delete(toHex(subject))
    this.#keepIndexes(toHex(subject), [])
  }

  async status(account: Uint8Array): Promise<GenomeStatus> {
    const subject = toHex(account)
    await this.#listPacks()
    const person = (await this.#current([subject])).get(subject)
    return {
      genomes: person?.genomes.length ?? 0,
      limits: [...(person?.limits ?? [])],
      isOwnChoice: person?.isOwnChoice ?? false,
      refusesResearch: (await this.#refusals.among([subject], 'GRU')).size > 0,
    }
  }

  /** One at a time, so that no genome is opened twice. */
  count(request: CountRequest): Promise<GenomeCount> {
    return this.#lock.run('count', () => this.#count(request))
  }

  async #count({ query, use }: CountRequest): Promise<GenomeCount> {
    const { client } = this.#parts
    await this.#listPacks()
    const people = await this.#current([...this.#packs.keys()])
    const allowed = [...people.keys()]
      .filter((subject) => allowsUse(people.get(subject)!.limits, use, client.nowMs()))
      .sort()
    const refused = await this.#refusals.among(allowed, use.purpose)
    const groups = await this.#refusals.groupsOf(allowed)
    const result = { carriers: 0, alleles: 0, people: [] as Uint8Array[] }
    const byPatient = new Map<string, number>()
    const cohort = createHash('sha256')
    for (const [at, subject] of allowed.entries()) {
      const group = groups[at]!
      if (refused.has(subject) || group.some((id) => this.#declines(people.get(id), use))) continue
      const found = await this.#copies(subject, people.get(subject)!, query)
      if (found.size === 0) continue
      for (const entry of found.keys()) {
        cohort.update(`${nameOf(entry)} `)
        // A caller may hold an answer from a release that did not normalise. The same noise on
        // both counts would show their exact difference.
        if (this.#indexes.get(subject)?.get(nameOf(entry))?.normalises(query) !== false)
          cohort.update('normalised ')
      }
      // The same noise on the counts before and after a merge would show the patient's genotype.
      if (byPatient.has(group[0]!)) cohort.update(`with ${group[0]} `)
      byPatient.set(group[0]!, Math.max(byPatient.get(group[0]!) ?? 0, ...found.values()))
      result.people.push(fromHex(subject))
      await setImmediate(undefined, { signal: this.#parts.signal })
    }
    for (const copies of byPatient.values()) {
      // The noise assumes that one person adds at most two.
      result.alleles += Math.min(2, copies)
      if (copies > 0) result.carriers++
    }
    return { ...result, cohort: new Uint8Array(cohort.digest()) }
  }

  /** What the patient has chosen at one account also limits those that are merged with it. */
  #declines(person: Person | undefined, use: DataUse): boolean {
    return (
      person?.isOwnChoice === true && !allowsUse(person.limits, use, this.#parts.client.nowMs())
    )
  }

  /**
   * For a study, which checks consents itself. Undefined if the patient's limits do not allow the
   * use, or the patient has no genome of a variant's assembly.
   */
  carries(
    account: Uint8Array,
    group: readonly string[],
    queries: readonly VariantQuery[],
    use: DataUse,
  ) {
    return this.#lock.run('count', async (): Promise<boolean[] | undefined> => {
      await this.#listPacks()
      const subject = toHex(account)
      const people = await this.#current(group)
      if (group.some((id) => this.#declines(people.get(id), use))) return undefined
      const person = people.get(subject)
      if (!person || !allowsUse(person.limits, use, this.#parts.client.nowMs())) return undefined
      const answers: boolean[] = []
      for (const query of queries) {
        const found = await this.#copies(subject, person, query)
        if (found.size === 0) return undefined
        answers.push(Math.max(...found.values()) > 0)
      }
      return answers
    })
  }

  /** For each of the person's genomes of the query's assembly. */
  async #copies(subject: string, { genomes }: Person, query: VariantQuery) {
    const found = new Map<ChartEntry, number>()
    for (const entry of genomes) {
      const index = await this.#indexOf(subject, entry)
      if (index?.assembly === query.assembly) found.set(entry, index.copies(query))
    }
    return found
  }

  #listPacks(): Promise<void> {
    return this.#lock.run('list', async () => {
      if (this.#hasListed) return
      const found = this.#parts.packs.find(GENOMIC_NOTES, (error) => this.#warn(error))
      for await (const { id, note } of found) this.#list(note.subject, id)
      this.#hasListed = true
    })
  }

  /** Leaves out accounts that are erased, or whose limits cannot be read. */
  async #current(subjects: readonly string[]): Promise<Map<string, Person>> {
    const people = new Map<string, Person>()
    const charts = await this.#ledger.charts(subjects.filter((each) => this.#packs.has(each)))
    await forEachBounded([...charts], CHARTS_AT_ONCE, async ([subject, chart]) => {
      if (chart === null) return this.forget(fromHex(subject))
      const known = this.#people.get(subject)
      const person = known?.revision === chart.revision ? known : await this.#readChart(subject)
      if (person === undefined) return
      people.set(subject, person)
      if (person === known) return
      this.#people.set(subject, person)
      this.#keepIndexes(subject, person.limits.length > 0 ? person.genomes : [])
    })
    return people
  }

  async #readChart(subject: string): Promise<Person | undefined> {
    const { client, packs, signal } = this.#parts
    const { head, chart } = await followChartLog(client, fromHex(subject), { signal })
    const genomes: ChartEntry[] = []
    let choice: Pick<Person, 'limits' | 'isOwnChoice'> = { limits: [], isOwnChoice: false }
    for (const entry of this.#currentEntries(subject, chart)) {
      const kept = await packs.getIntact(entry.pack.pack)
      const note = decodeGenomicNote(kept?.entries.find(({ slot }) => slot === entry.slot)?.note)
      if (note?.kind === 'genome') genomes.push(entry)
      else if (note !== undefined) {
        const limits = await this.#open(entry, decodeLimits)
        if (limits === undefined) return undefined
        choice = { limits, isOwnChoice: note.kind === 'patient' }
      }
    }
    return { revision: head.revision, genomes, ...choice }
  }

  /** Of the packs with genomes or limits. A pack is listed before it is on the ledger. */
  #currentEntries(subject: string, chart: Chart): ChartEntry[] {
    const { seen, entries } = this.#found.get(chart) ?? { seen: 0, entries: [] }
    const packs = this.#packs.get(subject)!
    const added = chart.entries.slice(seen).filter(({ pack }) => packs.has(toHex(pack.pack)))
    const current = [...entries, ...added].filter(
      (entry) => entry.state === 'live' && newestOf(entry) === entry,
    )
    this.#found.set(chart, { seen: chart.entries.length, entries: current })
    return current
  }

  async #indexOf(subject: string, entry: ChartEntry): Promise<GenomeIndex | undefined> {
    const known = this.#indexes.get(subject)?.get(nameOf(entry))
    if (known !== undefined) return known
    const index = await this.#open(entry, (vcf) => GenomeIndex.of(vcf, this.#parts.signal))
    if (index === undefined) return undefined
    // The record may have been erased or withdrawn in the meantime.
    if (!this.#people.get(subject)?.genomes.some((each) => nameOf(each) === nameOf(entry))) {
      index.close()
      return undefined
    }
    this.#indexes.set(subject, (this.#indexes.get(subject) ?? new Map()).set(nameOf(entry), index))
    return index
  }

  #keepIndexes(subject: string, kept: readonly ChartEntry[]): void {
    const indexes = this.#indexes.get(subject)
    for (const [name, index] of indexes ?? []) {
      if (kept.some((entry) => nameOf(entry) === name)) continue
      index.close()
      indexes!.delete(name)
    }
  }

  /** Undefined, with a warning, if the record's key or blob is missing or damaged. */
  async #open<T>(
    entry: ChartEntry,
    read: (content: Uint8Array) => T | Promise<T>,
  ): Promise<T | undefined> {
    const { client, packs, signal } = this.#parts
    try {
      const { value: found } = await findEntries({ client, packs, signal }, [entry]).next()
      if (found === undefined)
        throw new SteleError({ code: 'PACK_DAMAGED', message: 'a key or an entry is missing' })
      const { plaintextBytesMax } = READ_DEFAULTS
      return await read(await entryContent(client, found.open(), plaintextBytesMax, { signal }))
    } catch (error) {
      if (!IS_OF_RECORD.test(errorCode(error) ?? '')) throw error
      this.#warn(error)
      return undefined
    }
  }

  /** Only the code, because a message about a VCF line quotes it. */
  #warn(error: unknown): void {
    this.#parts.logger.warn({ code: errorCode(error) }, 'a record is left out of Beacon counts')
  }
}
