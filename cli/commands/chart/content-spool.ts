/** Keeps the content of a large chart out of memory, in an encrypted file that has no name. */
import { createCipheriv, randomBytes, randomUUID } from 'node:crypto'
import { closeSync, openSync, readSync, unlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ChartResource } from '../../../client/charts/types.ts'
import { invariant } from '../../../primitives/assert.ts'

export class ContentSpool {
  readonly #key = randomBytes(32)
  #memoryLeft: number
  #file: number | undefined
  #size = 0

  constructor(memoryBytes = 64 * 1024 * 1024) {
    this.#memoryLeft = memoryBytes
  }

  /** The same resource. Once the memory is spent, each use of its `bytes` reads the file. */
  keep(resource: ChartResource): ChartResource {
    const { bytes, ...rest } = resource
    this.#memoryLeft -= bytes?.length ?? 0
    if (bytes === undefined || this.#memoryLeft >= 0) return resource
    const get = this.#read.bind(this, this.#size, bytes.length)
    writeFileSync((this.#file ??= openNameless()), this.#crypt(this.#size, bytes))
    this.#size += bytes.length
    return Object.defineProperty(rest, 'bytes', { get, enumerable: true })
  }

  close(): void {
    if (this.#file !== undefined) closeSync(this.#file)
    this.#file = undefined
  }

  #read(at: number, length: number): Uint8Array {
    const bytes = new Uint8Array(length)
    invariant(readSync(this.#file!, bytes, 0, length, at) === length, 'the spool has the content')
    return this.#crypt(at, bytes)
  }

  /** Counter mode is its own inverse. The offset is the nonce. */
  #crypt(at: number, bytes: Uint8Array): Uint8Array {
    const counter = Buffer.alloc(16)
    counter.writeBigUInt64BE(BigInt(at))
    return createCipheriv('aes-256-ctr', this.#key, counter).update(bytes)
  }
}

function openNameless(): number {
  const path = join(tmpdir(), `stele-chart-${randomUUID()}`)
  const file = openSync(path, 'wx+', 0o600)
  unlinkSync(path)
  return file
}
