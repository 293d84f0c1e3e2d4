/**
 * Drafts a message that is kept only as a document, because its sender lacks the scopes for its
 * records. It is judged by the records that it would have made. Otherwise fewer rights would let a
 * sender store what the patient has erased, withdrawn or forbidden.
 */
import { resourcesOf } from '../enrolment/claim.ts'
import { findBlockedByTombstones } from '../tombstones/consult.ts'
import type { SentConversion } from './messages.ts'
import { collectable } from '../writes/collection.ts'
import type { ImportRun } from '../writes/import-run.ts'
import { resolverOf } from '../../interop/fhir/facets.ts'
import { recognise } from '../../interop/fhir/record.ts'
import { packLevel } from '../../interop/fhir/import/spread.ts'
import type { Labeller } from '../../interop/labels/labeller.ts'
import { isNeverMerged } from '../../interop/updates/keys.ts'
import { draftUpdate, isPatient, urnOf, type DraftedMessage } from './drafts.ts'
import { planResources } from './plan-resources.ts'
import { nameOf, type WorkingView } from './working-view.ts'

/**
 * Works like `draftUpdate`. If one of the records would stay out, so does the original, and `run`
 * counts it.
 */
export async function draftDocumentOnly(
  run: ImportRun,
  conversion: SentConversion,
  view: WorkingView,
  labeller: Labeller,
): Promise<DraftedMessage | undefined> {
  const resources = resourcesOf({ ...conversion, bundle: conversion.fullBundle! })
  const patient = resources.find(isPatient)!
  const planned = planResources(resources, urnOf, urnOf(patient), labeller)
  const moved = conversion.movedFrom && { isMoved: true, movedFrom: conversion.movedFrom }
  // The records that it would have made. Fixed resources, such as the original and its authors, are
  // not among them.
  const records = resources.flatMap((each, at) =>
    isNeverMerged(each)
      ? []
      : { ...planned[at]!, ...moved, name: `${nameOf(patient)} ${nameOf(each)}` },
  )

  // A code without its system shows its level only in its record, so the document gets at least the
  // levels of all records. Levels are sets of bits.
  const level = records.reduce((bits, each) => bits | packLevel(each), 0)
  const floors = new Map([['DocumentReference', level]])
  const drafted = await draftUpdate({ ...conversion, floors }, view, labeller)
  if (drafted === undefined) return undefined

  const { stored, scope } = view.receivingChart
  const [closure] = (await findBlockedByTombstones(stored, scope, recognise(records))).values()
  const options = { format: 2, resolve: resolverOf(planned) } as const
  const allowed = await collectable(run.parts, scope, records, options)
  if (closure === undefined && allowed.length >= records.length) return drafted

  // A record would stay out, as forbidden or by a tombstone (`closure`). So only the Patient is
  // kept.
  if (closure === undefined) run.refused++
  else run.skipped[closure]++
  return { ...drafted, changed: drafted.changed.filter(({ resource }) => isPatient(resource)) }
}
