/** What a site remembers of the models and tables that it has released. Patients are accounts in hex. */
import type { Vector } from '../matrix.ts'

export type PatientSet = ReadonlySet<string>

/** A `level` is a covariate's category. An `event` is the outcome of a logistic or Cox model. */
export type VariableRole = 'number' | 'level' | 'linear outcome' | 'event'

/** The clinical values behind an earlier model. */
export interface ReleasedValues {
  /** Each patient's variables. A patient who has erased a record since then is absent. */
  readonly rows: ReadonlyMap<string, Vector>
  /** One for each variable. Release 0.4 stored none, so its variables all count as numbers. */
  readonly roles: readonly VariableRole[]
  /** For a Cox model: the patients who were in a risk set. */
  readonly atRisk: PatientSet | undefined
}

export interface ReleasedModel {
  /** Identifies one analysis of one request, alike at all its sites. */
  readonly request: string
  readonly studyId: string
  /** The name of a sensitivity analysis. */
  readonly analysis?: string | undefined
  readonly k: number
  /** Release 0.4 did not store them. */
  readonly sites?: readonly number[] | undefined
  readonly patients: PatientSet
  /** The hash of its patients before any were withheld. */
  readonly eligibleHash?: string | undefined
  /** Zero if the model was refused before any score left. */
  readonly variableCount: number
  /** Resolves to undefined once the values have expired. */
  readValues(): Promise<ReleasedValues | undefined>
}

export interface ReleasedTable {
  readonly release: string
  readonly patients: PatientSet
  /** The patients of each equivalence class. */
  readonly classes: readonly PatientSet[]
}

export interface Released {
  readonly models: readonly ReleasedModel[]
  readonly tables: readonly ReleasedTable[]
}

export const countShared = (a: PatientSet, b: PatientSet): number =>
  [...a].filter((patient) => b.has(patient)).length

/** The patients who are in only one of the two sets. */
export const difference = (a: PatientSet, b: PatientSet): string[] => [
  ...[...a].filter((patient) => !b.has(patient)),
  ...[...b].filter((patient) => !a.has(patient)),
]

/**
 * Maps each account of an earlier result to the account under which its patient appears now.
 * If two of them have been merged since, the second stays apart, as a row that no patient matches.
 */
export function matchAccounts(
  earlier: readonly string[],
  presentAccounts: ReadonlyMap<string, string>,
): Map<string, string> {
  const taken = new Set(earlier)
  const matched = new Map<string, string>()
  for (const account of earlier) {
    const present = presentAccounts.get(account) ?? account
    matched.set(account, taken.has(present) ? account : present)
    taken.add(present)
  }
  return matched
}

/**
 * Keeps the results that share patients with `patients`, directly or through other results. No other
 * result can cancel any part of a sum over `patients`.
 */
export function findConnected<T extends { readonly patients: PatientSet }>(
  results: readonly T[],
  patients: PatientSet,
): T[] {
  const reached = new Set(patients)
  const connected = new Set<T>()
  for (let before = -1; before < connected.size;) {
    before = connected.size
    for (const result of results) {
      if (connected.has(result) || countShared(result.patients, reached) === 0) continue
      connected.add(result)
      for (const patient of result.patients) reached.add(patient)
    }
  }
  return [...connected]
}
