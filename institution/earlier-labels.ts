/** Carries labels between the imports of one account, through what the custodian remembers. */
import type {
  RememberedLabels,
  RememberedResource,
  RememberedVerdict,
} from '../custodian/patient-file.ts'
import type { PlannedResource } from '../interop/fhir/plan.ts'
import { CitationGraph, packLevel, unpackLevel, type Level } from '../interop/fhir/spread.ts'
import { topicsOf, type Confidentiality } from '../interop/labels/verdict.ts'
import { forEachBounded } from '../primitives/bounded.ts'
import { fromHex, toHex } from '../primitives/bytes.ts'
import { isWithinConfidentiality } from '../primitives/calls/labels.ts'
import { firstHalf, isIdInChart } from '../primitives/calls/pack-labels.ts'
import type { Institution } from './institution.ts'
import { findRecord, recordIdOf, type RecordScope } from './record-lookup.ts'
import { entryKeyIn, recordIdIn, RecordNames } from './record-names.ts'
import { IMPORT_DEFAULTS, retry } from './retry.ts'

/** A record that is stored at a lower level than what it cites now asks for. */
export interface OpenRecord {
  readonly subject: Uint8Array
  /** The resource's stable name, such as "Patient/7 MedicationRequest/3". */
  readonly resource: string
  readonly source: string
  /** Both are null if the ledger has no such record yet, as after an interrupted import. */
  readonly record: string | null
  readonly confidentiality: Confidentiality | null
  readonly needed: Confidentiality
}

export interface Need extends Level {
  readonly source: string
  readonly name: string
  /** The entry keys that its record may have. Release 0.1.0 named some resources otherwise. */
  readonly keys: readonly Uint8Array[]
}

type Parts = Pick<Institution, 'client' | 'door'>

/** The labels of one account during one import. Call `apply` before storing and `finish` after. */
export class EarlierLabels {
  readonly #scope: RecordScope
  readonly #parts: Parts

  constructor(scope: RecordScope, parts: Parts) {
    this.#scope = scope
    this.#parts = parts
  }

  /**
   * Raises each resource to the level of what it cites in any import. The custodian adds this
   * import and returns all of them in one step, so of two imports at once, one sees the other.
   */
  async apply(resources: readonly PlannedResource[]): Promise<PlannedResource[]> {
    return this.#raise(resources, await this.#remember(this.#labelsOf(resources)))
  }

