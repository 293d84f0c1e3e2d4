// A bucket in memory. It counts requests, and can fail before or after any write.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { SteleError } from '../../primitives/error.ts'
import { VaultBucket } from '../../vault/s3/bucket.ts'
import { PARTS } from './driver-cases.ts'

const failure = (code) => new SteleError({ code, message: code })

export class MemoryBucket {
  objects = new Map([['stele-vault', Buffer.from('owner')]])
  /** Requests and listed objects. */
  work = 0
  /** Each write takes two steps. With none left, all requests fail. */
  stepsLeft = Infinity

  open(folder: string): VaultBucket {
    const credentialsFile = join(folder, 'credentials')
    writeFileSync(credentialsFile, 'aws_access_key_id = a\naws_secret_access_key = b\n')
    const config = { endpoint: 'https://unused.invalid', bucket: 'b', credentialsFile }
    return Object.assign(new VaultBucket(config, 'owner', PARTS), { client: this })
  }

  keys = (prefix) => [...this.objects.keys()].filter((key) => key.startsWith(prefix)).sort()
  holds = (bytes) =>
    [...this.objects.values()].some((object) => object.includes(bytes.subarray(0, 32)))

  #ask(steps = 0) {
    this.work++
    if ((this.stepsLeft -= steps) < 0) throw failure('S3_UNAVAILABLE')
  }

  async #change(change) {
    this.#ask(1)
    change()
    this.#ask(1)
  }

  put = (key, bytes) => this.#change(() => this.objects.set(key, Buffer.from(bytes)))
  delete = (key) => this.#change(() => this.objects.delete(key))
  upload = async (key, pieces) => this.put(key, Buffer.concat(await Array.fromAsync(pieces)))
  range = async (key, at, length) => new Uint8Array((await this.get(key)).subarray(at, at + length))
  isVersioned = async () => false

  async get(key) {
    if (!(await this.head(key))) throw failure('S3_NOT_FOUND')
    return this.objects.get(key) ?? this.get(key)
  }

  async head(key) {
    await new Promise(setImmediate)
    this.#ask()
    return this.objects.has(key)
      ? { key, size: this.objects.get(key).length, modifiedMs: 0 }
      : undefined
  }

  async *download(key) {
    yield await this.get(key)
  }

  async *list(prefix, { after }) {
    this.#ask()
    const listed = this.keys(prefix)
      .filter((key) => key > after)
      .map((key) => ({ key, size: this.objects.get(key).length }))
    for (const object of listed) yield (this.#ask(), object)
  }
}
