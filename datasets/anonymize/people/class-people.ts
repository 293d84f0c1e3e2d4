/** Counts the people in each class of a release. The release names nobody, so this takes the original. */
import { isDeepStrictEqual } from 'node:util'
import {
  anonymize,
  cellText,
  classesOfRows,
  countPeople,
  FINDINGS_MAX,
  isComparable,
  peopleByGroup,
  toRational,
} from '../../../contracts/anonymization/kernel/index.ts'
import type {
  DatasetDefinition,
  Finding,
  Policy,
  Release,
  ReleaseRisk,
  Table,
} from '../../../contracts/anonymization/kernel/index.ts'
import { compare } from '../../../contracts/anonymization/kernel/arithmetic/rational.ts'
import { releaseRisk } from '../../../contracts/anonymization/kernel/metrics.ts'

/**
 * The different people in each class of a well-formed release, or undefined if each row is a person.
 * `places` says where each original row stands, if the caller knows.
 */
export function peopleOfClasses(
  release: Release,
  definition: DatasetDefinition,
  original: Table,
  places?: Int32Array,
): Int32Array | undefined {
  const { persons, rowCount } = original
  if (persons === undefined || countPeople(persons) === rowCount) return undefined
  const known = places ?? recomputePlaces(release, definition, original)
  const classOf =
    known === undefined ? locateRows(release, definition, original) : classesAt(known, release)
  return peopleByGroup(persons, classOf, release.classSizes.length)
}

/** The risk where a person's rows in one class count once. */
export const riskOfPeople = (people: Int32Array): ReleaseRisk =>
  releaseRisk(
    people.map((count) => Math.max(1, count)),
    undefined,
  )

/** Finds the classes of fewer than k people, and the bounds on risk that hold only for rows. */
export function peopleFindings(people: Int32Array, { k, risk: bounds }: Policy): Finding[] {
  const findings: Finding[] = []
  for (const [classIndex, count] of people.entries()) {
    if (count >= k || findings.length === FINDINGS_MAX) continue
    const rule = 'k different people'
    findings.push({ code: 'RELEASE_K', rule, classIndex, expected: `≥ ${k}`, actual: `${count}` })
  }
  const risk = riskOfPeople(people)
  for (const [rule, value, bound] of [
    ['prosecutor risk', risk.prosecutorMax, bounds?.prosecutor],
    ['marketer risk', risk.marketer, bounds?.marketer],
  ] as const) {
    if (bound !== undefined && compare(value, toRational(bound, rule)) > 0)
      findings.push({ code: 'RELEASE_RISK', rule, actual: `${value.num}/${value.den}` })
  }
  return findings
}

/** Makes the release again to learn where the rows stand. Undefined if its classes differ. */
function recomputePlaces(
  release: Release,
  definition: DatasetDefinition,
  original: Table,
): Int32Array | undefined {
  let places: Int32Array | undefined
  const again = anonymize(original, definition, { onPlaced: (placed) => (places = placed) })
  const classesOf = ({ classSizes, quasi }: Release): unknown => [
    [...classSizes],
    quasi.map(({ values, codes }) => Array.from(codes, (code) => cellText(values[code]!))),
  ]
  return isDeepStrictEqual(classesOf(again), classesOf(release)) ? places : undefined
}

/** The class of each place. Places count from 1, and 0 is that of a row that was left out. */
function classesAt(places: Int32Array, { classSizes, rowCount }: Release): Int32Array {
  const classAt = new Int32Array(rowCount + 1).fill(-1)
  let start = 1
  for (const [index, size] of classSizes.entries()) {
    classAt.fill(index, start, start + size)
    start += size
  }
  return places.map((place) => classAt[place]!)
}

/** Finds each row's class by its values. Relaxed Mondrian's classes overlap, so nobody counts there. */
function locateRows(release: Release, definition: DatasetDefinition, table: Table): Int32Array {
  if (!isComparable(definition)) return new Int32Array(table.rowCount).fill(-1)
  const names = table.columns.map(({ name }) => name)
  const rows = Array.from({ length: table.rowCount }, (_, row) =>
    table.columns.map(({ values, codes }) => values[codes[row]!]!),
  )
  return classesOfRows(release, definition, names, rows)
}
