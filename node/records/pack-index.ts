/** The packs of the whole network on disk, grouped by who enrolled the subject and by dealing. */
import type { PackHolding } from '../../primitives/custody/pack-health.ts'
import type { PackDatabase } from './pack-database.ts'

export interface Placement extends Omit<PackHolding, 'live' | 'predatesRekey'> {
  /** The member that enrolled the subject. */
  readonly enroller: number
  /** The number of the dealing. */
  readonly number: number
  /** The time of the last change of a node's keys when the pack was placed, if it was dealt later. */
  readonly afterRekeyMs?: number
}

/** The packs whose shares a node has lost: pack id as hex → the number of that dealing. */
export type LostShares = ReadonlyMap<string, number>

/** Packs with the same placement and the same live holders. */
export interface PackGroup extends Placement, PackHolding {
  readonly count: number
  /** In the order of their ids. */
  packs(skip: number, limit: number): string[]
}

export class PackIndex {
  readonly #db: PackDatabase
  /** The placements of the packs in the last reports, which mostly repeat. */
  #reported = new Map<string, number>()

  constructor(db: PackDatabase) {
    this.#db = db
  }

  get size(): number {
    return this.#db.sql.get<{ size: number }>('SELECT total(count) AS size FROM placements')!.size
  }

  has(pack: string): boolean {
    return this.#placementOf(pack) !== undefined
  }

  /** In the order of their ids. */
  packsAfter(pack: string, limit: number): string[] {
    return this.#select('pack > unhex(?) ORDER BY pack LIMIT ?', pack, limit)
  }

  /** Call this and `delete` inside a transaction. */
  set(
    pack: string,
    { enroller, number, threshold, holders, isGivenUp, afterRekeyMs }: Placement,
  ): void {
    const { sql } = this.#db
    this.delete(pack)
    const { id } = sql.get<{ id: number }>(
      `INSERT INTO placements (name, count) VALUES (?, 1)
       ON CONFLICT DO UPDATE SET count = count + 1 RETURNING id`,
      JSON.stringify({ enroller, number, threshold, holders, isGivenUp, afterRekeyMs }),
    )!
    sql.run('INSERT INTO packs VALUES (unhex(?), ?)', pack, id)
  }

  delete(pack: string): void {
    const { sql } = this.#db
    const id = this.#placementOf(pack)
    this.#reported.delete(pack)
    if (id === undefined) return
    sql.run('DELETE FROM packs WHERE pack = unhex(?)', pack)
    sql.run('UPDATE placements SET count = count - 1 WHERE id = ?', id)
    sql.run('DELETE FROM placements WHERE id = ? AND count = 0', id)
  }

  /**
   * The groups that were dealt without a spare holder come first, since no returning node makes them
   * safe. Then come those with the fewest spare holders now. `answers` has the voters that answer.
   * The cost grows with the reported packs, not with all.
   */
  groups(answers: ReadonlyMap<number, LostShares>): PackGroup[] {
    const reported = this.#locate(answers)
    const groups = this.#db.sql
      .all<{ id: number; name: string; count: number }>('SELECT * FROM placements ORDER BY name')
      .flatMap(({ id, name, count }): PackGroup[] => {
        const placement = JSON.parse(name) as Placement
        const live = placement.holders.filter((node) => answers.has(node))
        // A report about an earlier dealing says nothing about the present one.
        const liveOf = (pack: string): number[] =>
          live.filter((node) => answers.get(node)!.get(pack) !== placement.number)
        const lost = (reported.get(id) ?? []).filter((pack) => liveOf(pack).length < live.length)
        const reduced = [...Map.groupBy(lost, (pack) => liveOf(pack).join())]
          .sort(([a], [b]) => (a < b ? -1 : 1))
          .map(([, list]): PackGroup => ({
            ...placement,
            live: liveOf(list[0]!),
            count: list.length,
            packs: (skip, limit) => list.sort().slice(skip, skip + limit),
          }))
        const filter = `placement = ? AND pack NOT IN (SELECT unhex(value) FROM json_each(?))
          ORDER BY pack LIMIT ? OFFSET ?`
        const packs = (skip: number, limit: number): string[] =>
          this.#select(filter, id, JSON.stringify(lost), limit, skip)
        return [...reduced, { ...placement, live, count: count - lost.length, packs }]
      })
    const rankOf = ({ holders, threshold }: PackGroup): number => Number(holders.length > threshold)
    return groups
      .filter(({ count }) => count > 0)
      .sort((a, b) => rankOf(a) - rankOf(b) || spareOf(a) - spareOf(b))
  }

  /** Placement → its packs that some node reports. */
  #locate(answers: ReadonlyMap<number, LostShares>): Map<number, string[]> {
    const found = new Map<string, number>()
    for (const pack of new Set([...answers.values()].flatMap((lost) => [...lost.keys()]))) {
      const id = this.#reported.get(pack) ?? this.#placementOf(pack)
      if (id !== undefined) found.set(pack, id)
    }
    this.#reported = found
    return Map.groupBy(found.keys(), (pack) => found.get(pack)!)
  }

  #placementOf(pack: string): number | undefined {
    const query = 'SELECT placement FROM packs WHERE pack = unhex(?)'
    return this.#db.sql.get<{ placement: number }>(query, pack)?.placement
  }

  #select(filter: string, ...values: (string | number)[]): string[] {
    const query = `SELECT lower(hex(pack)) AS id FROM packs WHERE ${filter}`
    return this.#db.sql.all<{ id: string }>(query, ...values).map(({ id }) => id)
  }
}

/** How many more holders may fail before the packs are unreadable. */
export const spareOf = ({ live, threshold }: PackHolding): number => live.length - threshold

/** A page of the packs of these groups, taken as one list. */
export function pageOf<Group extends PackGroup>(
  groups: readonly Group[],
  skip: number,
  limit: number,
): { readonly pack: string; readonly group: Group }[] {
  return groups.flatMap((group) => {
    const packs = skip < group.count && limit > 0 ? group.packs(skip, limit) : []
    skip = Math.max(0, skip - group.count)
    limit -= packs.length
    return packs.map((pack) => ({ pack, group }))
  })
}
