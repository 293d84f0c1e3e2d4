/** The VCF reader: checks a whole file as it streams, and summarises it. */
import type { Assembly } from './alleles.ts'
import { fail, genomicsError, LineFault, quote } from './errors.ts'
import { beginHeader, readColumnLine, readMetaLine, type VcfHeader } from './header.ts'
import { readLines, VCF_LIMITS, type Chunks } from './lines.ts'
import { readSite, type Site } from './site.ts'

export interface VcfSink {
  onHeader?(header: VcfHeader): void
  onSite?(site: Site): void
}

export interface VcfReport {
  readonly version: string
  /** Null if the header does not tell. */
  readonly assembly: Assembly | null
  readonly samples: readonly string[]
  readonly sites: number
  /** ALT alleles of all sites. */
  readonly alleles: number
  /** Genotypes with at least one ALT allele. */
  readonly variantCalls: number
  /** Genotypes of which any part is missing. */
  readonly missingCalls: number
}

/**
 * Throws `VCF_INVALID` or `VCF_TOO_LARGE` with the first faulty line. The sink has seen the earlier
 * lines by then, so it must keep nothing until this resolves.
 */
export async function readVcf(chunks: Chunks, sink: VcfSink = {}): Promise<VcfReport> {
  let header: VcfHeader | undefined
  let isInBody = false
  let [line, headerBytes, blankLines] = [1, 0, 0]
  const counts = { sites: 0, alleles: 0, variantCalls: 0, missingCalls: 0 }
  const checkOrder = orderChecker()
  const tooLarge = (rule: string): Error =>
    genomicsError('VCF_TOO_LARGE', `line ${line}: ${rule}`, { line })

  const readHeaderLine = (text: string): void => {
    headerBytes += text.length
    if (headerBytes > VCF_LIMITS.headerBytesMax) throw tooLarge('a header may have at most 64 MiB')
    if (header === undefined) header = beginHeader(text)
    else if (text.startsWith('##')) readMetaLine(header, text)
    else if (!text.startsWith('#')) fail('a line before the #CHROM line must begin with ##')
    else {
      readColumnLine(header, text)
      if (header.samples.length > VCF_LIMITS.samplesMax)
        throw tooLarge(`a file may have at most ${VCF_LIMITS.samplesMax} samples`)
      isInBody = true
      sink.onHeader?.(header)
    }
  }
  const readDataLine = (text: string): void => {
    const site = readSite(header!, text)
    checkOrder(site)
    counts.sites++
    counts.alleles += site.alts.length
    for (const { alleles } of site.calls) {
      if (alleles.some((allele) => allele > 0)) counts.variantCalls++
      if (alleles.includes(-1)) counts.missingCalls++
    }
    sink.onSite?.(site)
  }

  try {
    await readLines(chunks, (raw, number) => {
      line = number
      const text = raw.trimEnd()
      if (text !== '') return isInBody ? readDataLine(text) : readHeaderLine(text)
      if (++blankLines > VCF_LIMITS.blankLinesMax) fail('the file has too many empty lines')
    })
    if (header === undefined) fail('the file is empty')
    if (!isInBody) fail('the file ends before its #CHROM line')
  } catch (error) {
    if (!(error instanceof LineFault)) throw error
    throw genomicsError('VCF_INVALID', `line ${line}: ${error.message}`, { line })
  }
  const { version, assembly = null, samples } = header
  return { version, assembly, samples, ...counts }
}

function orderChecker(): (site: Site) => void {
  const seen = new Set<string>()
  let last: Site | undefined
  return (site) => {
    const isSameChrom = site.chrom === last?.chrom
    if (isSameChrom ? site.pos < last!.pos : seen.has(site.chrom))
      fail(`the sites of ${quote(site.chrom)} are out of order; sort the file with bcftools sort`)
    if (!isSameChrom) seen.add(site.chrom)
    last = site
  }
}
