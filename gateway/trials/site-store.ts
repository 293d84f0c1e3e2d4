/** What only a site knows: which patient is which participant, signed consents, and entries. */
import { Type, type Static } from 'typebox'
import { toHex } from '../../primitives/bytes.ts'
import { saltedHash } from '../../primitives/trial-protocol.ts'
import type { GatewayContext } from '../core/context.ts'
import { erasedAmong } from '../core/ledger.ts'
import { CLOSED, hex32 } from '../core/schemas.ts'
import type { Store } from '../core/store.ts'
import { reasonSchema } from './catalogue.ts'

const LINKS_BYTES_MAX = 4 * 1024 * 1024
export const ENTRY_BYTES_MAX: number = 64 * 1024

export interface ConsentTerms {
  readonly trial: string
  readonly version: number
  /** The hash of the protocol document. */
  readonly protocol: string
}

/** A request as the patient signed it. `auth` is the signature's header. */
export interface SignedConsent {
  readonly salt: string
  readonly terms: ConsentTerms
  readonly auth: string
}

/** Joins a patient to one trial. Without a consent it is an invitation. */
export interface Link {
  readonly trial: string
  readonly participant: string
  readonly invitedMs: number
  /** The accounts of the staff who invited the patient. */
  readonly invitedBy: readonly string[]
  readonly consents: readonly SignedConsent[]
  /** The patient's signed request to withdraw. It counts before the ledger has it. */
  readonly withdrawal?: string
}

export const formSchema = Type.String({ pattern: '^[A-Za-z0-9][\\w.-]{0,63}$' })
export const visitSchema = Type.Integer({ minimum: 0, maximum: 8e15 })
export const valuesSchema = Type.Record(Type.String(), Type.String({ maxLength: 10_000 }), {
  propertyNames: formSchema,
  minProperties: 1,
  maxProperties: 500,
})

/** An entry has two layers, so that other sites can check its times without seeing its values. */
export const openingSchema = Type.Object(
  {
    header: Type.Object(
      { salt: hex32, form: formSchema, visitMs: visitSchema, body: hex32 },
      CLOSED,
    ),
    body: Type.Optional(
      Type.Object(
        { salt: hex32, author: hex32, values: valuesSchema, reason: Type.Optional(reasonSchema) },
        CLOSED,
      ),
    ),
  },
  CLOSED,
)
export type Opening = Static<typeof openingSchema>

export const commitmentOf = ({ header }: Opening): Uint8Array => saltedHash('trial-entry', header)
export const bodyHash = (body: NonNullable<Opening['body']>): string =>
  toHex(saltedHash('trial-values', body))

export interface StoredEntry extends Required<Opening> {
  readonly patient: string
}

export const entryKey = (trial: Uint8Array, commitment: Uint8Array): string =>
  `${toHex(trial)} ${toHex(commitment)}`

export class SiteStore {
  readonly #context: GatewayContext

  constructor(context: GatewayContext) {
    this.#context = context
  }

  entries(): Promise<Store<StoredEntry>> {
    return this.#context.store('trial-entries', 2 * ENTRY_BYTES_MAX)
  }

  /** By the patient's account, in hex. */
  async allLinks(): Promise<Map<string, readonly Link[]>> {
    const all = new Map<string, readonly Link[]>()
    for await (const [patient, links] of (await this.#links()).entries()) all.set(patient, links)
    return all
  }

  /**
   * Runs the steps for one patient one after the other. If the patient is erased, it first deletes
   * everything about them. That sends nothing to the ledger: a withdrawal right after an erasure
   * would show whose it is.
   */
  withPatient<T>(patient: string, work: (file: PatientFile) => Promise<T>): Promise<T> {
    return this.#context.locks.run(`trials of ${patient}`, async () => {
      const store = await this.#links()
      let links = (await store.get(patient)) ?? []
      const isErased = (await erasedAmong(this.#context, [patient])).has(patient)
      if (isErased && links.length > 0) {
        const entries = await this.entries()
        const keys: string[] = []
        for await (const [key, entry] of entries.entries())
          if (entry.patient === patient) keys.push(key)
        for (const key of keys) await entries.delete(key)
        await store.delete(patient)
        links = []
      }
      const set = async (trial: string, link: Link | undefined): Promise<void> => {
        links = [...links.filter((each) => each.trial !== trial), ...(link ? [link] : [])]
        await (links.length === 0 ? store.delete(patient) : store.put(patient, links))
      }
      return work({ isErased, links, set })
    })
  }

  #links(): Promise<Store<readonly Link[]>> {
    return this.#context.store('trial-links', LINKS_BYTES_MAX)
  }
}

export interface PatientFile {
  readonly isErased: boolean
  /** As they were at the start. */
  readonly links: readonly Link[]
  /** Undefined deletes the link. */
  set(trial: string, link: Link | undefined): Promise<void>
}
