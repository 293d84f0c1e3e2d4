/** Has the importer's planner describe and label the rewritten resources of one request. */
import { applicationOf } from '../../../../clinical/origin.ts'
import { referenceNames } from '../../../../interop/fhir/citations.ts'
import { ImportPlan, type PlannedResource } from '../../../../interop/fhir/import/plan.ts'
import { Planner } from '../../../../interop/fhir/import/planner.ts'
import { memorySpool } from '../../../../interop/fhir/import/resource-store.ts'
import { WarningList } from '../../../../interop/fhir/import/warnings.ts'
import { asText, type JsonObject } from '../../../../interop/fhir/json.ts'
import type { Labeller } from '../../../../interop/labels/labeller.ts'
import { isLedgerId } from '../../ids.ts'
import { refuseAll, RefusedStep } from '../shared/outcome.ts'
import { translateWriteError } from '../shared/refusals.ts'
import type { Rewritten } from '../shared/rewrite.ts'
import type { Write } from '../shared/write.ts'

export interface WriteDraft extends Rewritten {
  readonly write: Write
  /** The chart and the record, in hex. */
  readonly account: string
  readonly record: string
  /** Further names by which the record can be found. */
  readonly otherNames: readonly string[]
  /** The URLs of its attachments that were labelled when they were stored. */
  readonly judgedFiles: ReadonlySet<unknown>
}

/**
 * Returns one planned resource for each draft, in order, unless the planner refuses one. `security`
 * holds the labels of the bundle.
 */
export function labelDrafts(
  drafts: readonly WriteDraft[],
  security: readonly unknown[],
  labeller: Labeller,
): PlannedResource[] | RefusedStep {
  // The planner passes only the JSON to the labeller, so this map leads back to its draft.
  const draftByJson = new Map<unknown, WriteDraft>()
  /**
   * Labels a resource with the write's own labeller, if it has one. The callback answers true for
   * an attachment that was labelled when it was stored, and otherwise asks the planner's `follow`.
   */
  const judge: Labeller['judge'] = (type, json, follow) => {
    const { write, judgedFiles } = draftByJson.get(json) ?? {}
    const labellerOfWrite = write?.labeller ?? labeller
    return labellerOfWrite.judge(
      type,
      json,
      (url, path) => !!(judgedFiles?.has(url) || follow?.(url, path)),
    )
  }
  const planner = new Planner({
    labeller: { ...labeller, judge },
    spool: memorySpool(),
    warn: () => {},
  })
  const entries = drafts.map((draft, entry) => ({ draft, entry }))
  // One planner for all charts, so that a label also follows a reference into another chart.
  for (const ofChart of Map.groupBy(entries, ({ draft }) => draft.account).values()) {
    const bundle = { type: 'collection', security }
    planner.add(
      ofChart.map(({ draft, entry }) => {
        const { write, resource } = draft
        const text = JSON.stringify(resource)
        const json = JSON.parse(text) as JsonObject
        draftByJson.set(json, draft)
        const bytes = Buffer.from(text)
        const fullUrl = write.patches?.source?.fullUrl
        return { resourceType: write.type, json, bytes, entry, bundle, ...(fullUrl && { fullUrl }) }
      }),
    )
  }
  const decisions = planner.finish()
  if (decisions.refusal !== undefined) {
    const { write } = drafts[decisions.refusal.details['entry'] as number]!
    const refusal = translateWriteError(decisions.refusal)
    if (refusal === undefined) throw decisions.refusal
    return new RefusedStep(refuseAll([write], refusal))
  }
  const plan = new ImportPlan(decisions, labeller, new WarningList())
  const all = plan.patients.flatMap((patient) => plan.resourcesOf(patient))
  const planned = [...all, ...plan.shared(), ...plan.unassigned()]
  const byEntry = new Map(planned.map((resource) => [resource.entry, resource]))
  return drafts.map((draft, entry) => withNames(byEntry.get(entry)!, draft))
}

/** Gives a planned resource its record's name, and the other names by which it can be cited. */
function withNames(
  { former: _former, ...planned }: PlannedResource,
  draft: WriteDraft,
): PlannedResource {
  const { write, record, digest, otherNames } = draft
  // A file or request may cite it by what its sender called it, before or after this one.
  const id = write.id ?? asText(write.resource['id'])
  const isSendersId = id !== undefined && (write.isUpdate || !isLedgerId(id))
  const senderNames = [...referenceNames(write.fullUrl), ...referenceNames(write.standsFor)]
  if (isSendersId) senderNames.unshift(`${write.type}/${id}`)
  const { citedAs } = planned
  // An application's own names are not added. It could choose the name of another record, and so
  // restrict all that cites that one.
  const takesNames = citedAs.length > 0 && applicationOf(write.resource) === undefined
  return {
    ...planned,
    name: `${write.type}/${record}`,
    digest,
    isCurrent: true,
    citedAs: takesNames ? [...new Set([...citedAs, ...senderNames])] : citedAs,
    ...(otherNames.length > 0 && { otherNames: { [`${write.type}/${planned.id}`]: otherNames } }),
  }
}
