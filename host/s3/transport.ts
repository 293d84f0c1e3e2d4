// Sends signed S3 requests with timeouts and bounded retries, and turns failures into typed errors.
import { createHash } from 'node:crypto'
import { AwsV4Signer } from 'aws4fetch'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { retry } from '../../primitives/async/retry.ts'
import { bucketUrl, invalid, readCredentials } from './config.ts'
import type { S3Config, S3Credentials } from './config.ts'
import type { S3_ERRORS } from './errors.ts'
import { parseXml, textOf } from './xml.ts'

export interface S3Options {
  /** Limit for one attempt. Each megabyte of the body adds ten seconds. Default: 15 s. */
  readonly timeoutMs?: number
  /** Default: 4, with waits of about 0.2, 0.4 and 0.8 s. Requests to slow down do not count. */
  readonly attempts?: number
  /** Ends the requests in flight, and refuses new ones. */
  readonly signal?: AbortSignal
}

export interface S3Request {
  readonly method: 'GET' | 'HEAD' | 'PUT' | 'POST' | 'DELETE'
  /** The whole key. Without it, the request is about the bucket. */
  readonly key?: string
  readonly query?: Readonly<Record<string, string>>
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: Uint8Array
  /** The length of the range that is asked for. */
  readonly responseBytes?: number
  /** The store may work for minutes while it sends blanks, so only its silence is limited. */
  readonly isSlow?: boolean
  /** Error statuses that the caller handles. */
  readonly accept?: readonly number[]
}

export interface S3Response {
  readonly status: number
  readonly headers: Headers
  readonly body: Uint8Array
}

/** Bounds listings and error pages. */
const XML_BYTES_MAX = 4 * 1024 * 1024
/** With waits that double from 0.2 s up to 6 s, this gives a busy store about 25 s. */
const SLOW_DOWNS_MAX = 8
const SLOW_RESPONSE_MS_MAX = 60 * 60_000
const TRANSIENT = new Set([
  'BadDigest',
  'RequestTimeout',
  'InternalError',
  'SlowDown',
  'ConditionalRequestConflict',
])
const MESSAGES = {
  S3_UNAVAILABLE: 'the object store is unavailable',
  S3_DENIED: 'the object store denied the request',
  S3_NO_BUCKET: 'the bucket does not exist',
  S3_NOT_FOUND: 'the bucket has no such object',
  S3_CONFLICT: 'another writer created or replaced the object',
  S3_REFUSED: 'the object store refused the request, or does not speak S3',
} satisfies Partial<Record<keyof typeof S3_ERRORS, string>>

/** An answer to HEAD has no body, and stores have their own codes, so the status is enough. */
const isSlowDown = (error: unknown): boolean =>
  error instanceof SteleError &&
  (error.details['reason'] === 'SlowDown' || [429, 503].includes(Number(error.details['status'])))

/** The name in the S3 API, by which an operator finds the permission that it needs. */
function operationOf({ method, key, query = {} }: S3Request): string {
  if ('uploads' in query) return key ? 'CreateMultipartUpload' : 'ListMultipartUploads'
  if ('partNumber' in query) return 'UploadPart'
  if ('uploadId' in query) return `${method === 'POST' ? 'Complete' : 'Abort'}MultipartUpload`
  if ('list-type' in query) return 'ListObjectsV2'
  const verb = method[0] + method.slice(1).toLowerCase()
  return verb + ('versioning' in query ? 'BucketVersioning' : key ? 'Object' : 'Bucket')
}

export class S3Transport {
  readonly #config: S3Config
  readonly #options: S3Options
  readonly #url: string
  readonly #signingKeys = new Map<string, ArrayBuffer>()
  #credentials: S3Credentials

  constructor(config: S3Config, options: S3Options) {
    this.#config = config
    this.#options = options
    this.#url = bucketUrl(config)
    this.#credentials = readCredentials(config.credentialsFile)
  }

  async send(request: S3Request): Promise<S3Response> {
    const { attempts = 4, signal } = this.#options
    let used = this.#credentials
    const send = (): Promise<S3Response> => {
      used = this.#credentials
      return this.#attempt(request)
    }
    let failures = 0
    let slowDowns = 0
    const when = (error: unknown): boolean => {
      if (signal?.aborted === true) return false
      if (isSlowDown(error)) return ++slowDowns <= SLOW_DOWNS_MAX
      const rotated = errorCode(error) === 'S3_DENIED' && this.#reload(used)
      return (rotated || errorCode(error) === 'S3_UNAVAILABLE') && ++failures < attempts
    }
    const pauseMs = (n: number): number => 2 ** Math.min(n, 6) * (50 + Math.random() * 100)
    return retry(send, { when, pauseMs, signal }).catch((error: unknown) => {
      throw error === signal?.reason ? this.error('S3_UNAVAILABLE', 'stopped', { request }) : error
    })
  }

