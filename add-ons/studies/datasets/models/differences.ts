/** Compares a model with earlier ones, because the difference of two could describe a few patients. */
import { fromHex, toHex } from '../../../../primitives/bytes.ts'
import { array, fixedBytes, struct, u32 } from '../../../../primitives/codec.ts'
import { studyError } from '../errors.ts'
import type { Channel, Exchange } from './channel.ts'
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
  /** For two Cox models: whether each present patient is in a risk set of neither. */
  readonly idle?: readonly boolean[] | undefined
}

/** A present variable beside a variable of an earlier model, both by position. */
interface Pair {
  readonly request: Uint8Array
  readonly present: number
  readonly earlier: number
}

const pairList = array(struct({ request: fixedBytes(32), present: u32, earlier: u32 }), {
  max: 1_000_000,
})

/**
 * Counts, up to k, the patients whose change would hide that of another. An erased value may or may
 * not have changed, and an idle patient moves no coefficient. Both make the columns unequal, but
 * neither counts.
 */
function compareColumn(
  values: Vector,
  { k, rows, idle }: EarlierModel,
  earlier: number,
): { differing: number; isEqual: boolean } {
  if (rows === undefined) return { differing: k, isEqual: false }
  let differing = 0
  let isEqual = true
  for (let at = 0; at < values.length && differing < k; at++) {
    const before = rows[at]?.[earlier]
    if (before === values[at]) continue
    isEqual = false
    if (before !== undefined && idle?.[at] !== true) differing++
  }
  return { differing, isEqual }
}

function closePairs(variables: readonly Variable[], model: EarlierModel): Pair[] {
  if (model.rows === undefined) return []
  const request = fromHex(model.request)
  const pairs: Pair[] = []
  for (const [present, { values }] of variables.entries()) {
    for (let earlier = 0; earlier < model.variableCount; earlier++) {
      const { differing, isEqual } = compareColumn(values, model, earlier)
      if (!isEqual && differing < model.k) pairs.push({ request, present, earlier })
    }
  }
  return pairs
}

/**
 * Refuses a column that differs from a column of an earlier model of the same patients for 1 to
 * k − 1 of them. Two rare flags often differ that little at one site, so each site names its close
 * pairs, and all add up their differences. A site that lacks the earlier model adds none.
 */
export function* demandDistinctColumns(
  channel: Channel,
  variables: readonly Variable[],
  models: readonly EarlierModel[],
): Exchange<void> {
  const told = yield* channel.tell(
    pairList,
    models.flatMap((model) => closePairs(variables, model)),
  )
  const byRequest = new Map(models.map((model) => [model.request, model]))
  const distinct = new Map(
    told.flat().map((pair) => [`${toHex(pair.request)} ${pair.present} ${pair.earlier}`, pair]),
  )
  const asked = [...distinct.values()].map(({ request, present, earlier }) => {
    const model = byRequest.get(toHex(request))
    const variable = variables[present]
    if (model === undefined || variable === undefined || earlier >= model.variableCount)
      return undefined
    return {
      column: variable.column,
      k: model.k,
      ...compareColumn(variable.values, model, earlier),
    }
  })
  if (asked.length === 0) return
  const totals = yield* channel.sum(asked.map((pair) => pair?.differing ?? 0))
  const found = asked.find((pair, at) => pair !== undefined && totals[at]! < pair.k)
  if (found !== undefined)
    throw studyError(
      'STUDY_MODEL_OVERLAP',
      `${found.column} may differ from a column of an earlier model for fewer than k patients`,
    )
  // A site that lacks the earlier model cannot judge. It must not reserve a model that others refuse.
  yield* channel.sum([])
}
