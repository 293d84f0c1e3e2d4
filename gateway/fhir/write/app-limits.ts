/** Bounds what applications send at once, and what a patient's applications store. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import { valuesAt, type JsonObject } from '../../../interop/fhir/json.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import type { Author } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { BY_ACCOUNT } from '../../core/lifetime.ts'
import { forbidden, Refusal, tooLarge } from '../../core/refusal.ts'
import type { Store } from '../../core/store.ts'

export const APPLICATION_LIMITS = {
  /** Of one request: its writes, and the stored records that they cite. */
  entries: 100,
  /** Of the bodies in progress. The rest of the gateway's room stays free for the hospital. */
  personBytes: 16 * 2 ** 20,
  poolBytes: 64 * 2 ** 20,
  leastBytes: 2 ** 19,
  /** Of a patient's resource, without a document's files. Each code takes room on the ledger. */
  resourceBytes: 256 * 1024,
  codes: 32,
  /** A version counts once for each `unitBytes` or part of that. */
  unitBytes: 20_000,
  unitsPerYear: 10_000,
} as const
const LIMITS = APPLICATION_LIMITS

/** Day since 1970 → units. */
type Usage = Record<string, number>

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0)

/** Only a document's files are read in a thread of their own, so no other place may hold one. */
export function checkPatientsResource({ content: _files, ...rest }: JsonObject): void {
  const text = JSON.stringify(rest, (name, value: unknown) => {
    const hasData = typeof (value as JsonObject | null)?.['data'] === 'string'
    const isFile = typeof value === 'string' ? /\bdata:[^\s,]{0,200},/i.test(value) : hasData
    if (isFile && name !== 'valueSampledData')
      throw forbidden("a patient's application sends a file only in DocumentReference.content")
    return value
  })
  if (Buffer.byteLength(text) > LIMITS.resourceBytes)
    throw tooLarge(`apart from its files, the resource may have ${LIMITS.resourceBytes} bytes`)
  const paths = ['code.coding', 'type.coding', 'category.coding', 'context.encounter']
  if (paths.flatMap((path) => valuesAt(rest, path)).length > LIMITS.codes)
    throw tooLarge(`the resource may have ${LIMITS.codes} codes, categories and visits`)
}

export class ApplicationLimits {
  readonly #context: GatewayContext
  readonly #running = new Map<FastifyRequest, Author & { readonly bytes: number }>()
  readonly #working = new WeakSet<FastifyRequest>()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Holds room for a body until its response ends. Patients and clinicians each have a pool. */
  reserve(author: Author, request: FastifyRequest, { raw }: FastifyReply): void {
    const { headers } = request
    if ('transfer-encoding' in headers)
      throw new Refusal(411, 'GATEWAY_BAD_REQUEST', 'an application must send Content-Length')
    const bytes = Math.max(Number(headers['content-length'] ?? 0), LIMITS.leastBytes)
    if (bytes > LIMITS.personBytes)
      throw tooLarge(`an application's body may have at most ${LIMITS.personBytes / 2 ** 20} MiB`)
    const own = { ...author, bytes }
    const pool = [...this.#running.values(), own].filter(
      ({ isPatient }) => isPatient === author.isPatient,
    )
    const hers = pool.filter(({ account }) => account === author.account)
    const bytesOf = (list: typeof pool): number => sum(list.map((each) => each.bytes))
    if (bytesOf(hers) > LIMITS.personBytes || bytesOf(pool) > LIMITS.poolBytes)
      throw new Refusal(429, 'GATEWAY_RATE_LIMITED', 'other writes are running; try again')
    if (raw.destroyed) return
    this.#running.set(request, own)
    raw.once('close', () => {
      if (!this.#working.has(request)) this.#running.delete(request)
    })
  }

  /** Keeps the request's room, if it has any, even if its sender hangs up. */
  during<T>(request: FastifyRequest, work: () => Promise<T>): Promise<T> {
    this.#working.add(request)
    return work().finally(() => this.#running.delete(request))
  }

  /** Call it before storing versions of these sizes, so that a crash cannot store for free. */
  async count(patient: string, sizes: readonly number[]): Promise<void> {
    const store = await this.store()
    await store.exclusive(patient, async () => {
      const today = Math.floor(this.#context.institution.client.nowMs() / DAY_MS)
      const days = Object.entries((await store.get(patient)) ?? {})
      const usage = Object.fromEntries(days.filter(([day]) => Number(day) > today - 365))
      usage[today] = sum([
        usage[today] ?? 0,
        ...sizes.map((size) => Math.ceil(size / LIMITS.unitBytes)),
      ])
      if (sum(Object.values(usage)) > LIMITS.unitsPerYear) {
        const message = `a patient's applications may store ${LIMITS.unitsPerYear} records in 365 days, and a record counts once for each ${LIMITS.unitBytes} bytes`
        throw new Refusal(409, 'DOCUMENT_LIMIT_REACHED', message)
      }
      await store.put(patient, usage)
    })
  }

  store(): Promise<Store<Usage>> {
    return this.#context.store('patient-writes', { bytesMax: 16 * 1024, patientsOf: BY_ACCOUNT })
  }
}
