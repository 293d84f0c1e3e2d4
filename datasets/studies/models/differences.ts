/** Compares a model with earlier ones, because the difference of two could describe a few patients. */
import { fromHex, toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { array, fixedBytes } from '../../../primitives/codec.ts'
import { sha256Hex } from '../../../primitives/hash.ts'
import { studyError } from '../errors.ts'
import type { Channel, Exchange } from './channel.ts'
import { isFew } from './counts.ts'
import type { Vector } from './matrix.ts'
import type { Variable } from './variables.ts'

/** For each of a model's patients at this site, all the accounts that are merged with hers. */
export type Patients = readonly (readonly string[])[]

/** The rows that only one of the two has. Two earlier rows of a patient leave one row over. */
export function patientDifference(patients: Patients, earlier: readonly string[]): number {
  const accounts = new Set(earlier)
  const shared = patients.filter((group) => group.some((account) => accounts.has(account))).length
  return patients.length + accounts.size - 2 * shared
}

/** What a site knows of an earlier model. */
export interface EarlierModel {
  readonly request: string
  /** The larger k of the two models. */
  readonly k: number
  readonly variableCount: number
  /**
   * Undefined if it had other patients here. Otherwise its variables for each of the present
   * patients, except those whose values were erased.
   */
  readonly rows: readonly (Vector | undefined)[] | undefined
}

/** A present variable beside an earlier one. `differing` counts this site's patients up to `k`. */
interface Pair {
  readonly id: string
  readonly column: string
  readonly k: number
  readonly differing: number
}

const pairIds = array(fixedBytes(32), { max: 1_000_000 })

function pairsOf(
  variables: readonly Variable[],
  { request, k, rows, variableCount }: EarlierModel,
): Pair[] {
  return variables.flatMap(({ name, column, values }) =>
    Array.from({ length: variableCount }, (_, earlier): Pair => {
      let differing = rows === undefined ? k : 0
      for (let at = 0; at < values.length && differing < k; at++)
        if ((rows?.[at]?.[earlier] ?? values[at]) !== values[at]) differing++
      return { id: sha256Hex(utf8Bytes(`${request} ${earlier} ${name}`)), column, k, differing }
    }),
  )
}

/**
 * Refuses a column that differs from a column of an earlier model of the same patients for 1 to
 * k − 1 of them. Two rare flags often differ that little at one site, so each site names its close
 * pairs, and all add up their differences. A site that lacks the earlier model adds none.
 */
export function* demandDistinctColumns(
  channel: Channel,
  variables: readonly Variable[],
  earlier: readonly EarlierModel[],
): Exchange<void> {
  const pairs = earlier.flatMap((model) => pairsOf(variables, model))
  const close = pairs.filter(({ differing, k }) => isFew(differing, k))
  const told = yield* channel.tell(
    pairIds,
    close.map(({ id }) => fromHex(id)),
  )
  const byId = new Map(pairs.map((pair) => [pair.id, pair]))
  const asked = [...new Set(told.flat().map(toHex))].map((id) => byId.get(id))
  if (asked.length === 0) return
  const totals = yield* channel.sum(asked.map((pair) => pair?.differing ?? 0))
  const found = asked.find((pair, at) => pair !== undefined && totals[at]! < pair.k)
  if (found !== undefined)
    throw studyError(
      'STUDY_MODEL_OVERLAP',
      `${found.column} differs from a column of an earlier model for fewer than ${found.k} patients`,
    )
  // A site that lacks the earlier model cannot judge. It must not record a model that others refuse.
  yield* channel.sum([])
}
