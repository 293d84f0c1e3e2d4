/**
 * Applies a converted message or document to a chart.
 * docs/reference/interfaces/updates.md has the rules.
 */
import { textAt, valuesAt } from '../../clinical/json.ts'
import { groupBy } from '../../primitives/group-by.ts'
import type { Conversion } from '../conversion.ts'
import { parseWithDecimals } from '../fhir/decimals.ts'
import { linksOf } from '../fhir/links.ts'
import { isDocumentOnly } from '../fhir/originals.ts'
import { ChartDraft, isMarked, type Item } from './draft.ts'
import { findQuoted, mayRepeatOlder, replaceQuotes, withEarliestEvent } from './echoes.ts'
import { idOf, msOf, typeOf, valueOf } from './elements.ts'
import { withoutEventTime } from './event-time.ts'
import { identityForm } from './identity-form.ts'
import { identify } from './identity.ts'
import { identityKeys, isFixed, numberKeys } from './keys.ts'
import { settleList } from './lists.ts'
import { mergeVersion, stampOf } from './merge.ts'
import { amendRequest, settleMembers, settleRequest, targetsOf } from './orders.ts'
import { linkParents, withdrawChildren } from './parents.ts'
import { mergePatient } from './patient.ts'
import { identifyResults } from './results.ts'
import { withTimelines } from './returns.ts'
import { seriesKeys } from './series.ts'
import { digestOf, withState } from './state.ts'
import { hasClosedPart } from './texts.ts'
import { compareStamps, isFinal, rankOf } from './versions.ts'
import type { ChartView, Resource, Update } from './view.ts'

/** From a converter's id to the id of the record. */
type Ids = Map<string, string>

/** All but these messages only quote the results that they carry. */
const REPORTING_TYPES = /^(?:ORU|OUL|RAS|VXU)$/

/** The Patient continues the last one that the view lists. */
export async function applyUpdate(conversion: Conversion, view: ChartView): Promise<Update> {
  const bundle = parseWithDecimals(new TextDecoder().decode(conversion.bundle))
  const incoming = valuesAt(bundle, 'entry.resource') as Resource[]
  const patient = incoming.find((each) => typeOf(each) === 'Patient')
  if (patient === undefined) return { resources: incoming, unchanged: [], warnings: [] }
  const patients = await view.all('Patient')
  const draft = new ChartDraft(view, [patient, ...patients])
  const source = { time: conversion.recorded, ...conversion.patient }
  const known = patients.at(-1)
  const id = idOf(known ?? patient) ?? idOf(patient)
  const ids: Ids = new Map([[idOf(patient), id]])
  draft.put({ ...mergePatient(known, patient, source), id }, known)

  const isMessage = conversion.type !== 'CDA'
  const sent: Item[] = []
  for (const resource of incoming.filter((each) => !isFixed(each))) {
    const item = itemOf(resource, conversion)
    const targets = isMessage ? await targetsOf(draft, item) : []
    if (targets.length === 0) sent.push(item)
    for (const target of targets) {
      ids.set(idOf(resource), idOf(target))
      amendRequest(draft, target, item)
      await settleRequest(draft, target)
    }
  }
  const items = await identifyAll(draft, withTimelines(sent, conversion), ids)
  for (const item of items) merge(draft, item, ids)
  const members = groupBy(items, ({ state }) => state.group)
  for (const item of isMessage ? items : []) {
    const type = typeOf(item.resource)
    if (type.endsWith('Request')) await settleRequest(draft, item.resource)
    if (type === 'DiagnosticReport' || type === 'Immunization')
      await settleMembers(draft, item, members.get(digestOf(idOf(item.resource))) ?? [])
  }
  await linkParents(draft, items)
  await withdrawChildren(draft, items)
  for (const item of items) markDoubts(draft, item)
  for (const list of groupBy(items, ({ resource }) => typeOf(resource)).values())
    await settleList(draft, list)
  for (const each of incoming.filter((one) => one !== patient && isFixed(one))) {
    const [stored] = await draft.get(typeOf(each), [idOf(each)])
    relink(each, ids)
    // A resend from narrower scopes lists no record, and must not undo the stored original's links.
    draft.put(stored && isDocumentOnly(each) ? stored : each, stored)
  }
  return draft.finish()
}