  error(
    code: keyof typeof MESSAGES,
    reason: string,
    { request, status }: { request?: S3Request; status?: number } = {},
  ): SteleError {
    const { endpoint, bucket } = this.#config
    return new SteleError({
      code,
      message: MESSAGES[code],
      details: {
        endpoint,
        bucket,
        ...(request && { operation: operationOf(request) }),
        reason: reason.slice(0, 80),
        ...(status && { status }),
      },
      retryable: code === 'S3_UNAVAILABLE',
    })
  }

  /** Reads the credentials again, so that a rotation needs no restart. True if they changed. */
  #reload(used: S3Credentials): boolean {
    this.#credentials = readCredentials(this.#config.credentialsFile)
    return JSON.stringify(used) !== JSON.stringify(this.#credentials)
  }

  async #attempt(request: S3Request): Promise<S3Response> {
    const { method, key = '', query = {}, body, responseBytes = 0 } = request
    const segments = key.split('/')
    // A URL would resolve these, and leave the prefix.
    if (segments.includes('.') || segments.includes('..'))
      throw invalid('an object name must not have . or .. as a folder')
    const search = Object.entries(query).map(([k, v]) => `${k}=${encodeURIComponent(v)}`)
    const { url, headers } = await new AwsV4Signer({
      ...this.#credentials,
      method,
      url: [this.#url + segments.map(encodeURIComponent).join('/'), search.join('&')]
        .filter(Boolean)
        .join('?'),
      // The signature covers Content-MD5, which stores check more reliably than the SHA-256 header.
      headers: {
        ...request.headers,
        ...(body && { 'content-md5': createHash('md5').update(body).digest('base64') }),
      },
      service: 's3',
      region: this.#config.region ?? 'us-east-1',
      cache: this.#signingKeys,
    }).sign()
    headers.set('accept-encoding', 'identity')

    const { timeoutMs = 15_000, signal: stop } = this.#options
    const abort = new AbortController()
    const limitMs = timeoutMs + (responseBytes + (body?.length ?? 0)) / 100
    const timer = setTimeout(() => abort.abort(), limitMs)
    const endMs = Date.now() + SLOW_RESPONSE_MS_MAX
    const onPiece = (): void => {
      if (request.isSlow === true && Date.now() < endMs) timer.refresh()
    }
    const signal = stop === undefined ? abort.signal : AbortSignal.any([stop, abort.signal])
    let response: S3Response
    try {
      const init = { method, headers, body: body ?? null, signal, redirect: 'manual' } as const
      response = await this.#read(await fetch(url, init as RequestInit), request, onPiece)
    } catch (error) {
      if (error instanceof SteleError) throw error
      const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error
      const reason = abort.signal.aborted ? 'timeout' : (errorCode(cause) ?? String(cause))
      throw this.error('S3_UNAVAILABLE', reason, { request })
    } finally {
      clearTimeout(timer)
    }
    return this.#checked(request, response)
  }

  async #read(response: Response, request: S3Request, onPiece: () => void): Promise<S3Response> {
    onPiece()
    const pieces: Uint8Array[] = []
    let bytes = 0
    for await (const piece of response.body ?? []) {
      onPiece()
      pieces.push(piece)
      if ((bytes += piece.length) > (request.responseBytes ?? 0) + XML_BYTES_MAX)
        throw this.error('S3_REFUSED', 'the response is too long', {
          request,
          status: response.status,
        })
    }
    const { buffer, byteOffset } = Buffer.concat(pieces)
    const body = new Uint8Array(buffer, byteOffset, bytes)
    return { status: response.status, headers: response.headers, body }
  }

  #checked(request: S3Request, response: S3Response): S3Response {
    const { method, accept } = request
    const { status } = response
    // The end of a multipart upload can fail with status 200.
    if (accept?.includes(status) || (status < 300 && method !== 'POST')) return response
    const xml = parseXml(response.body)
    if (status < 300 && xml?.name !== 'Error') return response
    const reason = (xml && textOf(xml, 'Code')) ?? `HTTP ${status}`
    const failed = (code: keyof typeof MESSAGES): SteleError =>
      this.error(code, reason, { request, status })
    if ((status >= 500 && status !== 501) || status === 429 || TRANSIENT.has(reason))
      throw failed('S3_UNAVAILABLE')
    // A bare 404 may come from a proxy, and says nothing about the object.
    if (reason === 'NoSuchKey') throw failed('S3_NOT_FOUND')
    if (reason === 'NoSuchBucket') throw failed('S3_NO_BUCKET')
    // An expired session token gets a 400, which cannot name its cause in an answer to HEAD.
    const mayHaveExpired = reason === 'ExpiredToken' || (status === 400 && method === 'HEAD')
    if (status === 401 || status === 403 || mayHaveExpired) throw failed('S3_DENIED')
    throw failed(status === 412 ? 'S3_CONFLICT' : 'S3_REFUSED')
  }
}
