/** Turns drafts into what the importer stores: labelled resources with their writer and their tags. */
import { textAt } from '../../../../clinical/json.ts'
import { latestVersion } from '../../../../institution/charts/stored-chart.ts'
import { atLeast, TaggedChart } from '../../../../institution/charts/tagged-chart.ts'
import { AFFECTED_TYPES } from '../../../../institution/ingest/store-fhir.ts'
import type { PlannedResource } from '../../../../interop/fhir/import/plan.ts'
import { listedIn } from '../../../../interop/fhir/originals.ts'
import type { TagMeaning } from '../../../../privacy/tags.ts'
import type { Caller } from '../../../auth/caller.ts'
import { labellerOf } from '../../../core/labeller.ts'
import type { AdmittedRequest } from '../rules/admit.ts'
import { identifierTagsOf, orderTagsOf, ownerTagsOf } from '../shared/app-marks.ts'
import { authorshipOf } from '../shared/authorship.ts'
import { RefusedStep } from '../shared/outcome.ts'
import { allTargets, resourceToStore, type WriteTarget } from '../shared/targets.ts'
import type { Write } from '../shared/write.ts'
import type { CheckedResource } from '../store/overtaken.ts'
import type { DraftedWrites } from './draft-types.ts'
import { labelDrafts } from './labels.ts'
import { conditionTagsOf } from './targets.ts'

export interface LabelledWrite {
  readonly target: WriteTarget
  readonly resource: CheckedResource
}

/** Labels the drafts of `targets`, and returns them in the same order. */
export function labelWrites(
  request: AdmittedRequest,
  drafted: DraftedWrites,
  targets: readonly WriteTarget[],
): LabelledWrite[] | RefusedStep {
  const { security = [], isDocument } = request.options
  const drafts = targets.map((target) => drafted.drafts.get(target)!)
  const planned = labelDrafts(drafts, security, labellerOf(request.context))
  if (planned instanceof RefusedStep) return planned
  const by = authorshipOf(request.caller)
  return targets.map((target, at) => {
    const { write } = target.placed
    const updatesPatient =
      write.type === 'Patient' && target.chartRecord.packed.at(-1)?.state === 'live'
    const joins = write.isUpdate ? 'update' : 'create'
    const isComposition = isDocument === true && write.type === 'Composition'
    const resource: CheckedResource = {
      ...raiseConfidentiality(request.caller, planned[at]!, target),
      ...(updatesPatient && { joins }),
      ...(isComposition && { madeInto: listShownEntries(drafted, target) }),
      ...(write.patches?.isRestated && { isRestated: true }),
      by,
      sentUpdated: textAt(write.resource, 'meta.lastUpdated'),
      moreTags: [...writerTags(request.caller, write), ...orderTagsOf(resourceToStore(target))],
      // The types of other records that this write may update as well. For an application, none.
      mayChange: request.caller.grant.author
        ? []
        : AFFECTED_TYPES.filter((type) => request.lookups.mayUpdate(type)),
      // If another program writes this record after the check, nothing is stored in its chart.
      onlyAfter: latestVersion(target.chartRecord),
    }
    return { target, resource }
  })
}

/**
 * Raises a resource's confidentiality. A patch, a copy or an application's write keeps at least
 * that of the stored version. A line of a bulk import gets at least what its export requires.
 */
function raiseConfidentiality(
  { grant }: Caller,
  resource: PlannedResource,
  { placed, chart }: WriteTarget,
): PlannedResource {
  const { patches, isCopy, inExport } = placed.write
  if (patches || isCopy || grant.author) {
    // A level may have come from a bundle or an importer's option, which the content does not show.
    const floor = new TaggedChart(chart.stored, chart.scope).levelUnder(resource.name)
    return floor ? atLeast(resource, floor) : resource
  }
  if (inExport === undefined) return resource
  const raised = inExport.floor ? atLeast(resource, inExport.floor) : resource
  return { ...raised, stayCopy: inExport.hasStayCopy ? resource.stayCopy : undefined }
}

/** The tags by which the writer can find the record again without reading it. */
function writerTags({ grant: { author } }: Caller, write: Write): TagMeaning[] {
  if (author === undefined) return conditionTagsOf(write)
  return [...ownerTagsOf(author), ...identifierTagsOf(write.type, write.resource)]
}

/** Lists the entries that a Composition's narrative may show. A visit counts only if a section lists it. */
function listShownEntries({ targets, drafts }: DraftedWrites, composition: WriteTarget): string[] {
  const entries = allTargets(targets).map(({ placed, id }) => `${placed.write.type}/${id}`)
  return [
    ...listedIn(drafts.get(composition)!.resource)!,
    ...entries.filter((name) => !/^(?:Composition|Encounter|EpisodeOfCare)\//.test(name)),
  ]
}
