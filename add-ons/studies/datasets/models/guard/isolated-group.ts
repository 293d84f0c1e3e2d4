/**
 * Finds a few patients whom a sum over a new set would isolate, given the sums over earlier sets.
 *
 * A reader can weight the earlier sums and subtract them from the new one. A patient cancels out if
 * the weights of her earlier sets add up to 1 when she is in the new set, and to 0 when she is not.
 * So each patient is a linear equation in the weights, and a group is isolated if some weights solve
 * the equations of everyone else. The search is Gaussian elimination that may skip equations.
 */
import { total, zeros, type Vector } from '../matrix.ts'
import type { PatientSet } from './released.ts'

/** The coefficients start as 0 and 1, so anything this small is a rounding error. */
const ZERO = 1e-9
/** The search takes exponential time at worst. It gives up after this many multiplications. */
const WORK_MAX = 2e8

/** Patients who are in exactly the same earlier sets, divided by the new set. */
interface Cell {
  /** Positions among the earlier sets. */
  readonly sets: readonly number[]
  readonly inside: readonly string[]
  readonly outside: readonly string[]
}

interface Equation {
  readonly coefficients: Vector
  readonly constant: number
  readonly patients: readonly string[]
}

interface Branch {
  readonly equations: readonly Equation[]
  /** The patients whose equations this branch leaves unsolved. */
  readonly skipped: readonly string[]
}

export type Isolation =
  | { readonly kind: 'none' }
  | { readonly kind: 'group'; readonly patients: readonly string[] }
  /** The search gave up, so the new set cannot be taken as safe. */
  | { readonly kind: 'undecided' }

/** Looks for 1 to k − 1 isolated patients. A set that follows from the earlier ones isolates none. */
export function findIsolatedGroup(
  present: PatientSet,
  earlier: readonly PatientSet[],
  k: number,
): Isolation {
  const cells = divideIntoCells(present, earlier)
  const neverCancelled = cells.flatMap(smallestRemainder)
  if (neverCancelled.length >= k) return { kind: 'none' }
  // Disjoint sets, such as a table's classes, cancel each of their cells independently.
  if (cells.every(({ sets }) => sets.length <= 1)) return asIsolation(neverCancelled)
  const equations = cells
    .flatMap((cell) => toEquations(cell, earlier.length))
    .toSorted((a, b) => b.patients.length - a.patients.length)
  return search(equations, k)
}

const asIsolation = (patients: readonly string[]): Isolation =>
  patients.length === 0 ? { kind: 'none' } : { kind: 'group', patients }

function divideIntoCells(present: PatientSet, earlier: readonly PatientSet[]): Cell[] {
  const setsByPatient = new Map<string, number[]>([...present].map((patient) => [patient, []]))
  for (const [position, set] of earlier.entries()) {
    for (const patient of set) {
      if (!setsByPatient.has(patient)) setsByPatient.set(patient, [])
      setsByPatient.get(patient)!.push(position)
    }
  }
  const alike = Map.groupBy(setsByPatient.keys(), (patient) => setsByPatient.get(patient)!.join())
  return [...alike.values()].map((patients) => ({
    sets: setsByPatient.get(patients[0]!)!,
    inside: patients.filter((patient) => present.has(patient)),
    outside: patients.filter((patient) => !present.has(patient)),
  }))
}

/** The fewest patients of a cell who remain under any weights, which can cancel only one of its sides. */
function smallestRemainder({ sets, inside, outside }: Cell): readonly string[] {
  return sets.length === 0 || inside.length <= outside.length ? inside : outside
}

function toEquations({ sets, inside, outside }: Cell, setCount: number): Equation[] {
  const coefficients = zeros(setCount)
  for (const position of sets) coefficients[position] = 1
  const sides = [
    { coefficients, constant: 1, patients: inside },
    { coefficients, constant: 0, patients: outside },
  ]
  return sides.filter(({ patients }) => patients.length > 0)
}

/** Searches depth first, and solves an equation before it tries to skip it. Large groups come first. */
function search(equations: readonly Equation[], k: number): Isolation {
  const branches: Branch[] = [{ equations, skipped: [] }]
  let work = 0
  while (branches.length > 0) {
    const branch = branches.pop()!
    const { open = [], settled = [] } = Object.groupBy(branch.equations, ({ coefficients }) =>
      coefficients.some(isNonZero) ? 'open' : 'settled',
    )
    const broken = settled.filter(({ constant }) => isNonZero(constant))
    const skipped = [...branch.skipped, ...broken.flatMap(({ patients }) => patients)]
    if (skipped.length >= k) continue
    const [next, ...rest] = open
    if (next === undefined) return asIsolation(skipped)

    work += total(rest.map(({ coefficients }) => coefficients.length))
    if (work > WORK_MAX) return { kind: 'undecided' }
    if (skipped.length + next.patients.length < k)
      branches.push({ equations: rest, skipped: [...skipped, ...next.patients] })
    branches.push({ equations: eliminate(next, rest), skipped })
  }
  return { kind: 'none' }
}

const isNonZero = (value: number): boolean => Math.abs(value) > ZERO

/** Solves one equation for its largest coefficient, and substitutes that weight in the others. */
function eliminate(solved: Equation, others: readonly Equation[]): Equation[] {
  const sizes = solved.coefficients.map(Math.abs)
  const pivot = sizes.indexOf(Math.max(...sizes))
  return others.map((equation) => {
    const { coefficients, constant, patients } = equation
    const factor = coefficients[pivot]! / solved.coefficients[pivot]!
    if (factor === 0) return equation
    return {
      coefficients: coefficients.map((value, at) => value - factor * solved.coefficients[at]!),
      constant: constant - factor * solved.constant,
      patients,
    }
  })
}
