/**
 * Writes a block's facts as rows that share their equal parts. A long chart repeats the same few tests,
 * drugs and visits, and loading its index is the largest cost of its first question.
 */
import type { MedicineTrace, ResultTrace, Trace } from '../../clinical/evidence/trace.ts'
import type { Facts } from './facts.ts'

/** What many versions have in common. */
interface Kind extends Pick<Facts, 'type' | 'mayBeFile' | 'elements' | 'codes' | 'categories'> {
  readonly trace: Pick<Trace, 'role' | 'topics' | 'shape' | 'visitEnd'> | null
  readonly result?: Omit<ResultTrace, 'value' | 'moment' | 'issuedMs' | 'joins'> | undefined
  readonly medicine?: Pick<MedicineTrace, 'type' | 'exactShape' | 'schedule'> | undefined
}

type References = Pick<Trace, 'cites' | 'follows' | 'attaches'>
type Keys = readonly number[]
type ResultRow = [value: string, moment: number | null, issuedMs: number | null, joins: Keys | null]
type MedicineRow = [MedicineTrace['dates'], MedicineTrace['liveMs'], order: Keys | null]
type Row = [
  kind: number,
  date: Facts['date'],
  timeMs: number | null,
  identifiers: Facts['identifiers'],
  names: Keys,
  traceNames?: Keys,
  references?: number,
  details?: ResultRow | MedicineRow | null,
]

export interface FactRows {
  readonly kinds: readonly Kind[]
  readonly references: readonly References[]
  readonly rows: readonly (Row | null)[]
}

/** Collects values, each once. */
class Pool<T> {
  readonly values: T[] = []
  readonly #places = new Map<string, number>()

  placeOf(value: T): number {
    const text = JSON.stringify(value)
    if (!this.#places.has(text)) this.#places.set(text, this.values.push(value) - 1)
    return this.#places.get(text)!
  }
}

function kindOf({ type, mayBeFile, elements, codes, categories, trace }: Facts): Kind {
  const common = { type, mayBeFile, elements, codes, categories }
  if (trace === null) return { ...common, trace }
  const { role, topics, shape, visitEnd, result, medicine } = trace
  return {
    ...common,
    trace: { role, topics, shape, visitEnd },
    result: result && {
      shape: result.shape,
      kind: result.kind,
      title: result.title,
      codes: result.codes,
      isCancelled: result.isCancelled,
    },
    medicine: medicine && {
      type: medicine.type,
      exactShape: medicine.exactShape,
      schedule: medicine.schedule,
    },
  }
}

function detailsOf({ result, medicine }: Trace): ResultRow | MedicineRow | null {
  if (result) return [result.value, result.moment, result.issuedMs, result.joins ?? null]
  return medicine ? [medicine.dates, medicine.liveMs, medicine.order ?? null] : null
}

export function toRows(all: readonly (Facts | null)[]): FactRows {
  const kinds = new Pool<Kind>()
  const references = new Pool<References>()
  const rows = all.map((facts): Row | null => {
    if (facts === null) return null
    const { date, timeMs = null, identifiers, names, trace } = facts
    const kind = kinds.placeOf(kindOf(facts))
    if (trace === null) return [kind, date, timeMs, identifiers, names]
    const { cites, follows, attaches } = trace
    const cited = references.placeOf({ cites, follows, attaches })
    return [kind, date, timeMs, identifiers, names, trace.names, cited, detailsOf(trace)]
  })
  return { kinds: kinds.values, references: references.values, rows }
}

function resultFrom(common: NonNullable<Kind['result']>, row: ResultRow): ResultTrace {
  const { shape, kind, title, codes, isCancelled } = common
  const [value, moment, issuedMs, joins] = row
  return {
    shape,
    kind,
    title,
    value,
    codes,
    moment,
    issuedMs,
    joins: joins ?? undefined,
    isCancelled,
  }
}

function medicineFrom(common: NonNullable<Kind['medicine']>, row: MedicineRow): MedicineTrace {
  const { type, exactShape, schedule } = common
  const [dates, liveMs, order] = row
  return { type, exactShape, dates, liveMs, order: order ?? undefined, schedule }
}

function traceFrom(kind: Kind, references: readonly References[], row: Row): Trace | null {
  if (kind.trace === null) return null
  const { role, topics, shape, visitEnd } = kind.trace
  const [, , , , , names = [], cited = 0, details] = row
  const { cites, follows, attaches } = references[cited]!
  const result = kind.result && resultFrom(kind.result, details as ResultRow)
  const medicine = kind.medicine && medicineFrom(kind.medicine, details as MedicineRow)
  return { role, names, cites, follows, attaches, topics, shape, visitEnd, result, medicine }
}

export function fromRows({ kinds, references, rows }: FactRows): (Facts | null)[] {
  return rows.map((row) => {
    if (row === null) return null
    const [at, date, time, identifiers, names] = row
    const kind = kinds[at]!
    const { type, mayBeFile, elements, codes, categories } = kind
    const timeMs = time ?? undefined
    const trace = traceFrom(kind, references, row)
    return { type, mayBeFile, date, timeMs, elements, codes, identifiers, categories, names, trace }
  })
}
