/**
 * Prepares the update rules' resources for storing: sets their patient, and runs the import
 * planner.
 */
import { asObject, valuesAt } from '../../interop/fhir/json.ts'
import { ImportPlan, type PlannedResource } from '../../interop/fhir/import/plan.ts'
import { Planner } from '../../interop/fhir/import/planner.ts'
import { memorySpool } from '../../interop/fhir/import/resource-store.ts'
import { WarningList } from '../../interop/fhir/import/warnings.ts'
import type { Labeller } from '../../interop/labels/labeller.ts'
import { citedIds } from '../../interop/updates/elements.ts'
import type { Resource } from '../../interop/updates/view.ts'
import { CurrentChart } from './current-chart.ts'
import { withOrderNames } from './order-names.ts'
import { nameOf } from './working-view.ts'

/**
 * Removes the parent's name from a child result, if that parent lies in another of the merged
 * accounts. The rules compare only `subject`, which does not show that.
 */
export function withoutForeignParentName(
  resource: Resource,
  chartOf: (name: string) => CurrentChart | undefined,
): Resource {
  const [id, secondParentId] = citedIds(resource, 'derivedFrom')
  // Only a result with exactly one parent is changed.
  if (!id || secondParentId) return resource
  const parentChart = chartOf(`Observation/${id}`)
  if (!parentChart || parentChart === chartOf(nameOf(resource))) return resource
  const { display: _display, ...link } = asObject(valuesAt(resource, 'derivedFrom')[0])!
  return { ...resource, derivedFrom: [link] }
}

/** The patient of a converted Appointment is its first participant. */
const actorOf = (resource: Resource): unknown =>
  resource['resourceType'] === 'Appointment'
    ? valuesAt(resource, 'participant.actor')[0]
    : undefined

/** The reference by which a resource names its patient. Undefined if it has none. */
export const subjectOf = (resource: Resource): unknown =>
  asObject(resource['subject'] ?? resource['patient'] ?? actorOf(resource))?.['reference']

/** Points a resource at the chart's one Patient, since each sender has its own id for her. */
export function withSubject(resource: Resource, reference: unknown): Resource {
  if (subjectOf(resource) === undefined) return resource
  if (actorOf(resource)) {
    const [patient, ...others] = valuesAt(resource, 'participant')
    return { ...resource, participant: [{ ...asObject(patient), actor: { reference } }, ...others] }
  }
  const field = 'subject' in resource ? 'subject' : 'patient'
  return { ...resource, [field]: { ...asObject(resource[field]), reference } }
}

/**
 * Labels and names the resources as an import does, and returns them in the order given. To the
 * planner all are one patient's, so that labels cross merged accounts.
 */
export function planResources(
  resources: readonly Resource[],
  referenceOf: (resource: Resource) => string,
  patient: string,
  labeller: Labeller,
): PlannedResource[] {
  const planner = new Planner({ labeller, spool: memorySpool(), warn: () => {}, isCohort: true })
  const bundle = { type: 'collection', security: [] }
  planner.add(
    resources.map((resource, entry) => {
      const text = JSON.stringify(resource)
      const resourceType = String(resource['resourceType'])
      const json = withSubject(JSON.parse(text) as Resource, patient)
      const bytes = Buffer.from(text)
      const fullUrl = referenceOf(resource)
      return { resourceType, json, bytes, fullUrl, entry, bundle }
    }),
  )
  const plan = new ImportPlan(planner.finish(), labeller, new WarningList())
  const ofPatients = plan.patients.flatMap((each) => plan.resourcesOf(each))
  return [...ofPatients, ...plan.shared(), ...plan.unassigned()]
    .sort((a, b) => a.entry - b.entry)
    .map((each) => withOrderNames(each, resources[each.entry]!))
}
