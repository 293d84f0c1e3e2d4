/** Stores the charts that a network's folder lacks, and keeps in that folder what each must answer. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fromHex } from '../../primitives/bytes.ts'
import { posting, type Entry } from '../hospital/fhir-data.ts'
import { FhirServer, type Endpoint } from '../hospital/fhir-server.ts'
import {
  countLines,
  isLaboratory,
  OWN_RULES,
  summaryLines,
  timeLines,
  type Rules,
} from './answers.ts'
import { chartSource, PATIENT, type ChartSource } from './sources.ts'

/** One server's copy of a chart, with the lines of its right answers. */
export interface StoredChart {
  readonly patient: string
  readonly nowMs: number
  readonly summary: readonly string[]
  readonly latest: readonly string[]
  readonly counts: readonly string[]
}

interface PlannedChart {
  readonly source: ChartSource
  readonly expected: Omit<StoredChart, 'patient'>
}

export class StoredCharts {
  readonly #path: string
  /** By the chart's name. For a peer's copy, the peer's address follows. */
  readonly #charts: Record<string, StoredChart>
  readonly #say: (text: string) => void
  /** The charts that are ready to be stored, by the same key. */
  readonly #planned = new Map<string, PlannedChart>()
  readonly rules: Rules

  constructor(directory: string, say: (text: string) => void, rules = OWN_RULES) {
    this.#path = join(directory, 'bench-charts.json')
    this.#charts = existsSync(this.#path) ? JSON.parse(readFileSync(this.#path, 'utf8')) : {}
    this.#say = say
    this.rules = rules
  }

  get(name: string, peer?: Endpoint): StoredChart | undefined {
    return this.#charts[keyOf(name, peer)]
  }

  /**
   * Makes the lacking charts, and works out their answers. Call it while no network runs, because this
   * process carries the links between the members, and would leave them waiting.
   */
  async plan(names: readonly string[], peer?: Endpoint): Promise<void> {
    for (const name of names.filter((each) => this.get(each, peer) === undefined)) {
      this.#say(`making ${name}`)
      const nowMs = Date.now()
      const source = chartSource(name, nowMs)
      const expected = { nowMs, ...(await rightAnswers(source, nowMs, this.rules)) }
      this.#planned.set(keyOf(name, peer), { source, expected })
    }
  }

  /** Stores the planned charts. Returns whether anything was stored. The charts load side by side, so that they share rounds. */
  async load(
    names: readonly string[],
    keeper: Endpoint,
    consent: (account: Uint8Array) => Promise<unknown>,
  ): Promise<boolean> {
    const lacking = names.filter((name) => this.get(name) === undefined)
    await Promise.all(
      lacking.map((name) =>
        this.#store(name, undefined, async ({ patient, bundles, messages }) => {
          const id = await storeBundles(keeper, patient, bundles)
          for (const message of messages) await ingest(keeper, message)
          await consent(fromHex(id))
          return id
        }),
      ),
    )
    return lacking.length > 0
  }

  /** A peer has no feed, so it gets the whole chart in bundles. */
  async loadPeer(peer: Endpoint, names: readonly string[]): Promise<void> {
    await this.plan(names, peer)
    for (const name of names.filter((each) => this.get(each, peer) === undefined))
      await this.#store(name, peer, ({ patient, bundles, ofMessages }) =>
        storeBundles(peer, patient, [...bundles, ofMessages]),
      )
  }

  /** Works a chart's answers out again, since other rules may have loaded it. */
  async revise(name: string): Promise<void> {
    const chart = this.#charts[name]!
    const answers = await rightAnswers(chartSource(name, chart.nowMs), chart.nowMs, this.rules)
    this.#charts[name] = { ...chart, ...answers }
  }

  async #store(
    name: string,
    peer: Endpoint | undefined,
    store: (source: ChartSource) => Promise<string>,
  ): Promise<void> {
    const key = keyOf(name, peer)
    this.#say(`loading ${key}`)
    const startMs = Date.now()
    const { source, expected } = this.#planned.get(key)!
    this.#planned.delete(key)
    // Servers differ in which medicines and problems their summaries have.
    const summary = expected.summary.filter((line) => !peer || /^(allergy|result) /.test(line))
    this.#charts[key] = { patient: await store(source), ...expected, summary }
    writeFileSync(this.#path, `${JSON.stringify(this.#charts, null, 2)}\n`)
    this.#say(`loaded ${key} in ${Math.round((Date.now() - startMs) / 1000)} s`)
  }
}

const keyOf = (name: string, peer: Endpoint | undefined): string =>
  peer === undefined ? name : `${name} at ${peer.base}`

/** Works the answers out from the source alone, without a server. */
export async function rightAnswers(
  { patient, bundles, ofMessages }: ChartSource,
  nowMs: number,
  { summarize, loadUnits } = OWN_RULES,
): Promise<Omit<StoredChart, 'patient' | 'nowMs'>> {
  const all = [{ ...posting(patient), fullUrl: PATIENT }, ...bundles.flat(), ...ofMessages]
  const resources = all.map(({ resource }) => resource)
  const entries = all.map(({ fullUrl, resource }) => ({
    json: resource,
    source: '',
    record: fullUrl,
    fullUrl,
  }))
  const results = resources
    .filter(isLaboratory)
    .sort((a, b) => Date.parse(b.effectiveDateTime!) - Date.parse(a.effectiveDateTime!))
  return {
    summary: summaryLines(summarize(entries, { nowMs, convert: await loadUnits() })),
    latest: timeLines(results),
    counts: countLines(resources.map(({ resourceType }) => resourceType)),
  }
}

/** Returns the new patient's id. */
async function storeBundles(
  endpoint: Endpoint,
  patient: ChartSource['patient'],
  bundles: readonly (readonly Entry[])[],
): Promise<string> {
  const server = new FhirServer(endpoint)
  const { id } = (await server.admit([posting(patient)])).patient
  for (const bundle of bundles.filter(({ length }) => length > 0))
    await server.transact(JSON.parse(JSON.stringify(bundle).replaceAll(PATIENT, `Patient/${id}`)))
  return id
}

async function ingest({ base, token }: Endpoint, body: string): Promise<void> {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'x-application/hl7-v2+er7' }
  const response = await fetch(`${base}/$ingest`, { method: 'POST', headers, body })
  const text = await response.text()
  if (!response.ok) throw new Error(`a message was refused: ${response.status} ${text}`)
}
