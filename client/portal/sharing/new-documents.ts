/** Finds the documents that a sharing for care leaves out, and that arrived after it was given. */
import { toHex } from '../../../primitives/bytes.ts'
import { newestOf, recordIdOf } from '../../../primitives/calls/charts/chart-log.ts'
import type { ChartEntry } from '../../../primitives/calls/charts/chart-log.ts'
import type { ChartRow } from '../../../primitives/calls/charts/chart-row.ts'
import type { Labelled } from '../../../primitives/calls/directives/condition-bits.ts'
import { decodeFlags } from '../../../primitives/calls/charts/pack-labels.ts'
import { SteleError } from '../../../primitives/error.ts'
import { getChartLog, type ChartLog } from '../../actions/get-chart-log.ts'
import { readLateRows } from '../../charts/log-tail.ts'
import { attempt } from '../../charts/own-accounts.ts'
import type { ChartResource } from '../../charts/types.ts'
import { RESOURCE_TYPE_SYSTEM } from '../../consent-choices.ts'
import { annexedTags } from '../../directives/annexes.ts'
import { actorOf } from '../../directives/choices.ts'
import { withIncluded } from '../../directives/included.ts'
import { readingUnder, tagsIn } from '../../directives/record-labels.ts'
import { requesterOf } from '../../directives/requester.ts'
import { opensNothing } from '../../directives/stored.ts'
import type { Sharer, SharerAccount } from './accounts.ts'
import { checkSharing } from './check.ts'
import type { SharingChoices } from './choices.ts'
import { arrivedAfter, mayAmendAlone, readAuthorLimits } from './include-document.ts'
import type { SharingCopy } from './include-document.ts'
import type { LeftOut } from './left-out.ts'
import type { SharedTerms, Sharing, SharingGroup } from './list.ts'

export interface LeftOutDocument extends LeftOut {
  readonly group: SharingGroup
  readonly terms: SharedTerms
  readonly arrivedMs: number
  /** `includeDocument` can open it, and nothing else would open with it. */
  readonly opensAlone: boolean
}

export interface NewLeftOut {
  /** Newest first. A document appears once for each sharing that leaves it out. */
  readonly documents: readonly LeftOutDocument[]
  /** The hospitals at which more may be left out than is listed. */
  readonly unchecked: readonly number[]
}

export interface NewDocumentOptions {
  /** Gives the patient's own reading of her whole chart. With `isOutdated`, it must read again. */
  readonly readChart: (isOutdated: boolean) => Promise<readonly ChartResource[]>
  /** Earlier documents are not listed. */
  readonly sinceMs?: number | undefined
}

const DOCUMENT_TYPES = ['DocumentReference', 'Composition', 'DiagnosticReport', 'Media', 'Binary']

const isMessage = ({ descriptor }: ChartResource): boolean =>
  descriptor.codes.some(({ system }) => system === 'urn:stele:hl7v2:message-type')

interface Arrival {
  readonly record: string
  readonly entry: ChartEntry
  readonly row: ChartLog['rows'][number]
}

/** Returns a test for the labels of a record above level N whose type may be a document. */
function restrictedDocumentTest({ tags }: SharerAccount): (labelled: Labelled) => boolean {
  const typeTags = DOCUMENT_TYPES.flatMap((value) =>
    tags ? [toHex(tags.tagOf({ kind: 'type', system: RESOURCE_TYPE_SYSTEM, value }))] : [],
  )
  return (labelled) => {
    const { confidentiality, internal } = decodeFlags(labelled.labels.flags[labelled.at]!)
    if (internal || (confidentiality !== 'R' && confidentiality !== 'V')) return false
    // Without the tag key, any record may be a document.
    return !tags || tagsIn(labelled).some((tag) => typeTags.includes(tag))
  }
}

/** Whether these rows store a record, and give it labels that pass the test. */
function storesAny(rows: readonly ChartRow[], passes: (labelled: Labelled) => boolean): boolean {
  const packs = rows.flatMap(({ change }) => (change.kind === 'pack' ? [change.value.labels] : []))
  const relabelled = rows.flatMap(({ change }) => (change.kind === 'relabel' ? [change.value] : []))
  const stored = new Set(packs.flatMap(({ keys }) => keys.map((key) => toHex(key))))
  return [...packs, ...relabelled].some((labels) =>
    labels.keys.some((key, at) => stored.has(toHex(key)) && passes({ labels, at })),
  )
}

/**
 * Lists an account's restricted documents, each with its newest version's row. It reads the whole log
 * only if its late rows have one, and lists none otherwise.
 */
