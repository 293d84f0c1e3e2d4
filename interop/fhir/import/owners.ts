/**
 * Decides which patient's chart each resource of an import goes into. A row is a resource's number.
 * A mention is one statement about a patient, such as a reference to her.
 */
import { SHARED_TYPES } from '../../labels/elements.ts'
import { hashText, type Column, type HashIndex } from './hash-index.ts'
import type { ResourceStore } from './resource-store.ts'
import { DIRECTORY_TYPES } from '../sensitivity.ts'
import type { CitationGraph } from './spread.ts'

/** Owners of a resource besides the patients, who count from 0. */
export const OWNER = {
  /** About nobody: a practitioner, a medication, or a device or file of several patients. */
  nobody: -1,
  /** Clinical, but the files do not say whose it is. */
  unknown: -2,
  /** Holds data of several patients. */
  several: -3,
} as const

/** In the column of mentions, for a resource that names no patient. */
const NO_MENTION = { provider: -1, shared: -2, clinical: -3 } as const

/** Bounds the search for the patients of a device that other devices cite. */
const DEVICE_PARTS_MAX = 256

/** What the planner has collected about all rows. */
export interface ImportRows {
  readonly store: ResourceStore
  readonly graph: CitationGraph
  /** Each row's first mention of a patient, or the result of `noMention`. */
  readonly firstMentions: Column
  /** A hash of each row's content. */
  readonly contents: Column
  readonly byKey: HashIndex
  readonly bundles: readonly { readonly start: number; readonly end: number }[]
  /** The devices and files that several charts may share. */
  readonly copyable: ReadonlySet<number>
  readonly patientsOf: (row: number) => number[]
  /** The whole export is about one patient. */
  readonly hasOnePatient: boolean
}

/** The entry in the column of mentions for a resource of this type that names no patient. */
export function noMention(type: string): number {
  if (DIRECTORY_TYPES.has(type)) return NO_MENTION.provider
  return SHARED_TYPES.has(type) ? NO_MENTION.shared : NO_MENTION.clinical
}

/**
 * Returns each row's owner: a patient's index, or one of `OWNER`. `firstMixedRow` is the first row
 * that brings a second patient into a bundle.
 */
export function findOwners(rows: ImportRows): {
  owners: Int32Array
  firstMixedRow: number | undefined
} {
  const { firstMentions } = rows
  const owners = Int32Array.from({ length: firstMentions.length }, (_, row) =>
    statedOwner(row, rows),
  )
  const lacksPatient = (row: number): boolean => {
    const mention = firstMentions.get(row)
    return mention === NO_MENTION.shared || mention === NO_MENTION.clinical
  }

  // A resource that names nobody belongs to the only patient of its bundle, unless it is a provider.
  let firstMixedRow: number | undefined
  for (const { start, end } of rows.bundles) {
    const inBundle = owners.subarray(start, end)
    const patient = inBundle.find((owner) => owner >= 0)
    const isOtherPatient = (owner: number): boolean => owner >= 0 && owner !== patient
    const mixedAt = inBundle.findIndex((owner) => owner === OWNER.several || isOtherPatient(owner))
    if (mixedAt >= 0) firstMixedRow ??= start + mixedAt
    if (patient === undefined || inBundle.some(isOtherPatient)) continue
    for (let row = start; row < end; row++) if (lacksPatient(row)) owners[row] = patient
  }

  // A device or file that several patients' records cite belongs to none of them.
  const isUndecided = (row: number): boolean => owners[row] === OWNER.unknown && lacksPatient(row)
  for (const row of rows.copyable) {
    if (isUndecided(row) && isCitedBySeveral(row, owners, rows) && !hasIdClash(row, rows))
      owners[row] = OWNER.nobody
  }

  for (let row = 0; row < owners.length; row++) {
    if (isUndecided(row))
      owners[row] = rows.hasOnePatient ? 0 : ownerByReferences(row, owners, rows)
  }
  return { owners, firstMixedRow }
}

/** The owner by the patients that the resource itself names. */
function statedOwner(row: number, { patientsOf, firstMentions }: ImportRows): number {
  const [first, second] = patientsOf(row)
  if (second !== undefined) return OWNER.several
  // A negative index is a mention that could be of several patients.
  if (first !== undefined) return first < 0 ? OWNER.unknown : first
  return firstMentions.get(row) === NO_MENTION.clinical ? OWNER.unknown : OWNER.nobody
}

/** Whether records of several patients cite a row, directly or through other devices. */
function isCitedBySeveral(row: number, owners: Int32Array, rows: ImportRows): boolean {
  const patients = new Set<number>()
  const reached = new Set([row])
  // The iteration also visits what it adds.
  for (const cited of reached) {
    for (const citer of outsideCiters(cited, rows)) {
      if (owners[citer]! >= 0) patients.add(owners[citer]!)
      else if (rows.copyable.has(citer) && reached.size < DEVICE_PARTS_MAX) reached.add(citer)
      if (patients.size > 1) return true
    }
  }
  return false
}

/**
 * Whether other content has the same id. Each may be one patient's, and must not reach the other.
 */
function hasIdClash(row: number, { byKey, store, contents }: ImportRows): boolean {
  for (const other of byKey.values(hashText(store.head(row).key))) {
    if (contents.get(other) !== contents.get(row)) return true
  }
  return false
}

/** Yields the rows that cite this one by a reference that leaves their own bundle. */
function* outsideCiters(row: number, { store, graph }: ImportRows): Generator<number> {
  for (const name of store.head(row).citedAs) {
    for (const citer of graph.citersOf(name)) if (!citer.isLocal) yield citer.row
  }
}

/** Yields the rows that cite this one, and then those that it cites. */
function* linkedRows(row: number, rows: ImportRows): Generator<number> {
  const { cites = [] } = rows.store.head(row)
  yield* outsideCiters(row, rows)
  for (const name of cites) yield* rows.byKey.values(hashText(name))
}

/** Infers an owner: a Binary has the patient of its document, a Provenance that of its targets. */
function ownerByReferences(row: number, owners: Int32Array, rows: ImportRows): number {
  const patients = new Set<number>()
  for (const other of linkedRows(row, rows)) {
    if (owners[other]! >= 0) patients.add(owners[other]!)
    if (patients.size > 1) return OWNER.several
  }
  const [onlyPatient] = patients
  return onlyPatient ?? OWNER.unknown
}
