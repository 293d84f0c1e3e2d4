/**
 * Places the resources that name no patient, such as a Medication or a Provenance, by the resources
 * that they are linked with.
 */
import { isCopyable } from '../../../../interop/fhir/copyable.ts'
import { asObject, asText, valuesAt, type JsonObject } from '../../../../interop/fhir/json.ts'
import { fitsDisplay, personOf } from '../../../../interop/fhir/person.ts'
import { SUBJECT_FIELDS } from '../../../../interop/fhir/subjects.ts'
import { PROVIDER_TYPES, SHARED_TYPES } from '../../../../interop/labels/elements.ts'
import type { Refusal } from '../../../core/refusal.ts'
import type { RefusalsByWrite } from '../shared/outcome.ts'
import { noPatient } from '../shared/refusals.ts'
import type { PlacedWrite } from '../shared/targets.ts'
import type { Write } from '../shared/write.ts'
import type { ChartFinderParts, FoundCharts } from './finder-types.ts'

/** Whether several patients' records can cite one resource of this type. */
export const isShared = (type: string): boolean =>
  SHARED_TYPES.has(type) || PROVIDER_TYPES.has(type)

const mayHaveCopies = ({ type, resource }: Write): boolean => isShared(type) || isCopyable(resource)

/** The references that say whom a resource is about. */
export const subjectsOf = (resource: JsonObject): JsonObject[] =>
  SUBJECT_FIELDS.flatMap((field) => valuesAt(resource, field))
    .map(asObject)
    .filter((value) => value !== undefined)

const referencesOf = ({ links }: PlacedWrite): string[] =>
  links.flatMap(({ target }) => asText(target['reference']) ?? [])

/** Finds charts for the writes that have none yet, and refuses those that need one and fit none. */
export async function placeByLinks(
  all: readonly PlacedWrite[],
  parts: ChartFinderParts,
): Promise<FoundCharts> {
  const unplaced = all.filter(
    ({ write, chartAccounts }) => chartAccounts.size === 0 && !parts.refusals.has(write),
  )
  if (unplaced.length === 0) return { placed: all, refusals: parts.refusals }
  return new CitationGraph(all, unplaced, parts).placeAll()
}

/** The citations among a request's writes. A cited write goes to the charts of those that cite it. */
class CitationGraph {
  readonly #allWrites: readonly PlacedWrite[]
  readonly #parts: ChartFinderParts
  /** For each write, the writes that it cites. */
  readonly #citations = new Map<PlacedWrite, PlacedWrite[]>()
  /** The charts found so far for each write that began without any. */
  readonly #chartsFound: ReadonlyMap<PlacedWrite, Set<string>>
  /** The account of the request's patient, if it is about exactly one. */
  readonly #onlyPatient: string | undefined

  constructor(
    all: readonly PlacedWrite[],
    unplaced: readonly PlacedWrite[],
    parts: ChartFinderParts,
  ) {
    this.#allWrites = all
    this.#parts = parts
    this.#chartsFound = new Map(unplaced.map((each) => [each, new Set()]))
    const byWrite = new Map<Write | undefined, PlacedWrite>(all.map((each) => [each.write, each]))
    for (const each of all) {
      const cited = referencesOf(each).flatMap((name) => byWrite.get(parts.bundle.find(name)) ?? [])
      this.#citations.set(each, cited)
    }
    const patients = new Set(all.flatMap(({ chartAccounts }) => [...chartAccounts]))
    patients.delete(parts.institutionChart)
    this.#onlyPatient = patients.size === 1 ? [...patients][0] : undefined
  }