async function restrictedDocuments(
  { client }: Sharer,
  at: SharerAccount,
  isLate: (row: ChartRow) => boolean,
): Promise<Arrival[]> {
  const signed = { account: at.account }
  const isRestrictedDocument = restrictedDocumentTest(at)
  const late = await readLateRows(client, at.patient, isLate, signed)
  if (!storesAny(late, isRestrictedDocument)) return []
  const { chart, rows } = await getChartLog(client, at.patient, signed)
  return chart.entries.flatMap((entry) => {
    const isRepacked = entry.original !== undefined && entry.history.length === 1
    if (entry !== newestOf(entry) || entry.state !== 'live' || isRepacked) return []
    if (!isRestrictedDocument(entry)) return []
    return [{ record: toHex(recordIdOf(chart, entry)), entry, row: rows[entry.position]! }]
  })
}

/** Selects the arrivals that came after a consent, and that it does not open. */
async function closedUnder(
  { client }: Sharer,
  { at, consent, annex }: SharingCopy,
  { grantee, purpose }: SharingChoices,
  arrivals: readonly Arrival[],
): Promise<Arrival[]> {
  const later = arrivals.filter(({ row }) => arrivedAfter(annex ?? consent, row))
  if (later.length === 0) return []
  const requester = await requesterOf(client, actorOf(grantee), { account: at.account })
  const use = { requester, purpose, timeMs: BigInt(client.nowMs()) }
  const terms = withIncluded(consent.terms, annex ? annexedTags(annex) : [])
  const judge = readingUnder(terms, [], use)
  return later.filter(({ entry }) => judge(entry) !== 'open')
}

/**
 * Looks at the sharings for treatment that the sharing steps could have made. It reads the chart only
 * if the ledger's labels show that one of them leaves out a new document. Nodes show no labels to a
 * representative with a limited level, so for him every hospital is `unchecked`.
 */
export async function findNewLeftOut(
  sharer: Sharer,
  sharing: Sharing,
  { readChart, sinceMs = 0 }: NewDocumentOptions,
): Promise<NewLeftOut> {
  const forCare = sharing.groups
    .flatMap((group) => group.terms.map((terms) => ({ group, terms })))
    .filter(({ terms }) => terms.choices?.purpose === 'TREAT' && !opensNothing(terms))
  const unchecked = new Set<number>()
  const arrivalsAt = new Map<SharerAccount, Arrival[]>()
  const copies = forCare.flatMap(({ terms }) => terms.copies)
  for (const at of new Set(copies.map((copy) => copy.at))) {
    const isLate = (row: ChartRow): boolean =>
      row.timeMs >= sinceMs &&
      copies.some((copy) => copy.at === at && arrivedAfter(copy.annex ?? copy.consent, row))
    const arrivals = await attempt(() => restrictedDocuments(sharer, at, isLate), { attempts: 1 })
    if (arrivals instanceof SteleError) unchecked.add(at.member)
    else arrivalsAt.set(at, arrivals)
  }

  const documents: LeftOutDocument[] = []
  for (const { group, terms } of forCare) {
    const choices = terms.choices!
    const arrivedMs = new Map<string, number>()
    for (const copy of terms.copies) {
      const recent = (arrivalsAt.get(copy.at) ?? []).filter(({ row }) => row.timeMs >= sinceMs)
      for (const { record, row } of await closedUnder(sharer, copy, choices, recent))
        arrivedMs.set(record, Number(row.timeMs))
    }
    if (arrivedMs.size === 0) continue

    let resources = await readChart(false)
    let check = await checkSharing(sharer, choices, resources)
    if (check.isOutdated) {
      resources = await readChart(true)
      check = await checkSharing(sharer, choices, resources)
    }
    const messages = new Set(resources.filter(isMessage).map(({ record }) => toHex(record)))
    for (const { at } of terms.copies)
      if (check.unchecked.includes(at.member)) unchecked.add(at.member)
    const amendable = new Set<string>()
    for (const copy of terms.copies) {
      const limits = await readAuthorLimits(sharer.client, copy.at)
      const mayAmend = mayAmendAlone(limits, copy, choices, { group, sharing })
      // An outdated reading may lack a record that would open with the document.
      if (mayAmend && !check.isOutdated) amendable.add(toHex(copy.at.patient))
    }
    for (const each of check.leftOut) {
      const times = each.records.flatMap((record) => arrivedMs.get(record) ?? [])
      if (each.kind !== 'documents' || times.length === 0) continue
      // The message that a record came in only repeats that record.
      if (each.alsoOpens.length > 0 && each.records.some((record) => messages.has(record))) continue
      const opensAlone =
        each.obstacle === undefined &&
        each.alsoOpens.length === 0 &&
        each.include.every(({ account }) => amendable.has(account))
      documents.push({ ...each, group, terms, arrivedMs: Math.max(...times), opensAlone })
    }
  }
  documents.sort((a, b) => b.arrivedMs - a.arrivedMs)
  return { documents, unchecked: [...unchecked] }
}