function itemOf(converted: Resource, conversion: Conversion): Item {
  const hints = conversion.hints?.get(idOf(converted)) ?? {}
  const { name, subId, setId, keepsSetIds, isProse, text } = hints
  const isReported = hints.parent !== undefined || typeOf(converted) === 'DiagnosticReport'
  const role = hints.role ?? (isReported ? 'statement' : undefined)
  const stamp = {
    ...(role && hints.idParts && { role, by: digestOf(JSON.stringify(hints.idParts[0])) }),
    rank: rankOf(converted),
    occurred: msOf(hints.occurred),
    recorded: msOf(hints.recorded ?? conversion.recorded),
    sent: msOf(textAt(converted, 'meta.lastUpdated')),
  }
  const isMember = name !== undefined && (hints.parent || typeOf(converted) === 'Observation')
  const state = {
    // Outside a report, results are compared with those that differ only in their ordinal.
    ...(isMember
      ? { group: digestOf(name.replace(/\d+$/, '')), setId, keepsSetIds, isProse, text }
      : { name: name && digestOf(name), sender: digestOf(conversion.sender.name) }),
    subId: subId ? digestOf(subId) : undefined,
    ...(isMember && !REPORTING_TYPES.test(conversion.type) && { isQuote: true }),
    ...(typeOf(converted) === 'DiagnosticReport' && isFinal(stamp.rank) && { wasFinal: true }),
  }
  const isSnapshot =
    conversion.sender.snapshots && name !== undefined && !hints.isPartial && !hints.cancels
  return { resource: withState(converted, {}), hints, stamp, state, isSnapshot }
}

/**
 * Returns the items that are to be merged, which a mere quote is not. A converter lists what is cited
 * before what cites it, but a result's identity needs its report's.
 */
async function identifyAll(draft: ChartDraft, items: readonly Item[], ids: Ids): Promise<Item[]> {
  const leftOut = new Set<Item>()
  const place = async (item: Item): Promise<void> => {
    const { resource, stored } = item
    ids.set(idOf(resource), stored ? idOf(stored) : await draft.freeId(resource, seriesKeys(item)))
    if (stored) draft.taken.add(idOf(stored))
  }
  const keys = items.flatMap(({ resource }) => [
    ...new Set([...numberKeys(resource), ...identityKeys(resource)]),
  ])
  const uses = groupBy(keys, (key) => key)
  const independent = new Map(
    items.flatMap((item) => (item.state.group ? [] : [[idOf(item.resource), item]])),
  )
  for (const item of independent.values()) {
    relink(item.resource, ids)
    // An entry without an id is known by what it says.
    if (!item.resource['identifier'])
      item.state.name ??= digestOf(
        JSON.stringify({ ...identityForm(item.resource), id: 0, meta: 0, subject: 0, patient: 0 }),
      )
    await identify(draft, item, (key) => (uses.get(key)?.length ?? 0) > 1)
    if (item.stored) item.isCreator = draft.idsOf(item).includes(idOf(item.stored))
    await place(item)
  }
  const members = items.filter(({ state }) => state.group)
  for (const [key, group] of groupBy(members, ({ hints, state }) => hints.parent ?? state.group!)) {
    const parent = independent.get(key)
    if (parent) for (const { state } of group) state.group = digestOf(ids.get(key)!)
    for (const item of group) if (await hasClosedPart(draft, item)) leftOut.add(item)
    const open = group.filter((item) => !leftOut.has(item))
    await identifyResults(draft, open, parent)
    for (const item of open) {
      if (parent && item.hints.source) item.state.report = ids.get(key)
      const quoted = await findQuoted(draft, item)
      if (quoted) {
        ids.set(idOf(item.resource), idOf(quoted))
        draft.put(withEarliestEvent(draft.current(quoted), item.resource), quoted)
        leftOut.add(item)
      } else {
        if (await mayRepeatOlder(draft, item, members))
          item.resource = withoutEventTime(item.resource)
        await replaceQuotes(draft, item)
        await place(item)
      }
    }
  }
  return items.filter((item) => !leftOut.has(item))
}

function merge(draft: ChartDraft, item: Item, ids: Ids): void {
  const { stored } = item
  const type = typeOf(item.resource)
  relink(item.resource, ids)
  item.resource = { ...item.resource, id: ids.get(idOf(item.resource)) }
  const merged = mergeVersion(stored && draft.current(stored), item)
  draft.put(merged, stored)
  const last = stored && stampOf(stored, valueOf(item.resource) ? 'value' : 'status')
  if (last && compareStamps(item.stamp, last) < 0)
    draft.warnings.add(
      `the chart has a newer version of one ${type} or more, so only gaps were filled`,
    )
}

function markDoubts(draft: ChartDraft, { resource, doubts = [] }: Item): void {
  const type = typeOf(resource)
  const merged = draft.current(resource)
  if (doubts.length > 0)
    draft.warnings.add(
      `two ${type} records may be versions of each other; both are kept and marked`,
    )
  if (doubts.length > 0 || isMarked(merged))
    for (const each of [merged, ...doubts]) draft.mark(each)
}

/** Points references at the records, in place. */
function relink(resource: Resource, ids: Ids): void {
  const point = (target: object, key: string): void => {
    const id = ids.get(textAt(target, key).slice('urn:uuid:'.length))
    // A record may have the id that the converter gave to another resource, so each changes once.
    if (id && !Object.isFrozen(target))
      Object.freeze(Object.assign(target, { [key]: `urn:uuid:${id}` }))
  }
  for (const { target } of linksOf(resource)) point(target, 'reference')
  for (const form of valuesAt(resource, 'presentedForm')) point(form as object, 'url')
}
