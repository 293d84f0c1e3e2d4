/** What only a site knows: which patient is which participant, signed consents, and entries. */
import { Type, type Static } from 'typebox'
import { FIELDS_MAX, formSchema } from '../interop/schema.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { saltedHash } from '../../../primitives/trial-protocol.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { erasedAmong } from '../../../gateway/core/contract-calls.ts'
import { unlessEmpty } from '../../../gateway/core/lifetime.ts'
import { CLOSED, hex32 } from '../../../gateway/core/schemas.ts'
import type { Store } from '../../../gateway/core/store.ts'
import { reasonSchema } from './catalogue.ts'

const INVITATION_MS = 90 * DAY_MS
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
  /** The names of the forms that were sent to the ledger. Earlier releases did not keep them. */
  readonly forms?: readonly string[]
  /** The patient's signed request to withdraw. It counts before the ledger has it. */
  readonly withdrawal?: string
}

export const expiryOf = ({ consents, invitedMs }: Link): number =>
  consents.length === 0 ? invitedMs + INVITATION_MS : Infinity

export const visitSchema = Type.Integer({ minimum: 0, maximum: 8e15 })
export const valuesSchema = Type.Record(Type.String(), Type.String({ maxLength: 10_000 }), {
  propertyNames: formSchema,
  minProperties: 1,
  maxProperties: FIELDS_MAX,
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
    return this.#context.store('trial-entries', {
      bytesMax: 2 * ENTRY_BYTES_MAX,
      patientsOf: ({ patient }) => [patient],
    })
  }

  /** By the patient's account, in hex. */
  async allLinks(): Promise<Map<string, readonly Link[]>> {
    const all = new Map<string, readonly Link[]>()
    for await (const [patient, links] of (await this.#links()).entries()) all.set(patient, links)
    return all
  }

  /** Runs the steps for one patient one after the other. An erased patient has no links. */
  withPatient<T>(patient: string, work: (file: PatientFile) => Promise<T>): Promise<T> {
    return this.#context.locks.run(`trials of ${patient}`, async () => {
      const store = await this.#links()
      const isErased = (await erasedAmong(this.#context, [patient])).has(patient)
      let links = isErased ? [] : ((await store.get(patient)) ?? [])
      const set = async (trial: string, link: Link | undefined): Promise<void> => {
        links = [...links.filter((each) => each.trial !== trial), ...(link ? [link] : [])]
        await (links.length === 0 ? store.delete(patient) : store.put(patient, links))
      }
      return work({ isErased, links, set })
    })
  }

  #links(): Promise<Store<readonly Link[]>> {
    return this.#context.store('trial-links', {
      bytesMax: LINKS_BYTES_MAX,
      // An erasure sends no withdrawal to the ledger, because that would show whose it is.
      patientsOf: (_links, patient) => [patient],
      expiresAt: (links) => Math.min(...links.map(expiryOf)),
      without: (links, ended, patient) =>
        unlessEmpty(
          links.filter((link) => !ended.hasPatient(patient) && !ended.hasTime(expiryOf(link))),
        ),
    })
  }
}

export interface PatientFile {
  readonly isErased: boolean
  /** As they were at the start. */
  readonly links: readonly Link[]
  /** Undefined deletes the link. */
  set(trial: string, link: Link | undefined): Promise<void>
}
