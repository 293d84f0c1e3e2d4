/** The alleles that one genomic record carries, in blocks that can be found by position. */
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { ScratchStore } from '../../host/scratch-store.ts'
import { alleleOf, contigOf } from '../../interop/genomics/alleles.ts'
import type { Site } from '../../interop/genomics/site.ts'
import { hasPassed } from '../../interop/genomics/split.ts'
import { readVcf } from '../../interop/genomics/vcf.ts'
import type { VariantQuery } from './requests.ts'

const BLOCK_ROWS = 1024
const MEMORY_BYTES = 16 * 1024

type Row = readonly [
  start: number,
  end: number,
  ref: string,
  alt: string,
  type: string,
  copies: number,
]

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
    const [from, to] = [query.start, query.end ?? query.start + 1]
    let most = 0
    for (const block of this.#blocks.get(query.contig) ?? []) {
      if (block.start >= to || block.end <= from) continue
      const json = inflateRawSync(this.#store.read(block.position, block.length)).toString()
      for (const [start, end, ref, alt, type, copies] of JSON.parse(json) as Row[]) {
        const isThere = query.end === null ? start === from : start < to && end > from
        const isSame = (query.ref ?? ref) === ref && (query.alt ?? alt) === alt
        if (isThere && isSame && (query.type ?? type) === type) most = Math.max(most, copies)
      }
    }
    return most
  }

  close(): void {
    this.#blocks.clear()
    this.#store.close()
  }

  #add(site: Site): void {
    if (!hasPassed(site.filter)) return
    if (site.chrom !== this.#chrom || this.#rows.length >= BLOCK_ROWS) this.#endBlock()
    this.#chrom = site.chrom
    const called = site.calls[0]?.alleles ?? []
    for (const number of new Set(called)) {
      const allele = number > 0 ? alleleOf(site, number - 1) : undefined
      if (allele === undefined) continue
      const { start, end, ref, alt, type } = allele
      this.#rows.push([start, end, ref, alt, type, called.filter((each) => each === number).length])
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
      end: Math.max(...rows.map(([, end]) => end)),
      position: this.#store.append(bytes),
      length: bytes.length,
    })
  }
}
