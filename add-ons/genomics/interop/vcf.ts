/** The VCF reader: checks a whole file as it streams, and summarises it. */
import { errorCode } from '../../../primitives/error.ts'
import { ASSEMBLIES } from '../../../interop/genomes/alleles.ts'
import { chromosomeLength } from './assembly.ts'
import { fail, genomicsError, LineFault, quote } from '../../../interop/genomes/errors.ts'
import { beginHeader, readColumnLine, readMetaLine, type VcfHeader } from './header.ts'
import { readLines, VCF_LIMITS, type Chunks } from '../../../interop/genomes/lines.ts'
import { otherFormatOf } from './other-formats.ts'
import { readSite } from './site.ts'
import type { Site } from '../../../interop/genomes/site-types.ts'
import { tolerating, Warnings, type Tolerate } from './warnings.ts'

/** How much of a file that is no VCF is read to name its format. */
const FOREIGN = { linesMax: 100, lineLengthMax: 300 } as const

export interface VcfSink {
  onHeader?(header: VcfHeader): void
  onSite?(site: Site): void
}

export interface VcfReport {
  readonly version: string
  /** Null if the header does not tell. */
  readonly assembly: string | null
  readonly samples: readonly string[]
  readonly sites: number
  /** ALT alleles of all sites. */
  readonly alleles: number
  /** Genotypes with at least one ALT allele. */
  readonly variantCalls: number
  /** Genotypes of which any part is missing. */
  readonly missingCalls: number
  /** Doubts about the file, and faults in parts that are not stored. Absent if there are none. */
  readonly warnings?: readonly string[]
}

/**
 * Throws `VCF_INVALID` or `VCF_TOO_LARGE` with the first faulty line. The sink has seen the earlier
 * lines by then, so it must keep nothing until this resolves.
 *
 * A fault in a part that is not stored is a warning, so that it does not cost a patient's genotypes.
 * A file without samples has none to save, and is refused for any fault.
 */
export async function readVcf(chunks: Chunks, sink: VcfSink = {}): Promise<VcfReport> {
  let header: VcfHeader | undefined
  let isInBody = false
  let line = 1
  let headerBytes = 0
  let blankLines = 0
  let skippedSites = 0
  const counts = { sites: 0, alleles: 0, variantCalls: 0, missingCalls: 0 }
  const tooLarge = (rule: string): Error =>
    genomicsError('VCF_TOO_LARGE', `line ${line}: ${rule}`, { line })
  const checkOrder = orderChecker(tooLarge)
  const foreign: string[] = []
  const warnings = new Warnings()
  const warn = (text: string): void => warnings.add(text, line, text)
  let firstFault: Error | undefined
  const tolerate: Tolerate = (topic, cause) => {
    firstFault ??= invalid(line, cause)
    warnings.add(topic, line, `${cause}; Stele does not store this part`)
  }
  const readFirstLines = (text: string): void => {
    if (foreign.length === 0) header = beginHeader(text)
    if (header !== undefined) return
    foreign.push(text.slice(0, FOREIGN.lineLengthMax))
    if (!text.startsWith('#') || foreign.length === FOREIGN.linesMax) fail('the file is no VCF')
  }

  const readHeaderLine = (text: string): void => {
    headerBytes += text.length
    if (headerBytes > VCF_LIMITS.headerBytesMax) throw tooLarge('a header may have at most 64 MiB')
    if (header === undefined) readFirstLines(text)
    else if (text.startsWith('##'))
      tolerating(tolerate, quote(text.split('=', 1)[0]!), () => readMetaLine(header!, text))
    else if (!text.startsWith('#')) fail('a line before the #CHROM line must begin with ##')
    else {
      readColumnLine(header, text)
      if (header.samples.length > VCF_LIMITS.samplesMax)
        throw tooLarge(`a file may have at most ${VCF_LIMITS.samplesMax} samples`)
      header.assembly = header.evidence.decide(warn)
      if (header.info.get('PR')?.type === 'Flag')
        warn('PLINK may have swapped REF and ALT; set them with `plink2 --ref-from-fa`')
      isInBody = true
      sink.onHeader?.(header)
    }
  }
  let bounds: Bounds | undefined
  const readDataLine = (text: string): void => {
    const site = readSite(header!, text, tolerate)
    if (site === undefined) return void skippedSites++
    checkOrder(site)
    if (site.chrom !== bounds?.chrom) bounds = boundsOf(header!, site.chrom)
    if (site.pos > bounds.last)
      warn(
        `a site lies beyond the end of its chromosome in ${header!.assembly}; check the assembly`,
      )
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
    if (skippedSites > 0 && counts.sites === 0)
      fail('no site has bases as its REF and ALT; convert the file again with a reference genome')
  } catch (error) {
    const isOfFile = error instanceof LineFault || errorCode(error) === 'VCF_INVALID'
    if (isOfFile && foreign.length > 0) throw notVcf(foreign)
    throw error instanceof LineFault ? invalid(line, error.message) : error
  }
  const { version, assembly = null, samples } = header
  if (samples.length === 0 && firstFault !== undefined) throw firstFault
  const listed = warnings.list()
  // The list of warnings is bounded, and lost genotypes must be told even when it is full.
  if (skippedSites > 0)
    listed.push(`${skippedSites} of ${skippedSites + counts.sites} sites are left out`)
  return { version, assembly, samples, ...counts, ...(listed.length > 0 && { warnings: listed }) }
}

const invalid = (line: number, cause: string): Error =>
  genomicsError('VCF_INVALID', `line ${line}: ${cause}`, { line })

function notVcf(lines: readonly string[]): Error {
  const rule = `the first line must be ##fileformat=VCFv4.0 to VCFv4.5, not ${quote(lines[0]!)}`
  return invalid(1, otherFormatOf(lines.join('\n')) ?? rule)
}

interface Bounds {
  readonly chrom: string
  readonly last: number
}

/** VCF puts a telomere one past the end of its chromosome. */
function boundsOf(header: VcfHeader, chrom: string): Bounds {
  const assembly = ASSEMBLIES.find((each) => each === header.assembly)
  return { chrom, last: ((assembly && chromosomeLength(assembly, chrom)) ?? Infinity) + 1 }
}

function orderChecker(tooLarge: (rule: string) => Error): (site: Site) => void {
  const seen = new Set<string>()
  let last: Site | undefined
  return (site) => {
    const isSameChrom = site.chrom === last?.chrom
    if (isSameChrom ? site.pos < last!.pos : seen.has(site.chrom))
      fail(`the sites of ${quote(site.chrom)} are out of order; sort the file with bcftools sort`)
    if (!isSameChrom) seen.add(site.chrom)
    if (seen.size > VCF_LIMITS.contigsMax)
      throw tooLarge(`a file may have sites on at most ${VCF_LIMITS.contigsMax} sequences`)
    last = site
  }
}
