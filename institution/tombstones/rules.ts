/**
 * The rules by which removed entries keep a resource out (docs/reference/records/tombstones.md).
 * They read only the chart's log, so an undo lifts a tombstone and a recovery has nothing to restore.
 *
 * An entry counts as removed if it was withdrawn or erased. An arrival is a
 * resource that is about to be stored, and to bar it is to keep it out. A fingerprint is a tag made
 * from a record's content or from one of its identifiers. Legacy entries have none, because they
 * are from release 0.3.0 or earlier.
 */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { textAt, valuesAt } from '../../clinical/json.ts'
import { applicationOf } from '../../clinical/origin.ts'
import { fingerprintKeyOf } from '../../custodian-api/patients/tombstone-blocks.ts'
import { coarseClass } from '../../interop/fhir/classes.ts'
import { dateFacets } from '../../interop/fhir/facets.ts'
import { mainCodings } from '../../interop/fhir/fields.ts'
import { citedIds, codeOf } from '../../interop/updates/elements.ts'
import { halvesOf, PANEL } from '../../interop/updates/halves.ts'
import {
  identityKeys,
  numberKeys,
  orderedKeys,
  orderKeys,
  originOf,
} from '../../interop/updates/keys.ts'
import { bytesToText, equalBytes } from '../../primitives/bytes.ts'
import {
  flagsOf,
  historyOf,
  newestOf,
  recordIdOf,
  tagsOf,
} from '../../primitives/calls/charts/chart-log.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { decodeFlags } from '../../primitives/calls/charts/pack-labels.ts'
import { marksOf } from '../../primitives/calls/charts/link-tags.ts'
import type { TagDictionary } from '../../privacy/tags.ts'
import { findRemovalTimeMs, everTagged } from '../charts/log-index.ts'
import { instanceOf, taggerOf, typeAndCodes, type Tagger } from '../charts/resource-entry.ts'
import type { RemovedVersion } from '../charts/version-rules.ts'
import { ageRelativeTo, ageOfCare, isDatedAfter, type Arrival } from './arrival.ts'
import { fingerprintTag, HAS_FINGERPRINTS, isOriginal, stageOf, STAGES } from './fingerprints.ts'
import { loggedLevels } from './logged-levels.ts'
import { keyed } from '../charts/tagged-chart.ts'

export type RemovalKind = RemovedVersion['state']

export interface Tombstones {
  /** Why the resource stays out, if it does. `record` is where it would be stored. */
  bars(arrival: Arrival, record?: Uint8Array): RemovalKind | undefined
  /** The packed level that the log's erased records pass on under each name, or 0. */
  levels(names: readonly string[]): number[]
}

/** The fingerprints of these tell a correction from a repeat. */
const CORRECTED_TYPES = ['Observation', 'DiagnosticReport', 'DocumentReference', 'Specimen']

const isRemoved = ({ state }: ChartEntry): boolean => state !== 'live'

const hasTag = (entry: ChartEntry, tag: Uint8Array): boolean =>
  tagsOf(entry).some((each) => equalBytes(each, tag))

/**
 * Whether equal content means the same event. With no time and no number, the same words may be a
 * new statement, as of an allergy found again.
 */
const isOneEvent = ({ type, date, updated, identifiers, isConverted }: Arrival): boolean =>
  type === 'Binary' || isConverted || date !== undefined || updated !== '' || identifiers.length > 0

/** The withdrawn and erased records of a chart that is still in use. */
export class RemovedRecords implements Tombstones {
  readonly #log: ChartLog
  readonly #key: Uint8Array
  readonly #tagOf: Tagger
  /** Type → its removed entries without fingerprints. */
  readonly #legacyByType = new Map<string, ChartEntry[]>()

  constructor(log: ChartLog, tags: TagDictionary) {
    this.#log = log
    this.#key = fingerprintKeyOf(tags)
    this.#tagOf = taggerOf(tags)
  }

