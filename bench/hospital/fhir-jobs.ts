/** The jobs of the FHIR benchmark on one server, in the order in which they run. */
import { poll } from '../../primitives/async/retry.ts'
import { PULSE, type Corpus } from './fhir-data.ts'
import { expectSame, type Fact, type FhirServer, type Patient, type Timed } from './fhir-server.ts'
import type { FhirGroup, Sizes } from '../options.ts'

export interface Job {
  readonly figure: string
  /** Requests in one round. */
  readonly count: number
  /** With it, the figure is resources a second. Otherwise it is the median time of one client. */
  readonly clients?: number
  /** It runs once and without a warm-up, because it builds a chart or reads one for the first time. */
  readonly isOnce?: true
  /** Before each round, untimed. */
  prepare?(): Promise<unknown> | void
  /** `n` counts on through the rounds. Throws if the answer is wrong. */
  request(n: number): Promise<Timed>
  /** After the last round, untimed. */
  check?(): Promise<void>
}

const SINCE = '2015-01-01T00:00:00Z'
const pick = <T>(list: readonly T[], n: number): T => list[n % list.length]!
const has = (code: string) => (fact: Fact) => fact.codes.includes(code)
const coded = (code: string): string => `code=http://loinc.org%7C${code}`
const matches = (patients: readonly Patient[], test: (fact: Fact) => boolean): string[] =>
  patients.flatMap(({ observations }) => observations.filter(test).map(({ name }) => name))

export class FhirJobs implements Record<FhirGroup | 'import', () => Job[]> {
  readonly #server: FhirServer
  readonly #corpus: Corpus
  readonly #sizes: Sizes['fhir']
  readonly #patients: Patient[] = []

  constructor(server: FhirServer, corpus: Corpus, sizes: Sizes['fhir']) {
    this.#server = server
    this.#corpus = corpus
    this.#sizes = sizes
  }

