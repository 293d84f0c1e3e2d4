/** Notices when the accounts opened in one emergency seem to belong to different people. */
import { equalBytes } from '../../primitives/bytes.ts'
import type { ChartResource } from '../charts/types.ts'
import { resourceOf } from '../../clinical/json.ts'
import { DIFFERS } from '../../clinical/patient.ts'

export interface IdentityConflict {
  /** Where the Patient resources of two accounts differ. */
  readonly fields: readonly ('name' | 'birthDate')[]
  readonly warning: string
}

/** Null if the opened Patient resources agree, which does not prove that they are of one person. */
export function identityConflictOf(resources: readonly ChartResource[]): IdentityConflict | null {
  const named = resources.filter(({ descriptor }) => descriptor.resourceType === 'Patient')
  // After a merge the survivor says who it is. The other may still have a trauma patient's alias.
  const people = named
    .filter(({ mergedInto: id }) => !id || !named.some(({ subject }) => equalBytes(subject, id)))
    .map((each) => ({ subject: each.mergedInto ?? each.subject, json: resourceOf(each.bytes) }))
  const fields = (['name', 'birthDate'] as const).filter((field) =>
    people.some((a) =>
      people.some((b) => !equalBytes(a.subject, b.subject) && DIFFERS[field](a.json, b.json)),
    ),
  )
  if (fields.length === 0) return null
  const what = fields.map((field) => (field === 'name' ? 'name' : 'birth date')).join(' and ')
  const warning = `WARNING: THESE ACCOUNTS MAY BELONG TO DIFFERENT PEOPLE. They differ in ${what}. Check which account is your patient's before you use its records.`
  return { fields, warning }
}
