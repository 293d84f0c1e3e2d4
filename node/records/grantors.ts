/** Which patients have a consent that names an actor. It may list too many, but never too few. */
import { directives } from '../../contracts/consent/directives.ts'
import { consents } from '../../contracts/consent/tables.ts'
import type { Reader } from '../../contracts/index.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { Actor, Rule } from '../../primitives/calls/directives/directives.ts'
import type { PackDatabase } from './pack-database.ts'

/** Stands for a permit that names no actor. */
export const ANYONE = 'anyone'
/** Ended rows that are dropped with each change. More than a change adds, as a rule. */
const DROPS_PER_CHANGE = 16
/** A consent with more counts for anyone. Searches wait for the map, so no change may cost much. */
const NAMES_MAX = 32

export function actorName(actor: Actor): string {
  if (actor.kind === 'account') return `account ${toHex(actor.value)}`
  if (actor.kind === 'group') return `group ${actor.value.member} ${toHex(actor.value.group)}`
  return `${actor.kind} ${actor.value}`
}

/** A permit needs every rule above it to apply, so the nearest list of actors is a condition of it. */
function namesFor(rules: readonly Rule[], position: number): string[] {
  const { actors, parent } = rules[position]!
  if (actors.length > 0) return actors.map(actorName)
  return position === 0 ? [ANYONE] : namesFor(rules, parent)
}

/** Undefined if the grant or directive is revoked. */
function reachOf(
  reader: Reader,
  id: Uint8Array,
): { patient: Uint8Array; names: string[]; until: bigint } | undefined {
  const grant = reader.get(consents, id)
  if (grant?.state === 'live')
    return { ...grant, names: [actorName(grant.terms.grantee)], until: grant.terms.until }
  const directive = reader.get(directives, id)
  if (directive?.state !== 'live') return undefined
  const { rules } = directive.terms
  const names = rules.flatMap(({ effect }, at) => (effect === 'permit' ? namesFor(rules, at) : []))
  return { ...directive, names, until: rules[0]!.until }
}

export class Grantors {
  readonly #db: PackDatabase

  constructor(db: PackDatabase) {
    this.#db = db
  }

  /** Brings the rows of one consent up to date. `timeMs` is that of the newest block. */
  note(reader: Reader, consent: Uint8Array, timeMs: bigint): void {
    const { sql } = this.#db
    sql.run('DELETE FROM grantors WHERE consent = ?', consent)
    sql.run(
      `DELETE FROM grantors WHERE (name, patient, consent) IN
         (SELECT name, patient, consent FROM grantors WHERE untilMs <= ? LIMIT ?)`,
      Number(timeMs),
      DROPS_PER_CHANGE,
    )
    const reach = reachOf(reader, consent)
    if (reach === undefined || reach.until <= timeMs) return
    const { patient, names, until } = reach
    const distinct = new Set(names)
    for (const name of distinct.size > NAMES_MAX ? [ANYONE] : distinct)
      sql.run('INSERT INTO grantors VALUES (?, ?, ?, ?)', name, patient, consent, Number(until))
  }

  /** The least `count` accounts whose consents name the actor, and have not ended. */
  first(name: string, count: number, timeMs: bigint): Uint8Array[] {
    const sql =
      'SELECT DISTINCT patient FROM grantors WHERE name = ? AND untilMs > ? ORDER BY patient LIMIT ?'
    return this.#db.sql
      .all<{ patient: Uint8Array }>(sql, name, Number(timeMs), count)
      .map(({ patient }) => patient)
  }

  /** The least account from `from` on whose consent names the actor, and has not ended. */
  next(name: string, from: Uint8Array, timeMs: bigint): Uint8Array | undefined {
    return this.#db.sql.get<{ patient: Uint8Array }>(
      'SELECT patient FROM grantors WHERE name = ? AND patient >= ? AND untilMs > ? ORDER BY patient LIMIT 1',
      name,
      from,
      Number(timeMs),
    )?.patient
  }
}
