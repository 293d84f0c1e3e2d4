import { equalDistance, hierarchicalDistance, orderedDistance } from './closeness.ts'
import type { PayloadColumn } from '../coding.ts'
import type { Closeness, Diversity, Likeness, Policy } from '../definition.ts'
import { distinctDiversity, hasEntropyDiversity, recursiveDiversity, wholeEntropyDiversity } from './diversity.ts'
import { Histogram } from '../histogram.ts'
import type { SensitiveColumn } from '../histogram.ts'
import { hasEnhancedLikeness, likenessGain } from './likeness.ts'
import { PersonCounter } from '../people.ts'
import { compare, toRational } from '../arithmetic/rational.ts'
import type { Rational } from '../arithmetic/rational.ts'
import type { Recoding } from '../recoding.ts'

/** One bound of a policy on one sensitive column. */
export interface ClassModel {
  /** For people and findings, such as `recursive (4, 5)-diversity of occupation`. */
  readonly rule: string
  readonly attribute: string
  /** Whether the class may stand. Exact. */
  holds(histogram: Histogram): boolean
  /** How good the class is; what the worst class measures is reported. A zero denominator means "without bound". */
  measure(histogram: Histogram): Rational
  /** Whether a smaller measure is the worse one. */
  readonly smallerIsWorse: boolean
  /** Whether the class is held against the whole. */
  readonly isRelative: boolean
}

const DISTANCES = { equal: equalDistance, ordered: orderedDistance, hierarchical: hierarchicalDistance } as const

function diversityModel(each: Diversity): ClassModel {
  const { attribute } = each
  if (each.kind === 'recursive') {
    const [c, l] = [toRational(each.c, 'c'), each.l]
    const measure = (histogram: Histogram): Rational => recursiveDiversity(histogram, l)
    // r1 < c · tail is strict, and false when the tail is empty.
    return { rule: `recursive (c, ${l})-diversity of ${attribute}`, attribute, measure, holds: (histogram) => compare(measure(histogram), c) < 0 && histogram.distinct >= l, smallerIsWorse: false, isRelative: false }
  }
  const l = toRational(each.l, 'l')
  if (each.kind === 'entropy') return { rule: `entropy l-diversity of ${attribute}`, attribute, measure: wholeEntropyDiversity, holds: (histogram) => hasEntropyDiversity(histogram, l), smallerIsWorse: true, isRelative: false }
  return { rule: `distinct l-diversity of ${attribute}`, attribute, measure: distinctDiversity, holds: (histogram) => compare(distinctDiversity(histogram), l) >= 0, smallerIsWorse: true, isRelative: false }
}

/** An unknown value is no second value: diversity is that of the other rows, and a class without any has none. */
function ofKnownValues(model: ClassModel): ClassModel {
  return { ...model, holds: ({ known }) => known.size > 0 && model.holds(known), measure: ({ known }) => model.measure(known) }
}

function closenessModel({ attribute, distance, t }: Closeness): ClassModel {
  const [measure, bound] = [DISTANCES[distance], toRational(t, 't')]
  return { rule: `${distance} t-closeness of ${attribute}`, attribute, measure, holds: (histogram) => compare(measure(histogram), bound) <= 0, smallerIsWorse: false, isRelative: true }
}

function likenessModel({ attribute, kind, beta }: Likeness): ClassModel {
  const bound = toRational(beta, 'beta')
  const holds = kind === 'basic' ? (histogram: Histogram): boolean => compare(likenessGain(histogram), bound) <= 0 : (histogram: Histogram): boolean => hasEnhancedLikeness(histogram, bound)
  return { rule: `${kind} β-likeness of ${attribute}`, attribute, measure: likenessGain, holds, smallerIsWorse: false, isRelative: true }
}

