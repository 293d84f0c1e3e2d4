/** Refuses a contribution in which one patient has rows under two accounts. */
import { NOBODY } from '../../contracts/anonymization/kernel/index.ts'
import { isRowNumberHeading } from '../../interop/deidentify/row-owner.ts'
import { SteleError } from '../../primitives/error.ts'
import { mayNameSite, type PersonColumns } from '../anonymize/people/person-columns.ts'

/**
 * Throws `DATASET_PERSON_TWICE` if a column such as `patient_id` repeats, whether or not the data
 * set uses it. A heading that can also number something else is no reason to refuse.
 */
export function refuseSecondAccounts(columns: PersonColumns): void {
  for (const { name, persons } of columns.columns()) {
    if (isRowNumberHeading(name) || mayNameSite(name)) continue
    const seen = new Set<number>()
    const repeated = persons.findIndex(
      (person) => person !== NOBODY && seen.size === seen.add(person).size,
    )
    if (repeated === -1) continue
    throw new SteleError({
      code: 'DATASET_PERSON_TWICE',
      message: 'a person has two rows, under different accounts',
      details: {
        row: repeated + 1,
        column: name,
        rule: 'keep one row for each person, or rename the column if it does not name her',
      },
    })
  }
}
