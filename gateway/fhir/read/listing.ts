/** The descriptors of a chart's permitted records. A listing never changes, so requests share it. */
import type { Descriptor } from '../../../client/packs/descriptor.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { PAGE_LIMITS } from '../../../primitives/calls/charts/chart-requests.ts'
import type { Names } from '../../../interop/fhir/record-references.ts'

/** The newest version of a record. */
export interface Row {
  readonly record: Uint8Array
  /** `record` in hex. */
  readonly id: string
  readonly format: number
  readonly version: number
  readonly descriptor: Descriptor
  /** When the version became visible. Unknown in format 1. */
  readonly timeMs: number | undefined
  /** Only for batching: rows of one pack are cheap to open together. */
  readonly pack: string
  /** An estimate of its memory, with what searches remember about it. */
  readonly weight: number
}

/**
 * Returns the row's resource type, or undefined if only the body can tell. A plain file may be
 * stored under any type, and is recognized by its lack of an id.
 */
export function certainTypeOf({ descriptor }: Row): string | undefined {
  const { resourceType, id, fullUrl, elements } = descriptor
  const mayBeFile = (id ?? fullUrl ?? elements) === undefined
  return mayBeFile ? undefined : resourceType
}

export class Listing {
  readonly byId: ReadonlyMap<string, Row>
  readonly rows: readonly Row[]
  /** The permitted records that have no row because their packs did not open, each with its code. */
  readonly gaps: ReadonlyMap<string, string>
  /**
   * Caches `Chart.names` by resource type. The key '' has the index made from descriptors alone.
   */
  readonly names = new Map<string, Names>()
  weight: number
  readonly #byType: ReadonlyMap<string | undefined, readonly Row[]>

  /** If two rows are of the same record, the later one is kept. */
  constructor(rows: readonly Row[], gaps: Listing['gaps'] = new Map()) {
    this.gaps = gaps
    this.byId = new Map(rows.filter(({ id }) => !gaps.has(id)).map((row) => [row.id, row]))
    this.rows = [...this.byId.values()]
    this.weight = this.rows.reduce((sum, { weight }) => sum + weight, 0)
    this.#byType = Map.groupBy(this.rows, certainTypeOf)
  }

  /** Every type that `ofTypes` may have rows for. */
  get types(): string[] {
    const stated = this.rows.flatMap(({ descriptor }) => descriptor.resourceType ?? [])
    return [...new Set(stated).add('DocumentReference')]
  }

  /** The rows that may be of these types. A file is served as a DocumentReference. */
  ofTypes(types: readonly string[]): Row[] {
    const uncertain = (this.#byType.get(undefined) ?? []).filter(
      ({ descriptor: { resourceType = '' } }) =>
        types.includes(resourceType) || types.includes('DocumentReference'),
    )
    return uncertain.concat(...types.map((type) => this.#byType.get(type) ?? []))
  }
}

/** A record to open. Without a listing, its format and pack are unknown. */
export type Wanted = Pick<Row, 'id' | 'record'> & Partial<Pick<Row, 'format' | 'pack'>>

export const wantedOf = (id: string): Wanted => ({ id, record: fromHex(id) })

/** Orders records so that those of one pack, the unit in which they are stored, are adjacent. */
export const inPackOrder = (wanted: readonly Wanted[]): Wanted[] =>
  [...Map.groupBy(wanted, ({ pack }) => pack).values()].flat()

/**
 * Cuts records, which are grouped by pack, into lists. One access decision of the ledger can open
 * each list.
 */
export function decisionsFor(wanted: readonly Wanted[]): Uint8Array[][] {
  const lists: Uint8Array[][] = []
  let packs = new Set<string | undefined>()
  for (const { record, pack } of wanted) {
    const lastList = lists.at(-1)
    const hasRoom = lastList !== undefined && lastList.length < PAGE_LIMITS.entriesMax
    packs.add(pack)
    if (!hasRoom || packs.size > PAGE_LIMITS.packsMax) {
      lists.push([])
      packs = new Set([pack])
    }
    lists.at(-1)!.push(record)
  }
  return lists
}