  bars(arrival: Arrival, record?: Uint8Array): RemovalKind | undefined {
    // The version rules know more about the record's own versions, and let a correction in. So most
    // rules here pass over those versions.
    const isOwnVersion = (entry: ChartEntry): boolean =>
      !arrival.isConverted && record !== undefined && equalBytes(this.#recordOf(entry), record)
    const appliesHere = (entry: ChartEntry): boolean =>
      !arrival.isMoved || !this.#wasMisplaced(entry)
    // A match by anything but content bars the arrival only if that is not dated after the removal.
    const barsUnlessNewer = (entry: ChartEntry): boolean =>
      appliesHere(entry) &&
      !isOwnVersion(entry) &&
      !isDatedAfter(arrival, this.#removalTimeMs(entry))
    const barsItsFile = (citer: ChartEntry): boolean =>
      appliesHere(citer) && (arrival.isLoneFile || !this.#mayBeCorrected(citer))

    const barsByContent = (entry: ChartEntry): boolean =>
      entry.state === 'erased' || !isOwnVersion(entry)

    // Each line is one rule, and the first that finds a removed entry decides.
    const barringEntry =
      this.#removedWithSameContent(arrival).filter(appliesHere).find(barsByContent) ??
      this.#removedCiters(arrival).find(barsItsFile) ??
      this.#withIdentifier(arrival).find(barsUnlessNewer) ??
      this.#mergedFrom(arrival).find(barsUnlessNewer) ??
      this.#respelledOrders(arrival).find(barsUnlessNewer) ??
      this.#closedPrescriptions(arrival).find(barsUnlessNewer) ??
      this.#closedVisits(arrival).find(barsUnlessNewer) ??
      this.#erasedVersions(arrival, record).find(barsUnlessNewer) ??
      this.#alikeWithoutFingerprints(arrival).find(barsUnlessNewer)
    return barringEntry === undefined ? undefined : this.#removalKindOf(barringEntry)
  }

  levels(names: readonly string[]): number[] {
    return loggedLevels(this.#log, { fingerprintKey: this.#key, tagOf: this.#tagOf }, names)
  }

  /** Lists the removed entries that the arrival repeats, and neither corrects nor states anew. */
  #removedWithSameContent(arrival: Arrival): ChartEntry[] {
    return this.#withFingerprint(arrival.content)
      .filter(isRemoved)
      .filter((entry) => !this.#isCorrectedBy(entry, arrival))
      .filter((entry) => isOneEvent(arrival) || !this.#mayBeCorrected(entry))
  }

  /**
   * The removed records that were merged from several messages, of which this may be one. No
   * version of such a record has the content or the id that the later message gives alone.
   */
  #mergedFrom(arrival: Arrival): ChartEntry[] {
    const { type, json, date, updated } = arrival
    if (originOf(json) !== 'message' || CORRECTED_TYPES.includes(type)) return []
    const isOrder = type.endsWith('Request')
    const tags = identityKeys(json).map((key) => this.#tagOf(keyed(`${type} ${key}`)))
    const isSameRecord = (entry: ChartEntry): boolean => {
      if (!isOrder) return this.#isAlike(entry, arrival)
      // A pharmacy has its own codes, and gives each drug a number beside the prescriber's. So a
      // prescription also matches by both numbers, whatever its code.
      const hasBothNumbers = tags.length > 1 && tags.every((tag) => hasTag(entry, tag))
      return this.#hasCode(entry, arrival) || (type === 'MedicationRequest' && hasBothNumbers)
    }
    // An order's date is that of its last change, and the caller compares it. Any other correction
    // shows only in its message's time, so that is compared here.
    const isDatedOrder = isOrder && date !== undefined
    const isOld = (entry: ChartEntry): boolean =>
      isDatedOrder || ageRelativeTo(updated, this.#removalTimeMs(entry)) !== 'after'
    return tags
      .flatMap((tag) => everTagged(this.#log, tag))
      .filter((entry) => entry.history.length > 1 && isRemoved(newestOf(entry)))
      .filter((entry) => entry.reason !== 'duplicate' && isSameRecord(entry) && isOld(entry))
  }

  /**
   * Lists the orders that were erased or were another patient's, and have the arrival's drug or test
   * and its number in any spelling.
   */
  #respelledOrders({ type, json }: Arrival): ChartEntry[] {
    return orderedKeys(json)
      .flatMap((key) => everTagged(this.#log, this.#tagOf(keyed(`${type} ${key}`))))
      .map(newestOf)
      .filter((entry) => this.#isClosedForGood(entry))
  }

  /**
   * Lists the prescriptions that a message's dispense fills, if all were erased or were another
   * patient's. Release 0.5.0 kept such a message only as a document, so nobody could close the
   * dispense with them. A number's other spellings count only if its own finds nothing.
   */
  #closedPrescriptions({ type, json }: Arrival): ChartEntry[] {
    if (type !== 'MedicationDispense' || originOf(json) !== 'message') return []
    const identifier = valuesAt(json, 'authorizingPrescription.identifier')
    const cited = { ...json, resourceType: 'MedicationRequest', identifier }
    const withKeys = (keys: readonly string[]): ChartEntry[] =>
      keys
        .flatMap((key) => everTagged(this.#log, this.#tagOf(keyed(`MedicationRequest ${key}`))))
        .map(newestOf)
    const exact = withKeys(numberKeys(cited))
    const prescriptions = exact.length > 0 ? exact : withKeys(orderKeys(cited))
    return prescriptions.every((each) => this.#isClosedForGood(each)) ? prescriptions : []
  }

  /**
   * Lists the visit of a message's Flag, if it was erased or was another patient's. Release 0.5.0
   * made no Flag of such a message, so nobody could close it with the visit.
   */
  #closedVisits({ type, json }: Arrival): ChartEntry[] {
    if (type !== 'Flag' || originOf(json) !== 'message') return []
    const visits = citedIds(json, 'encounter')
      .flatMap((id) => everTagged(this.#log, this.#tagOf(instanceOf(`Encounter/${id}`))))
      .map(newestOf)
    const closed = visits.filter((each) => this.#isClosedForGood(each))
    // A visit that was moved away may have been moved back.
    if (visits.every(isRemoved)) return closed
    return closed.filter((each) => this.#removalKindOf(each) === 'erased')
  }

  /** Whether an entry was erased, or withdrawn as another patient's. */
  #isClosedForGood(entry: ChartEntry): boolean {
    return isRemoved(entry) && !this.#mayBeCorrected(entry)
  }

  /**
   * Lists the records that cite a stored copy of this Binary, if all are removed. A stored file
   * goes with the last record that cites it, although its own entry lives.
   */
  #removedCiters({ type, content }: Arrival): ChartEntry[] {
    if (type !== 'Binary') return []
    const citers = this.#withFingerprint(content)
      .flatMap((file) => marksOf(file)?.citedBy ?? [])
      .flatMap((tag) => everTagged(this.#log, tag))
    return citers.every(isRemoved) ? citers : []
  }

  /**
   * Lists the record's own erased versions with the same code and day. A later message about an
   * erased result, such as its final value, has a new `meta.lastUpdated` but is no new care.
   */
  #erasedVersions(arrival: Arrival, record: Uint8Array | undefined): ChartEntry[] {
    const recordHistory = record === undefined ? [] : historyOf(this.#log.chart, record)
    // A moved record has another name in each chart but keeps its id, so it is found by that.
    const name = instanceOf(`${arrival.type}/${arrival.json['id']}`)
    const versions = arrival.isMoved ? everTagged(this.#log, this.#tagOf(name)) : recordHistory
    return versions.filter(
      (entry) => this.#removalKindOf(entry) === 'erased' && this.#isAlike(entry, arrival),
    )
  }

  /**
   * Whether the entry was withdrawn as another patient's, or as a duplicate. Such a withdrawal says
   * nothing against the record itself, so its visit can bring it back.
   */
  #wasMisplaced(entry: ChartEntry): boolean {
    const isMisfiled = entry.reason === 'wrong-patient' || entry.reason === 'duplicate'
    return isMisfiled && this.#removalKindOf(entry) === 'withdrawn'
  }

  /** A withdrawal for any other reason than the wrong patient leaves room for a correction. */
  #mayBeCorrected(entry: ChartEntry): boolean {
    return this.#removalKindOf(entry) === 'withdrawn' && entry.reason !== 'wrong-patient'
  }

  /**
   * Whether the arrival corrects a withdrawn entry, by a later status or a new file. A fingerprint
   * ignores a result's status and flags, and which file a letter cites.
   */
  #isCorrectedBy(entry: ChartEntry, { json, files }: Arrival): boolean {
    if (!this.#mayBeCorrected(entry)) return false
    if (STAGES.indexOf(stageOf(json)) > STAGES.indexOf(this.#storedStageOf(entry))) return true
    if (files === undefined) return false
    return files().some(({ content }) => this.#withFingerprint(content).length === 0)
  }

  /** Reads a result's stage from its entry's tags. An entry without such a tag is final. */
  #storedStageOf(entry: ChartEntry): (typeof STAGES)[number] {
    return STAGES.find((stage) => hasTag(entry, fingerprintTag(this.#key, stage))) ?? 'final'
  }

  /**
   * Lists the entries with one of the arrival's identifiers that were erased, or were another
   * patient's.
   */
  #withIdentifier(arrival: Arrival): ChartEntry[] {
    return arrival.identifiers.flatMap((identifier) => {
      const entries = this.#withFingerprint(identifier)
      // All results of an order may bear its number, and documents repeat the ids of templates. So
      // if the identifier may be shared, the code and the day must agree too.
      const mayBeShared = arrival.isConverted || !entries.map(newestOf).every(isRemoved)
      return entries
        .filter(isRemoved)
        .filter((entry) => !this.#mayBeCorrected(entry))
        .filter((entry) => arrival.type !== 'Observation' || this.#hasCode(entry, arrival))
        .filter((entry) => !mayBeShared || this.#isAlike(entry, arrival))
    })
  }

  /**
   * Matches removed records of release 0.3.0 and earlier by type, code and day. This is a guess,
   * which `meta.lastUpdated` can overrule.
   */
  #alikeWithoutFingerprints(arrival: Arrival): ChartEntry[] {
    const { type, json, codes, date, updated, isConverted } = arrival
    // No application wrote these records, and a refusal would confirm its guess at an erased code.
    // So an application's write matches none.
    if (type === 'Binary' || applicationOf(json) !== undefined) return []
    if (isOriginal(json)) return this.#alikeDocuments(arrival)
    const mayOverrule = !isConverted || (codes.length === 0 && date === undefined)
    const isOverruled = (entry: ChartEntry): boolean =>
      mayOverrule && ageRelativeTo(updated, this.#removalTimeMs(entry)) === 'after'
    return this.#listLegacyRemoved(type).filter(
      (entry) => this.#isAlike(entry, arrival) && !isOverruled(entry),
    )
  }

  /**
   * Makes that guess for a C-CDA document. A message has one id in every release, but that of a
   * C-CDA document changes with its converter.
   */
  #alikeDocuments(arrival: Arrival): ChartEntry[] {
    if (originOf(arrival.json) !== 'document') return []
    const created = textAt(arrival.json, 'content.attachment.creation')
    return this.#listLegacyRemoved(arrival.type).filter(
      (entry) =>
        this.#isAlike(entry, arrival) &&
        ageRelativeTo(created, this.#removalTimeMs(entry)) !== 'after',
    )
  }

  /** Lists a type's legacy entries that were erased, or withdrawn other than as duplicates. */
  #listLegacyRemoved(type: string): ChartEntry[] {
    if (!this.#legacyByType.has(type)) {
      const marker = fingerprintTag(this.#key, HAS_FINGERPRINTS)
      const entries = everTagged(this.#log, this.#tagOf(typeAndCodes(type, [])[0]!))
        .filter(
          (entry) => entry.state === 'erased' || (isRemoved(entry) && entry.reason !== 'duplicate'),
        )
        .filter((entry) => lacksFingerprints(entry, marker))
      this.#legacyByType.set(type, entries)
    }
    return this.#legacyByType.get(type)!
  }

  /** Whether the entry has a code and the day of the resource, as far as that has any. */
  #isAlike(entry: ChartEntry, arrival: Arrival): boolean {
    const { date } = arrival
    return (
      this.#hasCode(entry, arrival) &&
      (date === undefined || hasTag(entry, this.#tagOf(dateFacets(date)[0]!)))
    )
  }

  /** Whether the entry has one of the arrival's codes. An arrival without codes matches any. */
  #hasCode(entry: ChartEntry, { type, codes, json }: Arrival): boolean {
    // Release 0.3.0 stored each half of a blood pressure under its own code, so those codes count
    // too.
    const components = codeOf(json) === PANEL ? halvesOf(json) : []
    const all = [...codes, ...components.flatMap((component) => mainCodings(type, component))]
    const codeTags = typeAndCodes(type, all).slice(1).map(this.#tagOf)
    return codeTags.length === 0 || codeTags.some((tag) => hasTag(entry, tag))
  }

  #withFingerprint(text: string): readonly ChartEntry[] {
    return everTagged(this.#log, fingerprintTag(this.#key, text))
  }

  #recordOf(entry: ChartEntry): Uint8Array {
    return recordIdOf(this.#log.chart, entry)
  }

  /** When the entry's record was removed. If the log has no time, no arrival counts as later. */
  #removalTimeMs(entry: ChartEntry): number {
    return findRemovalTimeMs(this.#log, this.#recordOf(entry)) ?? Infinity
  }

  /**
   * Says whether a removed entry counts as erased or as withdrawn. The log shows an entry whose
   * erasure waits as withdrawn.
   */
  #removalKindOf(entry: ChartEntry): RemovalKind {
    if (entry.state === 'erased') return 'erased'
    const { waiting: recordsAwaitingErasure, isClosed: chartAwaitsErasure } = this.#log.chart
    if (chartAwaitsErasure) return 'erased'
    return recordsAwaitingErasure.has(bytesToText(this.#recordOf(entry))) ? 'erased' : 'withdrawn'
  }
}

/**
 * Whether a resource was stored before imports gave fingerprints. Plain files and device readings
 * are not labelled by day, and have no marker in any release.
 */
function lacksFingerprints({ pack: { labels } }: ChartEntry, marker: Uint8Array | null): boolean {
  const hasMarker = marker !== null && labels.tags.some((tag) => equalBytes(tag, marker))
  return labels.kinds.includes('day') && !hasMarker
}

/** A chart of the same person that was erased altogether. Only its fingerprints can still be read. */
export class ErasedChart implements Tombstones {
  readonly erasedMs: number
  readonly #log: ChartLog
  readonly #key: Uint8Array | null
  readonly #barsByAge: boolean
  #legacyClasses: ReadonlySet<string> | undefined

  /** Without `barsByAge`, only the chart's own records stay out, and not all data of its time. */
  constructor(log: ChartLog, key: Uint8Array | null, erasedMs: number, barsByAge: boolean) {
    this.#log = log
    this.#key = key
    this.erasedMs = erasedMs
    this.#barsByAge = barsByAge
  }

  bars(arrival: Arrival): RemovalKind | undefined {
    if (this.#hasErasedFingerprint(arrival)) return 'erased'
    return this.#barsByAge && this.#isOld(arrival) ? 'erased' : undefined
  }

  /**
   * Whether the chart held the arrival's content. An identifier counts too, unless the arrival is
   * dated after the erasure.
   */
  #hasErasedFingerprint(arrival: Arrival): boolean {
    const key = this.#key
    if (key === null) return false
    const identifiers = isDatedAfter(arrival, this.erasedMs) ? [] : arrival.identifiers
    return [arrival.content, ...identifiers].some(
      (text) => everTagged(this.#log, fingerprintTag(key, text)).length > 0,
    )
  }

  get account(): Uint8Array {
    return this.#log.chart.subject
  }

  levels(names: readonly string[]): number[] {
    return loggedLevels(this.#log, { fingerprintKey: this.#key }, names)
  }

  /**
   * Whether the resource is from before the erasure. What tells nothing of its age counts as new
   * only if a fingerprint would have caught it.
   */
  #isOld(arrival: Arrival): boolean {
    if (arrival.type === 'Binary') return false
    const careAge = ageOfCare(arrival, this.erasedMs)
    if (careAge === 'before' || careAge === 'after') return careAge === 'before'
    const updateAge = ageRelativeTo(arrival.updated, this.erasedMs)
    if (updateAge !== 'unknown') return updateAge === 'before'
    return (
      this.#log.originals > 0 || this.#hadLegacyRecords(coarseClass(arrival.type, arrival.json))
    )
  }

  #hadLegacyRecords(recordClass: string): boolean {
    const marker = this.#key && fingerprintTag(this.#key, HAS_FINGERPRINTS)
    this.#legacyClasses ??= new Set(
      this.#log.chart.entries
        .filter((entry) => lacksFingerprints(entry, marker))
        .map((entry) => decodeFlags(flagsOf(entry)).class),
    )
    return this.#legacyClasses.has(recordClass)
  }
}
