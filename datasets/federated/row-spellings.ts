// Prepares a contributor's rows so that spellings cannot pass as different people or values.
// Members recompute a release from the committed rows, so this must happen before the commitment.
import { MISSING_DEFAULT, tableFromColumns } from '../../contracts/anonymization/kernel/index.ts'
import type { DatasetDefinition, Release } from '../../contracts/anonymization/kernel/index.ts'
import { SteleError } from '../../primitives/error.ts'
import { hasModel, hiddenBreaches } from '../anonymize/protections.ts'
import { meansUnknown, mergeSpellings, personKey, spellingKey } from '../anonymize/spellings.ts'
import type { PersonRow } from './selection.ts'

/** Throws `DATASET_PERSON_TWICE` if two rows have spellings of one person's identifier. */
export function refuseRepeatedPersons(
  { attributes, missing = MISSING_DEFAULT }: Pick<DatasetDefinition, 'attributes' | 'missing'>,
  columns: readonly string[],
  people: readonly PersonRow[],
): void {
  for (const { name } of attributes.filter(({ person }) => person === true)) {
    const at = columns.indexOf(name)
    const seen = new Set<string>()
    const repeated = people.findIndex(
      ({ row }) =>
        !missing.markers.includes(row[at]!) && seen.size === seen.add(personKey(row[at]!)).size,
    )
    if (repeated === -1) continue
    throw new SteleError({
      code: 'DATASET_PERSON_TWICE',
      message: 'a person has two rows',
      details: { row: repeated + 1, column: name },
    })
  }
}

/**
 * Rows, in the order of the definition's columns, with one spelling for each protected value: the
 * definition's, if it lists one. Under l-diversity, an unknown value becomes a missing cell.
 */
export function withOneSpelling(
  { attributes, policy, missing = MISSING_DEFAULT }: DatasetDefinition,
  people: readonly PersonRow[],
): PersonRow[] {
  const rows = people.map(({ row }) => [...row])
  for (const [at, { name, type, order, hierarchy }] of attributes.entries()) {
    if (rows.length === 0 || type !== 'categorical' || !hasModel(policy, name)) continue
    const listed = [...(order ?? hierarchy?.leaves ?? []), ...missing.markers]
    const [column] = tableFromColumns([{ name, cells: rows.map((row) => row[at]!) }]).columns
    const { values, codes } = mergeSpellings(column!, spellingKey, listed)
    const isDiverse = policy.diversity?.some(({ attribute }) => attribute === name) === true
    const cells = values.map((value) =>
      isDiverse && meansUnknown(value) && !listed.includes(value)
        ? (missing.markers[0] ?? value)
        : value,
    )
    for (const [index, row] of rows.entries()) row[at] = cells[codes[index]!]!
  }
  return people.map(({ account }, index) => ({ account, row: rows[index]! }))
}

/** Each site merges only its own spellings, so the author checks the pooled rows again. */
export function refuseHiddenBreaches(release: Release, definition: DatasetDefinition): void {
  const [breach] = hiddenBreaches(release, definition)
  if (breach === undefined) return
  throw new SteleError({
    code: 'ANONYMIZATION_UNSATISFIABLE',
    message:
      'the policy holds only because contributors spell one value differently, or an unknown ' +
      "value counts as one; list the column's values under `order` in a new version of the data set",
    details: { column: breach.column, rule: breach.rule },
  })
}
