/**
 * Groups the resources of an import plan by patient, and marks those that are no longer current.
 */
import { valuesAt, type JsonObject } from '../fhir/json.ts'
import type { ImportPlan, PlannedPatient, PlannedResource } from '../fhir/import/plan.ts'
import { localName } from '../fhir/references.ts'
import type { ImportWarning } from '../fhir/import/warnings.ts'
import type { SourceResource } from './deidentifier.ts'

/** The DELETE entries of the files, by the `Type/id` that they name. */
export type Deletions = ReadonlyMap<string, readonly ImportWarning[]>

export function deletionsOf(warnings: readonly ImportWarning[]): Deletions {
  return Map.groupBy(warnings, ({ reference = '' }) => localName(reference))
}

/** One patient's resources at a time, and last those that belong to nobody. */
export function* chartsOf(plan: ImportPlan, deletions: Deletions): Generator<SourceResource[]> {
  // A resource that names several patients, such as a mother and her child, goes with its subject.
  const unassigned = Map.groupBy(plan.unassigned(), ({ patient }) => patient)
  for (const patient of plan.patients) {
    const resources = [...plan.resourcesOf(patient), ...(unassigned.get(patient.reference) ?? [])]
    unassigned.delete(patient.reference)
    yield joinToPatient(markOutdated(resources, deletions), patient)
  }
  const ownerless = markOutdated([...plan.shared(), ...[...unassigned.values()].flat()], deletions)
  yield ownerless.map((resource) => ({ ...resource, subject: undefined }))
}

/**
 * Marks older versions as superseded, and a deleted resource as deleted. The plan lists versions
 * newest first.
 */
function markOutdated(
  resources: readonly PlannedResource[],
  deletions: Deletions,
): SourceResource[] {
  const byName = Map.groupBy(resources, ({ name }) => name)
  return resources.map((resource) => {
    const versions = byName.get(resource.name)!
    if (versions[0] !== resource) return { ...resource, outdated: 'superseded' }
    return isDeleted(versions, deletions) ? { ...resource, outdated: 'deleted' } : resource
  })
}

/**
 * Whether a DELETE entry names the resource. If its bundle has versions on both sides of that
 * entry, the resource was created again, and stays.
 */
function isDeleted(versions: readonly PlannedResource[], deletions: Deletions): boolean {
  const { resourceType, id, reference } = versions[0]!
  const name = id === undefined ? localName(reference) : `${resourceType}/${id}`
  return (deletions.get(name) ?? []).some(({ file, line, entry = -1 }) => {
    const entries = versions
      .filter((each) => each.file === file && each.line === line)
      .map((each) => each.entry)
    const isRecreated = entries.some((at) => at < entry) && entries.some((at) => at > entry)
    return !isRecreated
  })
}

/**
 * Gives every resource the reference of a Patient resource as its subject, however its file spelled
 * it. Of merged Patient resources the surviving one stays; unlinked ones remain, as duplicates.
 */
function joinToPatient(
  resources: readonly SourceResource[],
  { index, linkedIds }: PlannedPatient,
): SourceResource[] {
  const patients = resources.filter(
    ({ resourceType, outdated }) => resourceType === 'Patient' && outdated === undefined,
  )
  const linkedPatients = patients.filter(({ id }) => id !== undefined && linkedIds.includes(id))
  // If every linked Patient counts as replaced, the first one survives.
  const survivor =
    linkedPatients.find((patient) => !isReplaced(patient, linkedPatients)) ?? linkedPatients[0]
  const mergedAway = new Set(linkedPatients.filter((patient) => patient !== survivor))
  const patientReferences = patients
    .filter((patient) => !mergedAway.has(patient))
    .map(({ reference }) => reference)
  /**
   * A resource keeps a subject that is a remaining Patient, and otherwise gets the first of them.
   */
  const subjectOf = ({ subject }: SourceResource): string | undefined =>
    subject !== undefined && patientReferences.includes(subject) ? subject : patientReferences[0]
  return resources.map((resource) => ({
    ...resource,
    ...(mergedAway.has(resource) && { outdated: 'superseded' as const }),
    chart: index,
    subject: subjectOf(resource),
  }))
}

/** Whether `Patient.link` says, on either side, that another Patient replaces this one. */
function isReplaced(patient: SourceResource, others: readonly SourceResource[]): boolean {
  const linksOf = ({ bytes }: SourceResource, type: string): unknown[] =>
    valuesAt(JSON.parse(new TextDecoder().decode(bytes)) as JsonObject, 'link')
      .filter((link) => valuesAt(link, 'type').includes(type))
      .flatMap((link) => valuesAt(link, 'other.reference'))
  const isThis = (target: unknown): boolean =>
    target === patient.reference || localName(String(target)) === `Patient/${patient.id}`
  return (
    linksOf(patient, 'replaced-by').length > 0 ||
    others.some((other) => linksOf(other, 'replaces').some(isThis))
  )
}
