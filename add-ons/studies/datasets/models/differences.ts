/** Compares a model's columns with those of each earlier model, at all its sites together. */
import { fromHex, toHex } from '../../../../primitives/bytes.ts'
import { array, fixedBytes, struct, u32 } from '../../../../primitives/codec.ts'
import type { SteleError } from '../../../../primitives/error.ts'
import type { Study } from '../../client/study-types.ts'
import { studyError } from '../errors.ts'
import type { Channel, Exchange } from './channel.ts'
import {
  countLoneDifference,
  readPartialOverlap,
  type PartialOverlap,
} from './guard/lone-difference.ts'
import { countShared, difference, type PatientSet, type ReleasedModel } from './guard/released.ts'
import type { Vector } from './matrix.ts'
import { foldRareSex, patientsAtRisk, variablesOf } from './variables.ts'
import type { RowsByPatient, Variable } from './variables.ts'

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
  /** Takes the place of `rows` if it had only some of the present patients, or more. */
  readonly overlap?: PartialOverlap | undefined
}

/** Lines up the values of a site's earlier models with the present rows. */
export async function alignEarlierModels(
  study: Study,
  rows: RowsByPatient,
  models: readonly ReleasedModel[],
): Promise<EarlierModel[]> {
  const patients = new Set(rows.keys())
  const atRisk = patientsAtRisk(study, rows)
  const aligned: EarlierModel[] = []
  for (const model of models) {
    const k = Math.max(model.k, study.privacy.k)
    const values = await alignValues(patients, atRisk, model)
    const overlap = values.rows ? undefined : await readPartialOverlap(study, patients, model)
    aligned.push({ request: model.request, k, ...values, overlap })
  }
  return aligned
}

/** Two models have comparable columns if they have the same patients, or the same patients at risk. */
async function alignValues(
  patients: PatientSet,
  atRisk: PatientSet | undefined,
  model: ReleasedModel,
): Promise<Omit<EarlierModel, 'request' | 'k'>> {
  const { variableCount } = model
  const unrelated = { variableCount, rows: undefined }
  const isSame = difference(patients, model.patients).length === 0
  const hasAllAtRisk = atRisk !== undefined && countShared(atRisk, model.patients) === atRisk.size
  if (!isSame && !hasAllAtRisk) return unrelated
  const values = await model.readValues()
  if (values === undefined) return isSame ? { variableCount: 0, rows: undefined } : unrelated

  const rows = [...patients].map((patient) => values.rows.get(patient))
  const wasAtRisk = values.atRisk
  if (atRisk === undefined || wasAtRisk === undefined)
    return isSame ? { variableCount, rows } : unrelated
  const isSameAtRisk = atRisk.size > 0 && difference(atRisk, wasAtRisk).length === 0
  if (!isSame && !isSameAtRisk) return unrelated
  const idle = [...patients].map((patient) => !atRisk.has(patient) && !wasAtRisk.has(patient))
  return { variableCount, rows, idle }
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
  { k, rows, idle, overlap }: EarlierModel,
  earlier: number,
): { differing: number; isEqual: boolean } {
  if (rows === undefined) {
    const lone = overlap && countLoneDifference(values, overlap, earlier)
    return { differing: lone ?? k, isEqual: lone === 0 }
  }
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
  if (model.rows === undefined && model.overlap === undefined) return []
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

const closeColumn = (column: string): SteleError =>
  studyError(
    'STUDY_MODEL_OVERLAP',
    `${column} may differ from a column of an earlier model for fewer than k patients`,
  )

/** The refusal that `demandDistinctColumns` gives if no other site adds to this site's differences. */
export async function findCloseColumn(
  study: Study,
  rows: RowsByPatient,
  models: readonly ReleasedModel[],
): Promise<SteleError | undefined> {
  const variables = variablesOf(study, foldRareSex(study, [...rows.values()]))
  for (const model of await alignEarlierModels(study, rows, models)) {
    for (const { present, earlier } of closePairs(variables, model)) {
      const { column, values } = variables[present]!
      // A category that nobody has here is close to every rare one, which matters only if that one left.
      const isLeftOut = model.overlap?.dropped.some((row) => row[earlier] !== 0) === true
      if (values.some((value) => value !== 0)) return closeColumn(column)
      if (isLeftOut) return closeColumn('a rare category')
    }
  }
  return undefined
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
  if (found !== undefined) throw closeColumn(found.column)
  // A site that lacks the earlier model cannot judge. It must not reserve a model that others refuse.
  yield* channel.sum([])
}
