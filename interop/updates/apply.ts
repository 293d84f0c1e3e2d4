/**
 * Applies a converted HL7 v2 message or C-CDA document to a chart, and returns the new record
 * versions. It stores nothing. docs/reference/interfaces/updates.md has the rules.
 *
 * A corrected result replaces the old one in three steps:
 *
 * 1. `matchToRecords` finds the stored report by its order number, and then the stored result in
 *    that report: first by its own identifier (OBX-21), and else by its code, OBX-4 and time. The
 *    correction gets that record's id.
 * 2. `mergeVersion` compares the correction with the last writer of each field. The owner of the
 *    result wins (owners.ts), and between equals the newer version does (`compareStamps`).
 * 3. The merged resource is returned under the old id. The caller stores it as the record's next
 *    version, so the old value remains only in the record's history.
 *
 * If the match is uncertain, or if neither version may replace the other, the chart keeps both
 * results and marks them as possible duplicates.
 *
 * An item is one incoming resource. Its `stored` is the record that it updates, and its `doubts`
 * are the records of which it may be a duplicate.
 */
import { valuesAt } from '../../clinical/json.ts'
import type { Conversion } from '../conversion.ts'
import { parseWithDecimals } from '../fhir/decimals.ts'
import { isDocumentOnly } from '../fhir/originals.ts'
import { endReplacedAlerts } from './alerts.ts'
import { withoutClosedParts } from './closed-parts.ts'
import { ChartDraft, isPossibleDuplicate } from './draft.ts'
import { idOf, typeOf, valueOf } from './elements.ts'
import { replaceItems, toItem, type Item } from './item.ts'
import { isNeverMerged } from './keys.ts'
import { applyListRules } from './lists.ts'
import { matchToRecords } from './match.ts'
import { mergeVersion, lastWriterStamp } from './merge.ts'
import { markMissedUpdates } from './order-doubts.ts'
import { applyBareOrders, propagateToMembers, propagateFromRequest } from './orders.ts'
import { linkParents, withdrawChildren, withSentParents } from './parents.ts'
import { mergePatient } from './patient.ts'
import { withTimelines } from './vital-sign-timelines.ts'
import { digestOf } from './state.ts'
import { compareStamps } from './versions.ts'
import type { ChartView, Resource, Update } from './view.ts'
import { followVisits } from './visit-ends.ts'

/**
 * Runs the update rules. A step that learns something about an item returns a new item. Only the
 * references in its resource are changed in place. The draft collects the record versions. The
 * Patient is merged into the last one that the view lists.
 */
export async function applyUpdate(conversion: Conversion, view: ChartView): Promise<Update> {
  const bundle = parseWithDecimals(new TextDecoder().decode(conversion.bundle))
  const incoming = valuesAt(bundle, 'entry.resource') as Resource[]
  const patient = incoming.find((each) => typeOf(each) === 'Patient')
  if (patient === undefined) return { resources: incoming, unchanged: [], warnings: [] }
  const patients = await view.all('Patient')
  const draft = new ChartDraft(view, [patient, ...patients])
  const isMessage = conversion.type !== 'CDA'

  applyPatient(draft, patient, patients.at(-1), conversion)
  const sent = incoming
    .filter((each) => !isNeverMerged(each))
    .map((each) => toItem(withoutClosedParts(view, each), conversion))
  const remaining = isMessage ? await applyBareOrders(draft, sent) : sent
  const matched = await matchToRecords(draft, withSentParents(withTimelines(remaining, conversion)))
  const merged = matched.map((item) => mergeIntoRecord(draft, item))

  // The new versions may affect other records, as when a cancelled report takes its results along.
  const items = isMessage ? await propagateOrdersAndReports(draft, merged) : merged
  await linkParents(draft, items)
  await withdrawChildren(draft, items)
  for (const item of items) markPossibleDuplicates(draft, item)
  if (isMessage) await markMissedUpdates(draft)
  for (const list of Map.groupBy(items, ({ resource }) => typeOf(resource)).values())
    await applyListRules(draft, list)
  await endReplacedAlerts(draft, items, conversion.hints?.get(idOf(patient))?.alerts ?? [])
  if (isMessage) await followVisits(draft, items)

  await addUnversioned(
    draft,
    incoming.filter((each) => each !== patient && isNeverMerged(each)),
  )
  return draft.finish()
}

/** Drafts the merged Patient, under the stored Patient's id if there is one. */
function applyPatient(
  draft: ChartDraft,
  patient: Resource,
  stored: Resource | undefined,
  conversion: Conversion,
): void {
  const source = { time: conversion.recorded, ...conversion.patient }
  const id = idOf(stored ?? patient) ?? idOf(patient)
  draft.assignRecordId(patient, id)
  draft.put({ ...mergePatient(stored, patient, source), id }, stored)
}

/** Drafts the next version of the item's record. Returns the item under that record's id. */
function mergeIntoRecord(draft: ChartDraft, matched: Item): Item {
  const { stored, stamp } = matched
  draft.relinkInPlace(matched.resource)
  const resource = { ...matched.resource, id: draft.recordIdFor(matched.resource) }
  const item = { ...matched, resource }
  draft.put(mergeVersion(stored && draft.current(stored), item), stored)

  const storedStamp = stored && lastWriterStamp(stored, valueOf(resource) ? 'value' : 'status')
  if (storedStamp && compareStamps(stamp, storedStamp) < 0)
    draft.warnings.add(
      `the chart has a newer version of one ${typeOf(resource)} or more, so only gaps were filled`,
    )
  return item
}

/**
 * Carries changes between orders, reports and results. Returns the items with the doubts that
 * remain.
 */
async function propagateOrdersAndReports(
  draft: ChartDraft,
  items: readonly Item[],
): Promise<Item[]> {
  const byGroup = Map.groupBy(items, ({ state }) => state.group)
  const updated: (readonly Item[])[] = []
  for (const item of items) {
    const type = typeOf(item.resource)
    if (type.endsWith('Request')) await propagateFromRequest(draft, item.resource)
    if (type === 'DiagnosticReport' || type === 'Immunization') {
      const members = byGroup.get(digestOf(idOf(item.resource))) ?? []
      updated.push(await propagateToMembers(draft, item, members))
    }
  }
  return replaceItems(items, updated.flat())
}

/** Marks a record, and those of which it may be a version, as possible duplicates. */
function markPossibleDuplicates(draft: ChartDraft, { resource, doubts = [] }: Item): void {
  const type = typeOf(resource)
  const merged = draft.current(resource)
  if (doubts.length > 0)
    draft.warnings.add(
      `two ${type} records may be versions of each other; both are kept and marked`,
    )
  if (doubts.length > 0 || isPossibleDuplicate(merged))
    for (const each of [merged, ...doubts]) draft.markPossibleDuplicate(each)
}

/** Adds the resources that are never merged: the original input, and a document's parties. */
async function addUnversioned(draft: ChartDraft, resources: readonly Resource[]): Promise<void> {
  for (const each of resources) {
    const [stored] = await draft.get(typeOf(each), [idOf(each)])
    draft.relinkInPlace(each)
    // A resend from narrower scopes lists no record, and must not undo the stored original's links.
    draft.put(stored && isDocumentOnly(each) ? stored : each, stored)
  }
}
