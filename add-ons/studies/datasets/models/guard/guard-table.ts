/** Keeps a new table from isolating patients together with a site's earlier models. */
import type { Study } from '../../../client/study-types.ts'
import { NO_MEASUREMENT } from '../../columns.ts'
import type { RowsByPatient } from '../variables.ts'
import { findCombinedConflict, findModelConflict, patientSets } from './close-results.ts'
import { findIsolatedGroup } from './isolated-group.ts'
import { findConnected, type PatientSet, type Released } from './released.ts'

/**
 * Throws `STUDY_MODEL_OVERLAP`. The ledger compares tables with each other, under `privacy.overlaps`,
 * so only a conflict that involves a model counts here.
 */
export async function guardTable(
  study: Study,
  rows: RowsByPatient,
  { models, tables }: Released,
): Promise<void> {
  if (models.length === 0) return
  const { k } = study.privacy
  for (const patients of summablePatients(study, rows)) {
    // So few rows are hidden by the other sites' rows, or the table is refused for its size.
    if (patients.size < k) continue
    const withModels = await findModelConflict({ k, patients }, models)
    if (withModels !== undefined) throw withModels.refusal
    if (findIsolatedGroup(patients, patientSets(tables), k).kind === 'group') continue
    const results = findConnected([...models, ...tables], patients)
    const withBoth = findCombinedConflict({ k, patients }, patientSets(results))
    if (withBoth !== undefined) throw withBoth.refusal
  }
}

/** A reader can add up all rows, or those that have a value in some column. */
function summablePatients({ columns }: Study, rows: RowsByPatient): PatientSet[] {
  const everyone = [...rows.keys()]
  const withValue = columns
    .map((_, at) => everyone.filter((patient) => rows.get(patient)![at] !== NO_MEASUREMENT))
    .filter(({ length }) => length < everyone.length)
  return [everyone, ...withValue].map((patients) => new Set(patients))
}
