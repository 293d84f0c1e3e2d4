// A small client for one folder of an S3 bucket. Keys are relative to the configured prefix.
import { errorCode, SteleError } from '../../primitives/error.ts'
import { invalid } from './config.ts'
import type { S3Config } from './config.ts'
import { S3Transport } from './transport.ts'
import type { S3Options, S3Request, S3Response } from './transport.ts'
import { childrenOf, parseXml, textOf } from './xml.ts'
import type { XmlElement } from './xml.ts'

export interface S3Object {
  readonly key: string
  readonly size: number
  readonly modifiedMs: number
}

type Pieces = AsyncIterable<Uint8Array> | Iterable<Uint8Array>

interface Upload {
  readonly id: string
  /** By the store's clock. */
  readonly begunMs: number
}

const DATE_ROUNDING_MS = 2_000
const PART_BYTES = 8 * 1024 * 1024
const PARTS_MAX = 10_000

export class S3Client {
  readonly #transport: S3Transport
  readonly #prefix: string

  /** Throws `S3_SETTINGS_INVALID` or `S3_CREDENTIALS`. It sends nothing yet. */
  constructor(config: S3Config, options: S3Options = {}) {
    this.#transport = new S3Transport(config, options)
    this.#prefix = config.prefix ? config.prefix.replace(/\/?$/, '/') : ''
  }

  /**
   * With `ifAbsent`, an existing object stays and the error is `S3_CONFLICT`. On a store without
   * conditional writes, the later of two writers at one moment wins.
   */
  async put(key: string, body: Uint8Array, { ifAbsent = false } = {}): Promise<void> {
    if (ifAbsent) {
      const headers = { 'if-none-match': '*' }
      const { status } = await this.#send(key, { method: 'PUT', body, headers, accept: [501] })
      if (status !== 501) return
      if ((await this.head(key)) !== undefined) throw this.#transport.error('S3_CONFLICT', 'exists')
    }
    await this.#send(key, { method: 'PUT', body })
  }

