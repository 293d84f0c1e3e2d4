/**
 * The alleles that one genomic record carries, in blocks that can be found by position. Records keep
 * the spelling of their source file. Names and alleles are normalised here, each time one is opened.
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { ScratchStore } from '../../../host/scratch-store.ts'
import { alleleOf, contigOf, trimAllele, type Allele } from '../../../interop/genomes/alleles.ts'
import { changesOf, isSameChange } from '../interop/changes.ts'
import type { Site } from '../../../interop/genomes/site-types.ts'
import { hasPassed } from '../interop/split.ts'
import { readVcf } from '../interop/vcf.ts'
import type { VariantQuery } from '../../../custodian-api/messages/genomics.ts'

const BLOCK_ROWS = 1024
/** A genotype with more copies is that of a pool, and its alleles are not divided. */
const DIVIDED_PLOIDY_MAX = 8
const MEMORY_BYTES = 16 * 1024

type Row = readonly [
  start: number,
  end: number,
  ref: string,
  alt: string,
  type: string,
  slack: number,
  copies: number,
  phase: string,
]

interface Carried extends Allele {
  readonly copies: number
  /** Equal for alleles that are known to be on the same chromosome copies. Empty if on all. */
  readonly phase: string
}

interface Block {
  readonly start: number
  readonly end: number
  readonly position: number
  readonly length: number
}

export class GenomeIndex {
  /** Each genome has its own store, and so its own key, which goes when the genome does. */
  readonly #store = new ScratchStore(MEMORY_BYTES)
  readonly #blocks = new Map<string, Block[]>()
  #rows: Row[] = []
  #chrom = ''
  #sites = 0
  #hasRewrites = false
  #assembly: string | null = null

  static async of(vcf: Uint8Array, signal: AbortSignal): Promise<GenomeIndex> {
    const index = new GenomeIndex()
    const onSite = (site: Site): void => {
      signal.throwIfAborted()
      index.#add(site)
    }
    try {
      index.#assembly = (await readVcf([vcf], { onSite })).assembly
      index.#endBlock()
      return index
    } catch (error) {
      index.close()
      throw error
    }
  }

  get assembly(): string | null {
    return this.#assembly
  }

  /** The most copies that the person has of any allele that matches. */
  copies(query: VariantQuery): number {
    const { contig, start, end, ref, alt, type } = query
    const isOfType = (allele: Allele): boolean => (type ?? allele.type) === allele.type
    if (end === null && ref !== null && alt !== null) {
      const wanted = trimAllele(start, ref, alt)
      return isOfType(wanted) ? this.#copiesOf(contig, wanted) : 0
    }
    const to = end ?? start + 1
    return mostCopies(
      this.#near(contig, start, to).filter((each) => {
        const isThere = end !== null || each.start === start
        const isSame = (ref ?? each.ref) === each.ref && (alt ?? each.alt) === each.alt
        return isThere && isSame && isOfType(each)
      }),
    )
  }

  /** Whether normalising can matter to the question. It does not depend on the asked position. */
  normalises({ end, ref, alt }: VariantQuery): boolean {
    return this.#hasRewrites || (end === null && (alt?.length !== 1 || (ref ?? alt).length !== 1))
  }

  close(): void {
    this.#blocks.clear()
    this.#store.close()
  }

  /** An allele of several changes also counts if all of them are known to be on one copy. */
  #copiesOf(contig: string, wanted: Allele): number {
    const near = Map.groupBy(this.#near(contig, wanted.start, wanted.end + 1), ({ type }) => type)
    const matching = (change: Allele): Carried[] =>
      (near.get(change.type) ?? []).filter(
        (each) => isSameChange(each, change) || isSameChange(change, each),
      )
    const whole = mostCopies(matching(wanted))
    const { parts, isComplete } = changesOf(wanted)
    if (!isComplete) return whole
    const found = parts.map(matching)
    const phases = new Set(found.flat().map(({ phase }) => phase))
    const copiesIn = (phase: string): number =>
      Math.min(
        ...found.map((list) =>
          mostCopies(list.filter((each) => each.phase === '' || each.phase === phase)),
        ),
      )
    return [...phases].reduce((most, phase) => Math.max(most, copiesIn(phase)), whole)
  }

  /** The alleles that overlap a range, at any place that they can have in a repeat. */
  #near(contig: string, from: number, to: number): Carried[] {
    const found: Carried[] = []
    for (const block of this.#blocks.get(contig) ?? []) {
      if (block.start >= to || block.end <= from) continue
      const json = inflateRawSync(this.#store.read(block.position, block.length)).toString()
      for (const [start, end, ref, alt, type, slack, copies, phase] of JSON.parse(json) as Row[])
        if (start < to && end + slack > from)
          found.push({ start, end, ref, alt, type, slack, copies, phase })
    }
    return found
  }

  #add(site: Site): void {
    if (!hasPassed(site.filter)) return
    if (site.chrom !== this.#chrom) {
      this.#endBlock()
      this.#hasRewrites ||= contigOf(site.chrom) !== site.chrom.replace(/^chr/, '')
    }
    this.#chrom = site.chrom
    for (const each of carriedAt(site, this.#sites++)) {
      const { start, end, ref, alt, type, slack, copies, phase } = each
      this.#hasRewrites ||= slack > 0 || type === 'MNP' || type === 'INDEL'
      this.#rows.push([start, end, ref, alt, type, slack, copies, phase])
      if (this.#rows.length >= BLOCK_ROWS) this.#endBlock()
    }
  }

  #endBlock(): void {
    const rows = this.#rows
    if (rows.length === 0) return
    this.#rows = []
    const bytes = deflateRawSync(JSON.stringify(rows), { level: 1 })
    const contig = contigOf(this.#chrom)
    if (!this.#blocks.has(contig)) this.#blocks.set(contig, [])
    this.#blocks.get(contig)!.push({
      start: Math.min(...rows.map(([start]) => start)),
      end: Math.max(...rows.map(([, end, , , , slack]) => end + slack)),
      position: this.#store.append(bytes),
      length: bytes.length,
    })
  }
}

const mostCopies = (alleles: readonly Carried[]): number =>
  alleles.reduce((most, { copies }) => Math.max(most, copies), 0)

/** The called alleles and their single changes. Two alleles of a genotype may share a change. */
function carriedAt(site: Site, siteNumber: number): Carried[] {
  const { alleles: called = [], values = [] } = site.calls[0] ?? {}
  const found = new Map<string, { change: Allele; places: number[] }>()
  for (const [number, places] of Map.groupBy(called.keys(), (at) => called[at]!)) {
    const allele = number > 0 ? alleleOf(site, number - 1) : undefined
    if (allele === undefined) continue
    const parts = called.length <= DIVIDED_PLOIDY_MAX ? changesOf(allele).parts : []
    for (const change of [allele, ...parts]) {
      const key = `${change.start} ${change.end} ${change.ref} ${change.alt}`
      found.set(key, { change, places: [...(found.get(key)?.places ?? []), ...places] })
    }
  }
  // The order of an unphased genotype says nothing about other sites.
  const isPhased = values[0]?.includes('/') === false
  const phaseSet = isPhased ? `set ${values[site.keys.indexOf('PS')] ?? '.'}` : siteNumber
  return [...found.values()].map(({ change, places }) => ({
    ...change,
    copies: places.length,
    phase: places.length === called.length ? '' : `${phaseSet} ${places.join()}`,
  }))
}
