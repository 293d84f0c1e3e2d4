/** A client for any FHIR R4 server. It remembers what it stored, and checks each answer against that. */
import http from 'node:http'
import https from 'node:https'
import { isPatient, newPatient, pulse, type Entry, type Resource } from './fhir-data.ts'

export interface Endpoint {
  readonly base: string
  readonly token: string | undefined
}

/** The clock stops at the last byte. Parsing and checking are not timed. */
export interface Timed {
  readonly ms: number
  readonly names: readonly string[]
  /** The OperationOutcomes of a search. */
  readonly warnings?: readonly string[]
}

export interface Fact {
  readonly name: string
  readonly codes: readonly string[]
  readonly category: string | undefined
  readonly timeMs: number
}

export interface Patient {
  readonly id: string
  /** `Type/id` of everything that `$everything` must return. */
  readonly names: Set<string>
  readonly observations: Fact[]
  written: number
}

interface Answer extends Resource {
  readonly entry?: { resource: Resource; response: { status: string; location: string } }[]
  readonly link?: { relation: string; url: string }[]
}

const TIMEOUT_MS = 900_000
const JSON_TYPE = 'application/fhir+json'

const nameOf = ({ resourceType, id }: Resource): string => `${resourceType}/${id}`

function note(patient: Patient, resource: Resource, name: string): void {
  patient.names.add(name)
  if (resource.resourceType !== 'Observation') return
  patient.observations.push({
    name,
    codes: resource.code!.coding.map(({ code }) => code),
    category: resource.category?.[0]?.coding[0]?.code,
    timeMs: Date.parse(resource.effectiveDateTime!),
  })
}

export function expectSame(found: Timed, expected: Iterable<string>): Timed {
  const got = new Set(found.names)
  const wanted = new Set(expected)
  const missing = [...wanted].filter((name) => !got.has(name)).length
  if (missing === 0 && found.names.length === wanted.size) return found
  throw new Error(
    `${found.names.length} came in place of ${wanted.size}, and ${missing} are missing ${found.warnings?.join() ?? ''}`,
  )
}

export class FhirServer {
  readonly #endpoint: Endpoint
  readonly #transport: typeof http | typeof https

  constructor({ base, token }: Endpoint) {
    this.#endpoint = { base: base.replace(/\/$/, ''), token }
    this.#transport = base.startsWith('https') ? https : http
  }

  get(path: string): Promise<{ ms: number; json: Resource }> {
    return this.#send(`/${path}`)
  }

  async read(name: string): Promise<Timed> {
    const { ms, json } = await this.#send(`/${name}`)
    return expectSame({ ms, names: [nameOf(json)] }, [name])
  }

  /** Returns the resources of a bundle. It follows `next`, and sums the time of the pages. */
  async bundle(query: string, pagesMax = Infinity): Promise<{ ms: number; resources: Resource[] }> {
    const found = { ms: 0, resources: [] as Resource[] }
    let path: string | undefined = `/${query}`
    for (let page = 0; path !== undefined && page < pagesMax; page++) {
      const { ms, json } = await this.#send(path)
      found.ms += ms
      for (const { resource } of json.entry ?? []) found.resources.push(resource)
      path = json.link?.find(({ relation }) => relation === 'next')?.url
    }
    return found
  }

  async search(query: string, pagesMax = Infinity): Promise<Timed> {
    const { ms, resources } = await this.bundle(query, pagesMax)
    const isWarning = ({ resourceType }: Resource): boolean => resourceType === 'OperationOutcome'
    return {
      ms,
      names: resources.filter((each) => !isWarning(each)).map(nameOf),
      warnings: resources.filter(isWarning).map((each) => JSON.stringify(each['issue'])),
    }
  }

  /** Stores a transaction. With `patient`, the entries count towards that chart. */
  async transact(entry: readonly Entry[], patient?: Patient): Promise<Timed> {
    const { ms, json } = await this.#send('', {
      resourceType: 'Bundle',
      type: 'transaction',
      entry,
    })
    const stored = (json.entry ?? []).filter(({ response }) => /^20[01]/.test(response.status))
    if (stored.length !== entry.length) throw new Error('the transaction did not store every entry')
    const names = stored.map(
      ({ response }) => /(\w+\/[^/]+)\/_history/.exec(response.location)![1]!,
    )
    if (patient) entry.forEach(({ resource }, at) => note(patient, resource, names[at]!))
    return { ms, names }
  }

  /** Stores a transaction that creates a patient. */
  async admit(entries: readonly Entry[] = [newPatient()]): Promise<Timed & { patient: Patient }> {
    const patient: Patient = { id: '', names: new Set(), observations: [], written: 0 }
    const done = await this.transact(entries, patient)
    const id = done.names[entries.findIndex(isPatient)]!.split('/')[1]!
    return { ...done, patient: { ...patient, id } }
  }

  async write(patient: Patient): Promise<Timed> {
    const resource = pulse(patient.id, patient.written++)
    const { ms, json } = await this.#send('/Observation', resource)
    if (json.valueQuantity?.value !== resource.valueQuantity!.value)
      throw new Error('the answer is not the resource')
    note(patient, resource, nameOf(json))
    return { ms, names: [nameOf(json)] }
  }

  async #send(path: string, resource?: object): Promise<{ ms: number; json: Answer }> {
    const { base, token } = this.#endpoint
    const url = new URL(/^https?:/.test(path) ? path : base + path)
    if (url.origin !== new URL(base).origin) throw new Error(`a link leads to ${url.origin}`)
    const body = resource && JSON.stringify(resource)
    const headers = {
      accept: JSON_TYPE,
      ...(token !== undefined && { authorization: `Bearer ${token}` }),
      ...(body !== undefined && { 'content-type': JSON_TYPE }),
    }
    const options = {
      method: body ? 'POST' : 'GET',
      headers,
      signal: AbortSignal.timeout(TIMEOUT_MS),
    }
    const started = performance.now()
    const response = await new Promise<http.IncomingMessage>((resolve, reject) => {
      this.#transport.request(url, options, resolve).on('error', reject).end(body)
    })
    const parts = (await response.toArray()) as Buffer[]
    const ms = performance.now() - started
    const text = Buffer.concat(parts).toString()
    if (response.statusCode! >= 300) throw new Error(`${response.statusCode} ${text.slice(0, 500)}`)
    return { ms, json: JSON.parse(text) as Answer }
  }
}
