/**
 * Bounds what applications send at once, and what a patient's applications store.
 *
 * Each request reserves memory for its body. The reservations count against the person who uses the
 * application, and against a pool: that of all patients, or that of all clinicians.
 */
import { Transform, type Readable } from 'node:stream'
import type { FastifyReply, FastifyRequest } from 'fastify'
import { valuesAt, type JsonObject } from '../../../../interop/fhir/json.ts'
import { DAY_MS } from '../../../../primitives/time.ts'
import type { Grant } from '../../../auth/caller.ts'
import type { GatewayContext } from '../../../core/context.ts'
import { BY_ACCOUNT } from '../../../core/lifetime.ts'
import { forbidden, Refusal, tooLarge } from '../../../core/refusal.ts'
import type { Store } from '../../../core/store.ts'
import { heapBytesOf } from '../../json.ts'

export const APPLICATION_LIMITS = {
  /** The most writes in one request, and the most stored records that they cite. */
  entries: 100,
  /**
   * The bytes in progress for one person, and for one pool. The rest stays free for the hospital.
   */
  personBytes: 16 * 2 ** 20,
  poolBytes: 32 * 2 ** 20,
  /** Every request reserves at least this much. */
  leastBytes: 2 ** 18,
  /** What one patch may copy, and what all of a request may make. */
  copiedBytes: 2 ** 14,
  patchedBytes: 2 ** 18,
  /** The size of a patient's resource, without a document's files. */
  resourceBytes: 256 * 1024,
  /** Each code takes space on the ledger. */
  codes: 32,
  /** A version counts once for each `unitBytes` or part of that. */
  unitBytes: 20_000,
  unitsPerYear: 10_000,
} as const
const LIMITS = APPLICATION_LIMITS

/** What `heapBytesOf` estimates for a byte of a file. */
const HEAP_PER_BYTE = 8
const QUOTA_DAYS = 365
const DATA_URL = /\bdata:[^\s,]{0,200},/i

/** The memory that is set aside for one request's body. */
interface Reservation {
  readonly person: string
  /** Patients share one pool, and clinicians another. */
  readonly pool: string
  readonly bytes: number
}

/** The units that a patient's applications have stored, by day since 1970. */
type Usage = Record<string, number>

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0)

/** Whether a value is a text with a `data:` URL, or an element with `data`, like an Attachment. */
function isInlineFile(value: unknown): boolean {
  if (typeof value === 'string') return DATA_URL.test(value)
  return typeof (value as JsonObject | null)?.['data'] === 'string'
}

/**
 * Throws if a resource that a patient adds is too large, or holds a file outside a document's
 * content. Only the files there are read in a thread of their own.
 */
export function checkPatientsResource(resource: JsonObject): void {
  const files = new Set(valuesAt(resource, 'content.attachment'))
  // Serializing visits every value, so it also finds the files that are out of place.
  const textWithoutFiles = JSON.stringify(resource, (name, value: unknown) => {
    if (files.has(value)) return { ...(value as JsonObject), data: undefined }
    // The `data` of a SampledData holds measurements.
    if (isInlineFile(value) && name !== 'valueSampledData')
      throw forbidden("a patient's application sends a file only in DocumentReference.content")
    return value
  })
  if (Buffer.byteLength(textWithoutFiles) > LIMITS.resourceBytes)
    throw tooLarge(`apart from its files, the resource may have ${LIMITS.resourceBytes} bytes`)
  const paths = ['code.coding', 'type.coding', 'category.coding', 'context.encounter', 'identifier']
  if (paths.flatMap((path) => valuesAt(resource, path)).length > LIMITS.codes)
    throw tooLarge(
      `the resource may have ${LIMITS.codes} codes, categories, identifiers and visits`,
    )
}

/** Limits a body of unknown length to the smallest reservation, which is all that it has. */
export function limitChunkedBody({ headers }: FastifyRequest, body: Readable): Readable {
  if (!('transfer-encoding' in headers)) return body
  let bytes = 0
  const limited = new Transform({
    transform(chunk: Buffer, _encoding, done) {
      bytes += chunk.length
      if (bytes <= LIMITS.leastBytes) return done(null, chunk)
      done(
        tooLarge(`an application's body of over ${LIMITS.leastBytes} bytes needs Content-Length`),
      )
    },
  })
  return body.on('error', (error) => limited.destroy(error)).pipe(limited)
}