/** The models of a policy beyond k, in the order diversity, closeness, likeness. */
export function classModels(policy: Policy): readonly ClassModel[] {
  return [...(policy.diversity ?? []).map(diversityModel).map(ofKnownValues), ...(policy.closeness ?? []).map(closenessModel), ...(policy.likeness ?? []).map(likenessModel)]
}

/** A payload column as the models see it: spellings of one number (`7`, `7.0`), whose ranks stand together, are one value. `subset`: only its rows are the whole. */
export function sensitiveColumn({ name, codes: ranks, texts, units, hierarchy, unknown }: PayloadColumn, subset?: Uint8Array): SensitiveColumn {
  const firsts: number[] = []
  const valueOf = Int32Array.from(texts, (_, rank) => (units !== undefined && rank > 0 && units[rank] === units[rank - 1] ? firsts.length : firsts.push(rank)) - 1)
  const codes = firsts.length === texts.length ? ranks : ranks.map((rank) => valueOf[rank]!)
  const totals = new Int32Array(firsts.length)
  let total = 0
  for (let row = 0; row < codes.length; row++) {
    if (subset !== undefined && subset[row] === 0) continue
    totals[codes[row]!]!++
    total++
  }
  const leafOf = hierarchy === undefined ? undefined : Int32Array.from(firsts, (rank) => hierarchy.leafOf.get(texts[rank]!) ?? 0)
  const unknownRanks = unknown && new Set(firsts.flatMap((rank, value) => (unknown.includes(texts[rank]!) ? [value] : [])))
  return { name, codes, distinct: firsts.length, totals, total, hierarchy, leafOf, unknown: unknownRanks }
}

/**
 * Judges classes by everything a policy asks of one: k (over the subset, where there is one), k-map, δ-presence, diversity, closeness, likeness.
 * One judge holds the reusable histograms of one run.
 */
export class ClassJudge {
  readonly models: readonly ClassModel[]
  private readonly histograms: readonly Histogram[]
  private readonly histogramOf: readonly Histogram[]
  private readonly allTotals: readonly Int32Array[]
  private readonly policy: Policy
  private readonly subset: Uint8Array | undefined
  private readonly people: PersonCounter | undefined
  private readonly presence: readonly [min: Rational, max: Rational] | undefined
  /**
   * Whether classes are held against the released rows, which every reader sees: each class that is struck then changes what the rest are held against. Against all rows, as ARX does, nobody could
   * check them without the counts of all rows, and these less the released ones are what the suppressed rows hold.
   */
  readonly isRelative: boolean

  constructor(policy: Policy, payload: readonly PayloadColumn[], subset?: Uint8Array, persons?: Int32Array) {
    this.policy = policy
    this.people = persons && new PersonCounter(persons)
    this.subset = subset
    this.models = classModels(policy)
    const names = [...new Set(this.models.map(({ attribute }) => attribute))]
    this.histograms = names.map((name) => new Histogram(sensitiveColumn(payload.find((column) => column.name === name)!, subset)))
    this.allTotals = this.histograms.map(({ column }) => column.totals.slice())
    this.histogramOf = this.models.map(({ attribute }) => this.histograms[names.indexOf(attribute)]!)
    this.isRelative = this.models.some((model) => model.isRelative)
    this.presence = policy.presence === undefined ? undefined : [toRational(policy.presence.min, 'presence.min'), toRational(policy.presence.max, 'presence.max')]
  }

  /** Whether the policy asks for k alone and each row is a person, so that sizes decide. */
  get sizeDecides(): boolean {
    return !this.readsRows && this.subset === undefined
  }

  /** Whether a person may have several rows, so that k rows can be too few. */
  get countsPeople(): boolean {
    return this.people !== undefined
  }

  /** Whether `broken` can find what `brokenBySize` does not. */
  get readsRows(): boolean {
    return this.models.length > 0 || this.countsPeople
  }

