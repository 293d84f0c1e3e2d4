/** Keeps a VCF file of several people from being stored as one person's file. */
import { errorCode } from '../../primitives/error.ts'
import { genomicsError } from './errors.ts'
import { readLines, type Chunks } from './lines.ts'

/** The columns from CHROM to FORMAT, which come before the samples. */
const FIXED_COLUMNS = 9

/** Thrown to stop reading at the end of the header. */
class HeaderEnd extends Error {}

/** Throws `GENOME_SAMPLES_INVALID` if a VCF header lists several samples. The header need not be valid. */
export async function refuseCohortVcf(chunks: Chunks): Promise<void> {
  let samples = 0
  try {
    await readLines(chunks, (text) => {
      if (text.startsWith('##') || text.trim() === '') return
      if (text.startsWith('#CHROM')) samples = text.trimEnd().split('\t').length - FIXED_COLUMNS
      throw new HeaderEnd()
    })
  } catch (error) {
    // Any other file may be stored as it is.
    if (!(error instanceof HeaderEnd) && errorCode(error)?.startsWith('VCF_') !== true) throw error
  }
  if (samples < 2) return
  throw genomicsError(
    'GENOME_SAMPLES_INVALID',
    `this VCF file holds ${samples} samples, which must not go into one chart; use \`stele genome put\``,
  )
}
