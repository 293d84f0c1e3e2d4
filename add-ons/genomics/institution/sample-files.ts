/** Divides a VCF file into one compressed file for each sample, in encrypted scratch space. */
import { createHash } from 'node:crypto'
import { gzipSync } from 'node:zlib'
import { READ_DEFAULTS } from '../../../client/actions/read-record.ts'
import type { ScratchStore } from '../../../host/scratch-store.ts'
import { genomicsError, quote } from '../../../interop/genomes/errors.ts'
import { concatBytes } from '../../../primitives/bytes.ts'
import type { SampleGenome } from './genome-records.ts'

const MIB = 2 ** 20
/** For the text of all samples that waits to be compressed. */
const BUFFER_BYTES = 32 * MIB

/** The file is a series of gzip members, which every gzip reader takes as one file. */
export class SampleFile {
  readonly #sample: string
  readonly #store: ScratchStore
  readonly #bufferBytes: number
  readonly #hash = createHash('sha256')
  readonly #pieces: (readonly [position: number, length: number])[] = []
  #text = ''
  #bytes = 0

  constructor(sample: string, samples: number, store: ScratchStore) {
    this.#sample = sample
    this.#store = store
    this.#bufferBytes = Math.min(MIB, BUFFER_BYTES / samples)
  }

  /** Throws `VCF_TOO_LARGE`. */
  write(text: string): void {
    this.#text += text
    if (this.#text.length >= this.#bufferBytes) this.#flush()
  }

  end(): SampleGenome {
    this.#flush()
    const store = this.#store
    const pieces = this.#pieces
    function* read(): Generator<Uint8Array> {
      for (const piece of pieces) yield store.read(...piece)
    }
    const content = this.#bytes <= 4096 ? concatBytes(...read()) : { [Symbol.iterator]: read }
    return { digest: new Uint8Array(this.#hash.digest()), content }
  }

  #flush(): void {
    if (this.#text === '') return
    const member = gzipSync(this.#text)
    this.#hash.update(this.#text)
    this.#text = ''
    this.#pieces.push([this.#store.append(member), member.length])
    this.#bytes += member.length
    if (this.#bytes <= READ_DEFAULTS.plaintextBytesMax) return
    const message = `the compressed genotypes of ${quote(this.#sample)} take more than 256 MiB`
    throw genomicsError('VCF_TOO_LARGE', message)
  }
}
