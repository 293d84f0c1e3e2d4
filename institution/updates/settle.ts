/**
 * Carries what was written in FHIR over to the other records of the chart, such as a cancellation.
 *
 * This is called settling. The written resources are the causes, and the versions that the update
 * rules derive from them are the effects.
 */
import type { Naming } from '../../interop/fhir/import/names.ts'
import { forSentText, type Labeller } from '../../interop/labels/labeller.ts'
import type { Resource } from '../../interop/updates/view.ts'
import { settleWritten } from '../../interop/updates/written.ts'
import { toHex } from '../../primitives/bytes.ts'
import { applyUpdates, type UpdateContext } from './apply-updates.ts'
import { atLeast, keyTagsOf } from '../charts/tagged-chart.ts'
import type { Drafted } from './drafts.ts'
import { linkDrafts } from './link-drafts.ts'
import { planResources } from './plan-resources.ts'
import { nameOf, type WorkingView } from './working-view.ts'

export interface Written {
  /** The stored resources that may affect others. */
  readonly causes: readonly Naming[]
  /**
   * The resources that came with the causes. They keep their digests, so that the same input again
   * makes no version.
   */
  readonly together: readonly Naming[]
  /** The types that the writer may change. Default: all. */
  readonly mayChange: readonly string[] | undefined
}

/** Stores the new versions that the update rules derive from the written resources. */
export async function settle(update: UpdateContext, written: Written): Promise<void> {
  await applyUpdates(update, [written], draftEffects)
}

/** Drafts the versions that follow from the written resources. Undefined if there are none. */
async function draftEffects(
  { causes, together, mayChange }: Written,
  view: WorkingView,
  labeller: Labeller,
): Promise<Drafted | undefined> {
  const { stored, scope } = view.charts[0]!
  const current = await view.open(
    causes.flatMap((each) => stored.find(scope, each).packed.slice(-1)),
  )
  const { resources: allEffects, warnings } = await settleWritten(current, view)
  const resources = allEffects.filter(
    (each) => mayChange?.includes(String(each['resourceType'])) ?? true,
  )
  if (resources.length === 0) return undefined

  // A chart without a Patient gets a stand-in, which the planner needs but which is not stored.
  const [patient = { resourceType: 'Patient', id: toHex(scope.subject) }] =
    await view.all('Patient')
  const referenceOf = (each: Resource): string =>
    view.known.get(nameOf(each))?.fullUrl ?? nameOf(each)
  const planned = planResources(
    [...resources, patient],
    referenceOf,
    referenceOf(patient),
    forSentText(labeller, []),
  )
  const digests = new Map(
    together.map((each) => [toHex(stored.find(scope, each).record), each.digest]),
  )
  const changed = resources.map((resource, at) => {
    const known = view.known.get(nameOf(resource))!
    const { former: _former, ...plannedEffect } = planned[at]!
    const record = toHex(known.record!)
    // The new version keeps its record, and at least the level of the stored version.
    const draft = {
      ...atLeast(plannedEffect, known.chart.levelOf(known.entry!)),
      name: `${plannedEffect.resourceType}/${record}`,
      digest: digests.get(record) ?? plannedEffect.digest,
      ...(known.chart.isMerged(known.entry!) && { moreTags: keyTagsOf(resource) }),
      isCurrent: true,
      isChange: true,
    }
    return { ...known, resource, draft }
  })
  return { changed: linkDrafts(changed, planned, view), planned, fresh: [], warnings }
}
