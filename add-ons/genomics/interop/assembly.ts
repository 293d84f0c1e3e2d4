/** Decides a VCF file's assembly from the lengths of its chromosomes, or else from names. */
import {
  ASSEMBLIES,
  assembliesNamed,
  contigOf,
  type Assembly,
} from '../../../interop/genomes/alleles.ts'
import { fail, quote } from '../../../interop/genomes/errors.ts'

const CHROMOSOMES = [...Array.from({ length: 22 }, (_, at) => String(at + 1)), 'X', 'Y']

const lengthsOf = (table: string): ReadonlyMap<string, number> =>
  new Map(table.split(/\s+/).map((length, at) => [CHROMOSOMES[at]!, Number(length)]))

const LENGTHS: Readonly<Record<Assembly, ReadonlyMap<string, number>>> = {
  GRCh38: lengthsOf(`248956422 242193529 198295559 190214555 181538259 170805979 159345973
    145138636 138394717 133797422 135086622 133275309 114364328 107043718 101991189 90338345
    83257441 80373285 58617616 64444167 46709983 50818468 156040895 57227415`),
  GRCh37: lengthsOf(`249250621 243199373 198022430 191154276 180915260 171115067 159138663
    146364022 141213431 135534747 135006516 133851895 115169878 107349540 102531392 90354753
    81195210 78077248 59128983 63025520 48129895 51304566 155270560 59373566`),
}

/** The length of chromosome 1 in assemblies that Stele does not store. */
const UNSUPPORTED = new Map([
  [247_249_719, 'NCBI36'],
  [248_387_328, 'T2T-CHM13'],
])
const HG19_MITOCHONDRION = 16_571

/** Undefined for a sequence that is no numbered or sex chromosome. */
export const chromosomeLength = (assembly: Assembly, name: string): number | undefined =>
  LENGTHS[assembly].get(contigOf(name))

/** Collects what a header says about its assembly. */
export class AssemblyEvidence {
  /** An assembly → the first contig that has its length. */
  readonly #measured = new Map<string, string>()
  readonly #named = new Set<Assembly>()
  #hasOldMitochondrion = false

  /** In a path, the file's name counts before the names of its folders. */
  addName(text: string): void {
    const inFileName = assembliesNamed(text.slice(text.lastIndexOf('/') + 1))
    for (const each of inFileName.length > 0 ? inFileName : assembliesNamed(text))
      this.#named.add(each)
  }

  /** Any other length says nothing, because PLINK writes its last position as the length. */
  addContig(name: string, length: number): void {
    const contig = contigOf(name)
    if (contig === 'MT' && length === HG19_MITOCHONDRION) this.#hasOldMitochondrion = true
    const assembly =
      ASSEMBLIES.find((each) => LENGTHS[each].get(contig) === length) ??
      (contig === '1' ? UNSUPPORTED.get(length) : undefined)
    if (assembly !== undefined && !this.#measured.has(assembly)) this.#measured.set(assembly, name)
  }

  /** Fails if the lengths are those of two assemblies. */
  decide(warn: (warning: string) => void): string | undefined {
    if (this.#hasOldMitochondrion)
      warn("chrM is hg19's own sequence, whose positions differ from those of MT in GRCh37")
    const lengths = [...this.#measured].map(
      ([assembly, contig]) => `contig ${quote(contig)} has the length of ${assembly}`,
    )
    if (lengths.length > 1) fail(`the header mixes assemblies: ${lengths.join(', but ')}`)
    const [measured] = this.#measured.keys()
    const named = [...this.#named]
    if (measured === undefined) {
      if (named.length < 2) return named[0]
      warn(`the header names both ${named.join(' and ')}, and no contig's length decides`)
      return undefined
    }
    const other = named.find((each) => each !== measured)
    if (other !== undefined)
      warn(`the header names ${other}, but ${lengths[0]}; the length decides`)
    return measured
  }
}