  import(): Job[] {
    const { directory } = this.#corpus
    const count = this.#sizes.patients
    let charts: ReturnType<Corpus['chart']>[] = []
    const importing = (figure: string, clients: number): Job => ({
      figure,
      clients,
      count,
      prepare: () => void (charts = Array.from({ length: count }, (_, n) => this.#corpus.chart(n))),
      request: async (n) => {
        const done = await this.#server.admit(pick(charts, n))
        this.#patients.push(done.patient)
        return done
      },
    })
    return [
      {
        figure: 'import the directory',
        count: directory.length,
        clients: 1,
        isOnce: true,
        request: (n) => this.#server.transact(directory[n]!),
      },
      importing('import bundles, 1 client', 1),
      importing('import bundles, 4 clients', 4),
    ]
  }

  read(): Job[] {
    const { patients, requests: count } = this.#sizes
    const open = (n: number): Patient => this.#patients[n % patients]!
    const byId = (n: number) => this.#server.read(pick(open(n).observations, 7 * n).name)
    const { common } = this.#corpus.codes
    const isVital = ({ category, timeMs }: Fact): boolean =>
      category === 'vital-signs' && timeMs >= Date.parse(SINCE)
    return [
      {
        figure: '$everything, first time',
        count: patients,
        request: (n) => this.#everything(this.#patients[n]!),
      },
      { figure: '$everything again', count: patients, request: (n) => this.#everything(open(n)) },
      { figure: 'read by id in an open chart', count, request: byId },
      { figure: 'reads by id, 16 clients', count: 4 * count, clients: 16, request: byId },
      {
        figure: 'read a Patient',
        count,
        request: (n) => this.#server.read(`Patient/${open(n).id}`),
      },
      {
        figure: 'search an open chart by code',
        count,
        request: (n) => this.#searchIn(open(n), coded(common), has(common)),
      },
      {
        figure: 'search an open chart by category and date',
        count,
        request: (n) => this.#searchIn(open(n), `category=vital-signs&date=ge${SINCE}`, isVital),
      },
    ]
  }

  across(): Job[] {
    const { codes } = this.#corpus
    const where = `across ${this.#patients.length} patients`
    // Indexes follow in the background. No record has this code, so asking for it opens nothing.
    const prepare = () =>
      poll(() => this.#server.search(`Observation?${coded('0-0')}`), {
        attempts: 30,
        pauseMs: 2_000,
        until: ({ warnings }) => warnings?.length === 0,
      })
    const firstPage = async (): Promise<Timed> => {
      const found = await this.#server.search(`Observation?${coded(codes.common)}&_count=20`, 1)
      const all = matches(this.#patients, has(codes.common))
      if (found.names.length !== Math.min(20, all.length))
        throw new Error(
          `the page has ${found.names.length} of ${all.length} hits ${found.warnings?.join()}`,
        )
      return expectSame(
        found,
        all.filter((name) => found.names.includes(name)),
      )
    }
    return [
      {
        figure: `first 20 hits ${where}, first time`,
        count: 1,
        isOnce: true,
        prepare,
        request: firstPage,
      },
      { figure: `first 20 hits ${where}, again`, count: 1, request: firstPage },
      ...Object.entries(codes).map(([kind, code]) => ({
        figure: `all hits of a ${kind} code ${where}`,
        count: 1,
        request: () => this.#search(this.#patients, coded(code), has(code)),
      })),
    ]
  }

  write(): Job[] {
    const count = this.#sizes.requests
    const request = (n: number): Promise<Timed> => this.#server.write(pick(this.#patients, n))
    const check = async (): Promise<void> => {
      for (const patient of this.#patients) await this.#searchIn(patient, coded(PULSE), has(PULSE))
    }
    return [
      { figure: 'one write', count, request },
      { figure: 'writes, 16 clients', count: 4 * count, clients: 16, request, check },
    ]
  }

  long(): Job[] {
    const count = this.#sizes.longChart
    const chart = `a chart of ${count.toLocaleString('en')} single writes`
    let patient: Patient
    const prepare = async () => ({ patient } = await this.#server.admit())
    const request = (): Promise<Timed> => this.#server.write(patient)
    return [
      { figure: `${chart}: store it`, count, clients: 1, isOnce: true, prepare, request },
      ...this.#probes(chart, () => patient),
    ]
  }

  large(): Job[] {
    const size = this.#sizes.largeChart
    const chart = `a chart of ${size.toLocaleString('en')} in bundles`
    let patient: Patient
    const prepare = async () => ({ patient } = await this.#server.admit())
    const request = async (): Promise<Timed> => {
      let ms = 0
      for (const bundle of this.#corpus.filling(patient.id, size - 1))
        ms += (await this.#server.transact(bundle, patient)).ms
      return { ms, names: [...patient.names] }
    }
    return [
      { figure: `${chart}: store it`, count: 1, clients: 1, isOnce: true, prepare, request },
      ...this.#probes(chart, () => patient),
    ]
  }

  #probes(chart: string, patient: () => Patient): Job[] {
    const twice = (figure: string, request: Job['request']): Job[] => [
      { figure: `${chart}: ${figure}, first time`, count: 1, isOnce: true, request },
      { figure: `${chart}: ${figure}, again`, count: 1, request },
    ]
    const byId = (n: number) => this.#server.read(pick(patient().observations, 37 * n).name)
    return [
      ...twice('latest 10', () => this.#latestTen(patient())),
      ...twice('$everything', () => this.#everything(patient())),
      { figure: `${chart}: read by id`, count: 3, request: byId },
      { figure: `${chart}: one write`, count: 3, request: () => this.#server.write(patient()) },
    ]
  }

  async #everything({ id, names }: Patient): Promise<Timed> {
    return expectSame(await this.#server.search(`Patient/${id}/$everything?_count=50000`), names)
  }

  async #search(patients: Patient[], query: string, test: (fact: Fact) => boolean): Promise<Timed> {
    return expectSame(
      await this.#server.search(`Observation?${query}&_count=1000`),
      matches(patients, test),
    )
  }

  #searchIn(patient: Patient, query: string, test: (fact: Fact) => boolean): Promise<Timed> {
    return this.#search([patient], `patient=${patient.id}&${query}`, test)
  }

  /** Results can share a time, so only the times are compared. */
  async #latestTen({ id, observations }: Patient): Promise<Timed> {
    const found = await this.#server.search(`Observation?patient=${id}&_sort=-date&_count=10`, 1)
    const times = new Map(observations.map(({ name, timeMs }) => [name, timeMs]))
    const wanted = [...times.values()].sort((a, b) => b - a).slice(0, 10)
    if (found.names.map((name) => times.get(name)).join() !== wanted.join())
      throw new Error('these are not the latest ten')
    return found
  }
}