  /**
   * Stores a stream of at most 10,000 parts (78 GiB by default), with two parts in memory. The
   * object appears whole or not at all. Returns its size.
   */
  async upload(key: string, source: Pieces, { partBytes = PART_BYTES } = {}): Promise<number> {
    let upload: Upload | undefined
    const parts: string[] = []
    let size = 0
    try {
      for await (const body of inParts(source, partBytes)) {
        size += body.length
        if (size < partBytes) {
          await this.put(key, body)
          return size
        }
        upload ??= await this.#beginUpload(key)
        if (parts.length === PARTS_MAX) throw invalid('the object needs more than 10,000 parts')
        const partNumber = String(parts.length + 1)
        const sent = await this.#send(key, {
          method: 'PUT',
          query: { partNumber, uploadId: upload.id },
          body,
        })
        const tag = sent.headers.get('etag')
        parts.push(`<Part><PartNumber>${partNumber}</PartNumber><ETag>${tag}</ETag></Part>`)
      }
      await this.#complete(key, upload!, parts, size)
      return size
    } catch (error) {
      // The first error is the one to report. `abortUploads` removes parts that stay behind.
      if (upload !== undefined) await Promise.allSettled([this.#abort(key, upload.id)])
      throw error
    }
  }

  /**
   * Removes the parts of unfinished uploads whose keys start with `prefix`; at most 1,000. MinIO
   * lists none under a folder, and expires them by itself.
   */
  async abortUploads(prefix: string): Promise<void> {
    const query = { uploads: '', prefix: this.#prefix + prefix }
    const listed = await this.#transport.send({ method: 'GET', query })
    for (const upload of childrenOf(this.#xml(listed, 'ListMultipartUploadsResult'), 'Upload')) {
      const key = this.#field(upload, 'Key')
      if (key.startsWith(query.prefix))
        await this.#abort(key.slice(this.#prefix.length), this.#field(upload, 'UploadId'))
    }
  }

  /** A whole object of at most 4 MiB. Throws `S3_NOT_FOUND`. */
  async get(key: string): Promise<Uint8Array> {
    return (await this.#send(key, { method: 'GET' })).body
  }

  /** `length` bytes from `start`, or fewer if the object ends first. Throws `S3_NOT_FOUND`. */
  async range(key: string, start: number, length: number): Promise<Uint8Array> {
    const { status, headers, body } = await this.#send(key, {
      method: 'GET',
      headers: { range: `bytes=${start}-${start + length - 1}` },
      responseBytes: length,
      accept: [416],
    })
    if (status === 416) return new Uint8Array()
    if (status === 200 && start === 0 && body.length <= length) return body
    const [, first, size] =
      /^bytes (\d+)-\d+\/(\d+)$/.exec(headers.get('content-range') ?? '') ?? []
    if (Number(first) !== start || body.length !== Math.min(length, Number(size) - start))
      throw this.#transport.error('S3_REFUSED', 'the response is not the requested range', {
        status,
      })
    return body
  }

  /** An object of any size, in pieces that are each retried. Throws `S3_NOT_FOUND`. */
  async *download(key: string): AsyncGenerator<Uint8Array> {
    for (let start = 0; ; start += PART_BYTES) {
      const piece = await this.range(key, start, PART_BYTES)
      if (piece.length > 0) yield piece
      if (piece.length < PART_BYTES) return
    }
  }

  /**
   * Undefined if there is no such object. A 404 to HEAD has no body and may mean a missing bucket,
   * so a second request confirms it, unless the caller has its own way to.
   */
  async head(key: string, { confirm = true } = {}): Promise<S3Object | undefined> {
    const { status, headers } = await this.#send(key, { method: 'HEAD', accept: [404] })
    if (status !== 404) {
      const modified = headers.get('last-modified')
      return this.#object(key, headers.get('content-length'), modified)
    }
    try {
      if (confirm) await this.range(key, 0, 1)
    } catch (error) {
      if (errorCode(error) !== 'S3_NOT_FOUND') throw error
    }
    return undefined
  }

  /** The objects whose keys start with `prefix` and sort after `after`, in byte order. */
  async *list(prefix = '', { after = '', pageSize = 1000 } = {}): AsyncGenerator<S3Object> {
    const base = { 'list-type': '2', prefix: this.#prefix + prefix, 'max-keys': String(pageSize) }
    let from: Record<string, string> = after === '' ? {} : { 'start-after': this.#prefix + after }
    for (;;) {
      const listed = await this.#transport.send({ method: 'GET', query: { ...base, ...from } })
      const page = this.#xml(listed, 'ListBucketResult')
      for (const entry of childrenOf(page, 'Contents')) {
        const key = this.#field(entry, 'Key').slice(this.#prefix.length)
        yield this.#object(key, this.#field(entry, 'Size'), this.#field(entry, 'LastModified'))
      }
      if (textOf(page, 'IsTruncated') !== 'true') return
      from = { 'continuation-token': this.#field(page, 'NextContinuationToken') }
    }
  }

  /** Deleting an object that does not exist succeeds. */
  async delete(key: string): Promise<void> {
    try {
      await this.#send(key, { method: 'DELETE' })
    } catch (error) {
      if (errorCode(error) !== 'S3_NOT_FOUND') throw error
    }
  }

  /** Whether the bucket keeps, or once kept, deleted objects as old versions. */
  async isVersioned(): Promise<boolean> {
    const query = { versioning: '' }
    const response = await this.#transport.send({ method: 'GET', query, accept: [501] })
    if (response.status === 501) return false
    return /Enabled|Suspended/.test(
      textOf(this.#xml(response, 'VersioningConfiguration'), 'Status') ?? '',
    )
  }

  async #beginUpload(key: string): Promise<Upload> {
    const begun = await this.#send(key, { method: 'POST', query: { uploads: '' } })
    const id = this.#field(this.#xml(begun, 'InitiateMultipartUploadResult'), 'UploadId')
    return { id, begunMs: Date.parse(begun.headers.get('date') ?? '') }
  }

  /** If the answer is lost, the store may have made the object anyway, and forgotten the upload. */
  async #complete(key: string, upload: Upload, parts: string[], size: number): Promise<void> {
    const body = Buffer.from(`<CompleteMultipartUpload>${parts.join('')}</CompleteMultipartUpload>`)
    try {
      const request = {
        method: 'POST',
        query: { uploadId: upload.id },
        body,
        isSlow: true,
      } as const
      this.#xml(await this.#send(key, request), 'CompleteMultipartUploadResult')
    } catch (error) {
      if (!(error instanceof SteleError)) throw error
      if (!error.retryable && error.details['reason'] !== 'NoSuchUpload') throw error
      const found = await this.head(key, { confirm: false })
      if (found?.size !== size || !(found.modifiedMs >= upload.begunMs - DATE_ROUNDING_MS))
        throw error
    }
  }

  async #abort(key: string, uploadId: string): Promise<void> {
    await this.#send(key, { method: 'DELETE', query: { uploadId }, accept: [404] })
  }

  #send(key: string, request: S3Request): Promise<S3Response> {
    if (key === '') throw invalid('an object needs a name')
    return this.#transport.send({ ...request, key: this.#prefix + key })
  }

  #object(key: string, size: string | null, modified: string | null): S3Object {
    const object = { key, size: Number(size ?? NaN), modifiedMs: Date.parse(modified ?? '') }
    if (Number.isNaN(object.size + object.modifiedMs))
      throw this.#transport.error('S3_REFUSED', 'the response has no size or time')
    return object
  }

  #xml({ body, status }: S3Response, root: string): XmlElement {
    const xml = parseXml(body)
    if (xml?.name !== root)
      throw this.#transport.error('S3_REFUSED', `expected ${root}`, { status })
    return xml
  }

  #field(parent: XmlElement, name: string): string {
    const text = textOf(parent, name)
    if (text === undefined) throw this.#transport.error('S3_REFUSED', `expected ${name}`)
    return text
  }
}

/** Cuts a stream into parts of `bytes`. The last is shorter, and empty only if the stream is. */
async function* inParts(source: Pieces, bytes: number): AsyncGenerator<Uint8Array> {
  let pieces: Uint8Array[] = []
  let filled = 0
  let isFirst = true
  for await (let piece of source) {
    while (filled + piece.length >= bytes) {
      yield Buffer.concat([...pieces, piece.subarray(0, bytes - filled)])
      piece = piece.subarray(bytes - filled)
      pieces = []
      filled = 0
      isFirst = false
    }
    pieces.push(piece)
    filled += piece.length
  }
  if (filled > 0 || isFirst) yield Buffer.concat(pieces)
}