  /**
   * The first rule that the rows `data[i * stride]`, `first ≤ i < last`, break as a class; undefined if they may stand. A class without rows of the subset has to satisfy
   * δ-presence only: none of it is published.
   */
  broken(data: Int32Array, first: number, last: number, stride: number): string | undefined {
    const inSubset = this.load(data, first, last, stride)
    return this.brokenBySize(inSubset, last - first) ?? (inSubset === 0 ? undefined : this.brokenByPeople() ?? this.brokenByModel())
  }

  /** Counts the sensitive values of a class, for `holds` and `measure`. Returns the rows of the subset in it. */
  load(data: Int32Array, first: number, last: number, stride: number): number {
    for (const histogram of this.histograms) histogram.clear()
    this.people?.clear()
    let inSubset = 0
    for (let i = first; i < last; i++) {
      const row = data[i * stride]!
      if (this.subset !== undefined && this.subset[row] === 0) continue
      inSubset++
      this.people?.add(row)
      for (const histogram of this.histograms) histogram.addRow(row)
    }
    return inSubset
  }

  /** The different people among the rows `order[first]` up to `order[last]`; undefined if each row is a person. */
  peopleIn(order: Int32Array, first: number, last: number): number | undefined {
    if (this.people !== undefined) this.load(order, first, last, 1)
    return this.people?.count
  }

  /** Whether model `i` holds for the class that was loaded. */
  holds(i: number): boolean {
    return this.models[i]!.holds(this.histogramOf[i]!)
  }

  /** Calls `strike`, which marks a class in `broken`, until all that are left may stand beside one another, or it says no. */
  strikeBroken({ order, starts }: Pick<Recoding, 'order' | 'starts'>, broken: Uint8Array, strike: (index: number) => boolean): void {
    let struck = true
    while (struck) {
      struck = false
      if (this.isRelative) this.takeWhole(Array.from(broken.keys()).filter((index) => broken[index] === 1).map((index) => order.subarray(starts[index]!, starts[index + 1]!)))
      for (let index = 0; index < broken.length; index++) {
        if (broken[index] === 1 || this.broken(order, starts[index]!, starts[index + 1]!, 1) === undefined) continue
        if (!strike(index)) return
        struck = this.isRelative
      }
    }
  }

  /** The same for counts alone: rows of the subset and rows of the whole table. */
  brokenBySize(inSubset: number, rows: number): string | undefined {
    if (this.presence !== undefined && (inSubset > 0 || this.policy.presence?.absentClasses !== 'pass')) {
      const share = { num: BigInt(inSubset), den: BigInt(rows) }
      if (compare(share, this.presence[0]) < 0 || compare(share, this.presence[1]) > 0) return 'δ-presence'
    }
    if (inSubset === 0 || !this.isSmall(inSubset, rows)) return undefined
    return inSubset < this.policy.k ? 'k' : 'k-map'
  }

  /** Whether a class with published rows has too few of them, or too few of the whole table to hide among. */
  isSmall(inSubset: number, rows: number): boolean {
    return inSubset < this.policy.k || (this.policy.kMap !== undefined && rows < this.policy.kMap)
  }

  /** The measure of model `i` for the class that was loaded. */
  measure(i: number): Rational {
    return this.models[i]!.measure(this.histogramOf[i]!)
  }

  /** All rows but these are the whole. */
  private takeWhole(without: readonly Int32Array[]): void {
    for (const [i, { column }] of this.histograms.entries()) {
      column.totals.set(this.allTotals[i]!)
      for (const rows of without) for (const row of rows) if (this.subset === undefined || this.subset[row] === 1) column.totals[column.codes[row]!]!--
      column.total = column.totals.reduce((sum, count) => sum + count, 0)
    }
  }

  private brokenByPeople(): string | undefined {
    return this.people !== undefined && this.people.count < this.policy.k ? 'k' : undefined
  }

  private brokenByModel(): string | undefined {
    for (let i = 0; i < this.models.length; i++) if (!this.models[i]!.holds(this.histogramOf[i]!)) return this.models[i]!.rule
    return undefined
  }
}