export class ApplicationLimits {
  readonly #context: GatewayContext
  readonly #reservations = new Map<FastifyRequest, Reservation>()
  readonly #requestsAtWork = new WeakSet<FastifyRequest>()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /**
   * Reserves memory for a body until its response ends. An application that cannot write gets the
   * minimum, which is enough for a batch of reads.
   */
  reserve(
    { connection, profile, author }: Grant,
    request: FastifyRequest,
    { raw }: FastifyReply,
  ): void {
    const bytes = Math.max(Number(request.headers['content-length'] ?? 0), LIMITS.leastBytes)
    const mayWrite = author !== undefined
    const bytesMax = mayWrite ? LIMITS.personBytes : LIMITS.leastBytes
    if (bytes > bytesMax)
      throw tooLarge(`this application's body may have at most ${bytesMax} bytes`)
    if (raw.destroyed) return
    // The id of a connection starts with a pseudonym of its owner.
    const person = connection!.split('.', 1)[0]!
    this.#setReservation(request, { person, pool: profile.kind, bytes })
    raw.once('close', () => {
      if (!this.#requestsAtWork.has(request)) this.#reservations.delete(request)
    })
  }

  /**
   * Runs `work`, and keeps the request's reservation until it ends, even if the sender hangs up.
   * The reservation grows if the JSON is dense.
   */
  async during<T>(request: FastifyRequest, work: () => Promise<T>): Promise<T> {
    const reservation = this.#reservations.get(request)
    if (reservation === undefined) return work()
    this.#requestsAtWork.add(request)
    try {
      const heapBytes = request.body instanceof Uint8Array ? heapBytesOf(request.body) : 0
      const bytes = Math.max(reservation.bytes, heapBytes / HEAP_PER_BYTE)
      if (bytes > LIMITS.personBytes)
        throw tooLarge('the JSON has too many values; send it in smaller parts')
      this.#setReservation(request, { ...reservation, bytes })
      return await work()
    } finally {
      this.#reservations.delete(request)
    }
  }

  /** Sets a request's reservation. Throws a 429 if its person or its pool would have too much. */
  #setReservation(request: FastifyRequest, reservation: Reservation): void {
    this.#reservations.delete(request)
    const ofPool = [...this.#reservations.values(), reservation].filter(
      ({ pool }) => pool === reservation.pool,
    )
    const ofPerson = ofPool.filter(({ person }) => person === reservation.person)
    const bytesOf = (reservations: Reservation[]): number =>
      sum(reservations.map(({ bytes }) => bytes))
    if (bytesOf(ofPerson) > LIMITS.personBytes || bytesOf(ofPool) > LIMITS.poolBytes)
      throw new Refusal(429, 'GATEWAY_RATE_LIMITED', 'other requests are running; try again')
    this.#reservations.set(request, reservation)
  }

  /**
   * Charges versions of these sizes to a patient's yearly quota, or throws if it is used up. Call
   * it before storing them, so that a crash cannot store for free.
   */
  async count(patient: string, sizes: readonly number[]): Promise<void> {
    const store = await this.store()
    await store.exclusive(patient, async () => {
      const today = Math.floor(this.#context.institution.client.nowMs() / DAY_MS)
      const days = Object.entries((await store.get(patient)) ?? {})
      const usage = Object.fromEntries(days.filter(([day]) => Number(day) > today - QUOTA_DAYS))
      const newUnits = sum(sizes.map((size) => Math.ceil(size / LIMITS.unitBytes)))
      usage[today] = (usage[today] ?? 0) + newUnits
      if (sum(Object.values(usage)) > LIMITS.unitsPerYear) {
        const message =
          `a patient's applications may store ${LIMITS.unitsPerYear} records in ${QUOTA_DAYS} days, ` +
          `and a record counts once for each ${LIMITS.unitBytes} bytes`
        throw new Refusal(409, 'DOCUMENT_LIMIT_REACHED', message)
      }
      await store.put(patient, usage)
    })
  }

  store(): Promise<Store<Usage>> {
    return this.#context.store('patient-writes', { bytesMax: 16 * 1024, patientsOf: BY_ACCOUNT })
  }
}