  /** As `apply`, but the custodian learns nothing. */
  async preview(resources: readonly PlannedResource[]): Promise<PlannedResource[]> {
    const earlier = await this.#remember({ verdicts: [], resources: [] })
    const added = this.#labelsOf(resources)
    return this.#raise(resources, {
      verdicts: [...earlier.verdicts, ...added.verdicts],
      resources: [...earlier.resources, ...added.resources],
    })
  }

  #labelsOf(resources: readonly PlannedResource[]): RememberedLabels {
    return {
      verdicts: resources.flatMap(({ leaves }) => leaves.map(toRemembered)),
      resources: resources.map(({ name, former, citedAs, cites }) => ({
        ...this.#entry(name, null),
        keys: [...new Set([name, former?.name ?? name])].flatMap((each) => this.#keysOf(each)),
        citedAs: citedAs.map(wellFormed),
        cites: cites.map(wellFormed),
      })),
    }
  }

  #keysOf(name: string): Uint8Array[] {
    const derived = (): Uint8Array => firstHalf(recordIdOf(this.#scope, name, 0))
    const id = recordIdIn(name)
    if (id === undefined) return [derived()]
    const record = fromHex(id)
    // Any other id is that of a format 1 record, or the sender's own.
    return [firstHalf(record), ...(isIdInChart(this.#scope.subject, record) ? [] : [derived()])]
  }

  #raise(resources: readonly PlannedResource[], labels: RememberedLabels): PlannedResource[] {
    const inherited = new Map<string, number>()
    const byKey = new Map<string, number>()
    const names = new RecordNames(labels.resources)
    for (const [{ source, name, keys }, level] of inheritedLevels(labels, names)) {
      for (const key of keys.map(toHex)) byKey.set(key, level | (byKey.get(key) ?? 0))
      if (source === wellFormed(this.#scope.source.value))
        inherited.set(name, level | (inherited.get(name) ?? 0))
    }
    return resources.map((given) => {
      const resource = names.withFormerNames(given)
      const planned = packLevel(resource)
      const raised =
        planned |
        (inherited.get(wellFormed(resource.name)) ?? 0) |
        (byKey.get(entryKeyIn(resource.name) ?? '') ?? 0)
      if (raised === planned) return resource
      const level = unpackLevel(raised)
      const topics = topicsOf(level.sensitivities)
      return { ...resource, ...level, topics, follows: 'an earlier import' }
    })
  }

  /** Notes the levels that were stored, by name, and returns the records that are too open. */
  async finish(stored: ReadonlyMap<string, Confidentiality>): Promise<OpenRecord[]> {
    const labels = await this.#remember({
      verdicts: [],
      resources: [...stored].map(([name, level]) => this.#entry(name, level)),
    })
    const open: OpenRecord[] = []
    const closed: RememberedResource[] = []
    const { subject } = this.#scope
    await forEachBounded(inheritedLevels(labels), IMPORT_DEFAULTS.atOnce, async ([entry, bits]) => {
      const { source, name, storedAt } = entry
      const needed = unpackLevel(bits).confidentiality
      if (storedAt !== null && isWithinConfidentiality(needed, storedAt)) return
      const scope = { ...this.#scope, source: { ...this.#scope.source, value: source } }
      const found = await findRecord(this.#parts.client, scope, name)
      const confidentiality = found?.sections[0]!.confidentiality ?? null
      if (confidentiality !== null && isWithinConfidentiality(needed, confidentiality)) {
        closed.push({ ...entry, storedAt: confidentiality })
      } else {
        const record = found?.record ?? null
        open.push({ subject, resource: name, source, record, confidentiality, needed })
      }
    })
    if (closed.length > 0) await this.#remember({ verdicts: [], resources: closed })
    return open.sort((a, b) => (a.resource < b.resource ? -1 : 1))
  }

  /** The resources of any import that cite something closed, with the level that this asks for. */
  async needs(): Promise<Need[]> {
    const labels = await this.#remember({ verdicts: [], resources: [] })
    return inheritedLevels(labels).map(([{ source, name, keys }, bits]) => ({
      source,
      name,
      keys,
      ...unpackLevel(bits),
    }))
  }

  #entry(name: string, storedAt: Confidentiality | null): RememberedResource {
    const source = wellFormed(this.#scope.source.value)
    return { source, name: wellFormed(name), citedAs: [], cites: [], storedAt, keys: [] }
  }

  #remember(added: RememberedLabels): Promise<RememberedLabels> {
    const { client, door } = this.#parts
    return retry(client, () => door.rememberLabels(this.#scope.subject, added))
  }
}

/** The resources that cite something closed, directly or through others, with the packed level. */
function inheritedLevels(
  { verdicts, resources }: RememberedLabels,
  names = new RecordNames(resources),
): [RememberedResource, number][] {
  const graph = new CitationGraph()
  for (const { cites } of resources) {
    graph.add(
      0,
      cites.flatMap((name) => names.spellings(name)).map((name) => [name, false]),
    )
  }
  const passOn = (name: string, level: number): void => {
    for (const spelling of names.spellings(name))
      for (const { row } of graph.citersOf(spelling)) graph.raise(row, level)
  }
  for (const verdict of verdicts) passOn(verdict.name, packLevel(verdict as Level))
  graph.spread((row, level) => resources[row]!.citedAs.forEach((name) => passOn(name, level)))
  return resources.flatMap((each, row) =>
    graph.levelOf(row) > 0 ? [[each, graph.levelOf(row)]] : [],
  )
}

function toRemembered(verdict: PlannedResource['leaves'][number]): RememberedVerdict {
  const { name, confidentiality, sensitivities } = verdict
  return { name: wellFormed(name), confidentiality, sensitivities: [...sensitivities] }
}

/** Names come from files, and the codec takes no lone surrogate or leading byte order mark. */
function wellFormed(name: string): string {
  return name.toWellFormed().replace(/^\uFEFF+/, '')
}