  /** Places the writes in three passes: by what cites them, by their own links, and by default. */
  async placeAll(): Promise<FoundCharts> {
    for (const each of this.#allWrites) this.#spreadFrom(each)
    for (const each of this.#chartsFound.keys()) await this.#placeByOwnLinks(each)
    for (const each of this.#chartsFound.keys()) this.#placeByDefault(each)
    const placed = this.#allWrites.map((each) => ({ ...each, chartAccounts: this.#chartsOf(each) }))
    return { placed, refusals: this.#findRefusals() }
  }

  /** Gives a write's charts to the unplaced writes that it cites, directly or through others. */
  #spreadFrom(start: PlacedWrite): void {
    const queue = [start]
    // The loop also visits what it adds, so the charts pass along chains of citations.
    for (const citing of queue) {
      for (const cited of this.#citations.get(citing)!) {
        const charts = this.#chartsFound.get(cited)
        if (charts === undefined) continue
        const countBefore = charts.size
        this.#addPatientCharts(cited, this.#chartsOf(citing))
        if (charts.size > countBefore) queue.push(cited)
      }
    }
  }

  /** Places a write by its stored version, or by the records that it cites. */
  async #placeByOwnLinks(each: PlacedWrite): Promise<void> {
    const { bundle, lookups } = this.#parts
    const { type, id, inExport } = each.write
    const charts = this.#chartsOf(each)
    // An import brings a shared line only to a chart that cites it, if only by an identifier or a
    // URL. So it goes to the request's patient.
    if (inExport && mayHaveCopies(each.write)) this.#addPatientCharts(each, [this.#onlyPatient])
    const isInCatalogue = each.unfiled !== undefined && type !== 'Binary'
    if (isInCatalogue) return
    if (charts.size === 0 && id !== undefined)
      this.#addPatientCharts(each, [await lookups.chartOf(type, id)])
    // Otherwise it goes with what it cites, as a Provenance belongs with its targets.
    if (charts.size === 0 && !isShared(type)) {
      for (const cited of this.#citations.get(each)!)
        this.#addPatientCharts(each, this.#chartsOf(cited))
      for (const reference of referencesOf(each)) {
        const [, citedType, citedId] = /^(\w+)\/([^/]+)/.exec(bundle.relative(reference)) ?? []
        if (citedId !== undefined && bundle.find(reference) === undefined)
          this.#addPatientCharts(each, [await lookups.chartOf(citedType!, citedId)])
      }
    }
    if (charts.size > 0) this.#spreadFrom(each)
  }

  /** Places a write that no link has placed with the request's only patient, or the institution. */
  #placeByDefault(each: PlacedWrite): void {
    const { write, unfiled } = each
    const charts = this.#chartsFound.get(each)!
    // A subject that is given in another way may be another person, so only a write without any
    // gets the default.
    if (charts.size === 0 && subjectsOf(write.resource).length === 0 && unfiled === undefined)
      this.#addPatientCharts(each, [this.#onlyPatient])
    // A later check refuses this provider if it inherits a label after all.
    if (charts.size === 0 && PROVIDER_TYPES.has(write.type) && this.#parts.isUnlabelled(write))
      charts.add(this.#parts.institutionChart)
  }

  /**
   * Refuses each write that names another person than its chart's, has several charts but cannot be
   * copied, or has none and may not be stored without one.
   */
  #findRefusals(): RefusalsByWrite {
    const refusals = new Map(this.#parts.refusals)
    const cited = new Set([...this.#citations.values()].flat())
    const patients = this.#allWrites.filter(({ write }) => write.type === 'Patient')
    for (const [each, charts] of this.#chartsFound) {
      const { write } = each
      const contradicts = ({ chartAccounts: [account], write: patient }: PlacedWrite): boolean =>
        charts.has(account!) && namesAnother(write, patient)
      if (patients.some(contradicts)) {
        refusals.set(write, noPatient('its subject names another person than the patient'))
      } else if (charts.size > 1 && !mayHaveCopies(write)) {
        refusals.set(write, noPatient('the resource is linked with more than one patient'))
      } else if (charts.size === 0) {
        const hasSubject = subjectsOf(write.resource).length > 0
        // An upload that only the institution chart or the catalogue cites would expire under them.
        const wouldExpire = write.type === 'Binary' && cited.has(each)
        if (hasSubject || wouldExpire || !this.#parts.mayStandAlone(write, refusals))
          refusals.set(write, refersToNoPatient(write))
      }
    }
    return refusals
  }

  #chartsOf(each: PlacedWrite): ReadonlySet<string> {
    return this.#chartsFound.get(each) ?? each.chartAccounts
  }

  #addPatientCharts(each: PlacedWrite, accounts: Iterable<string | undefined>): void {
    for (const account of accounts) {
      if (account && account !== this.#parts.institutionChart)
        this.#chartsFound.get(each)!.add(account)
    }
  }
}

/** Whether a subject that is only a name does not fit this Patient. */
function namesAnother({ resource }: Write, patient: Write): boolean {
  return subjectsOf(resource).some(({ reference, type = 'Patient', display }) => {
    if (reference !== undefined || type !== 'Patient' || typeof display !== 'string') return false
    const person = personOf(patient.resource)
    return person.names.length > 0 && !fitsDisplay(display, person)
  })
}

/** Names a write's type, with the reason why it needs a patient if others of that type do not. */
function describeType({ type, isPersonal }: Write): string {
  if (isPersonal) return `${type}, which may be an implant or a patient's own,`
  return PROVIDER_TYPES.has(type) ? `labelled ${type}` : type
}

const refersToNoPatient = (write: Write): Refusal =>
  noPatient(
    `this ${describeType(write)} refers to no patient; give its subject as Patient/ID, contain it, ` +
      'or send it in one transaction with a resource that refers to it',
  )
