/** Finds all that belongs to one visit among a patient's current records. */
import { textAt } from '../../clinical/json.ts'
import { isWrittenByClinician } from '../../clinical/order-marks.ts'
import { applicationOf, isFromPatientsApplication } from '../../clinical/origin.ts'
import { valuesAt } from '../../interop/fhir/json.ts'
import { linksOf } from '../../interop/fhir/links.ts'
import { isClinicalType, listedIn } from '../../interop/fhir/originals.ts'
import { localName } from '../../interop/fhir/references.ts'
import { parseSearch, type Identifier } from '../../interop/fhir/search.ts'
import { idOf, numberOf, numbersOf, typeOf } from '../../interop/updates/elements.ts'
import { digestOf, stateOf } from '../../interop/updates/state.ts'
import type { Resource } from '../../interop/updates/view.ts'
import { toHex } from '../../primitives/bytes.ts'
import { memoize } from '../../primitives/memoize.ts'
import type { Current, CurrentChart } from './current-chart.ts'
import { nameOf } from './working-view.ts'
import { isMessage, isOfPerson, visitNumbersIn } from './move-excerpts.ts'
import { isSameVisit, visitName } from './move-notes.ts'

export type Stored = Current & { readonly chart: CurrentChart }

const VISIT_PATHS = ['encounter', 'context', 'context.encounter']
/** The elements that tie a record to the order, report or document of which it is a part. */
const TIES =
  /^(?:basedOn|request|result|hasMember|specimen|derivedFrom|presentedForm|relatesTo|target)$/

/** The numbers of the orders and documents that a record is, or is a part of. */
export const orderNumbersOf = (resource: Resource): string[] => [
  ...numbersOf(resource).filter((number) => /^(?:PLAC|FILL)/.test(number)),
  ...['masterIdentifier', 'basedOn.identifier', 'request.identifier', 'relatesTo.target.identifier']
    .flatMap((path) => valuesAt(resource, path))
    .map(numberOf),
]

/** The visits that a record is, or cites by number. */
export function visitsNamedIn(resource: Resource): string[] {
  const cited = VISIT_PATHS.flatMap((path) => valuesAt(resource, path))
  return (typeOf(resource) === 'Encounter' ? [resource] : cited)
    .flatMap(
      (each): readonly unknown[] =>
        parseSearch(textAt(each, 'reference'))?.identifiers ?? valuesAt(each, 'identifier'),
    )
    .map(visitName)
}

export class VisitRecords {
  /** Each number that the visit has had. */
  readonly names: readonly string[]
  /** Each follows the one through which it was found, and the originals come last. */
  readonly members: Set<Stored>
  readonly #byName = new Map<string, Stored>()
  readonly #charts: readonly CurrentChart[]
  readonly #key: string

  constructor(all: readonly Stored[], number: Identifier) {
    const visit = visitName(number)
    this.#charts = [...new Set(all.map(({ chart }) => chart))]
    this.#key = `message ${numberOf(number)}`
    for (const each of all) {
      const { resource, record, fullUrl } = each
      const names = [
        nameOf(resource),
        `urn:uuid:${idOf(resource)}`,
        `${typeOf(resource)}/${toHex(record)}`,
      ]
      for (const name of fullUrl ? [...names, fullUrl] : names) this.#byName.set(name, each)
    }
    this.names = [visit]
    const visits = all.filter(
      ({ resource }) => typeOf(resource) === 'Encounter' && this.isOwn(resource),
    )
    this.names = [visit, ...visits.flatMap(({ resource }) => visitsNamedIn(resource))]

    // What a patient wrote herself is about her, whichever visit it cites. A clinician can mistake the chart.
    const movable = all.filter(
      ({ resource }) => isWrittenByClinician(resource) || !isFromPatientsApplication(resource),
    )
    const originals = movable.filter(({ resource }) => listedIn(resource) !== undefined)
    const records = movable.filter(
      ({ resource }) => listedIn(resource) === undefined && typeOf(resource) !== 'Patient',
    )
    this.members = new Set([...visits, ...records.filter(({ resource }) => this.isOwn(resource))])
    const loose = new Set(
      records.filter(
        ({ resource }) => this.#visitsOf(resource).length === 0 && !isOfPerson(resource),
      ),
    )

    // Such as a problem or an appointment that no message of another visit has named.
    const own = new Set(originals.filter((each) => this.#isOwnOriginal(each)))
    const elsewhere = new Set(
      originals.flatMap((each) => (own.has(each) ? [] : this.listedBy(each))),
    )
    for (const each of [...own]
      .filter(({ resource }) => isMessage(resource))
      .flatMap(this.listedBy))
      if (each && loose.has(each) && !elsewhere.has(each)) this.members.add(each)

    this.#addTied([...loose])
    for (const each of originals)
      if (own.has(each) || this.listedBy(each).some((listed) => this.members.has(listed!)))
        this.members.add(each)
  }

  find(reference: string): Stored | undefined {
    return this.#byName.get(reference) ?? this.#byName.get(localName(reference))
  }

  /** The records of an original. One that is closed, or was never stored, is undefined. */
  readonly listedBy = ({ resource }: Stored): (Stored | undefined)[] =>
    (listedIn(resource) ?? []).map((reference) => this.find(reference))

  /** The files, drugs and doctors that a record cites. Other visits may cite them too. */
  accessoriesOf({ resource }: Stored): Stored[] {
    return linksOf(resource)
      .flatMap(({ target }) => this.find(textAt(target, 'reference')) ?? [])
      .filter(
        (each) => typeOf(each.resource) !== 'Patient' && !isClinicalType(typeOf(each.resource)),
      )
  }

  isOwn(resource: Resource): boolean {
    return this.#visitsOf(resource).some((each) => this.#hasName(each))
  }

  /** She may have erased the visit that she never had. Its tags still show its number. */
  isClosedVisit(reference: string): boolean {
    const name = reference.replace('urn:uuid:', 'Encounter/')
    const wasVisit = (chart: CurrentChart): boolean =>
      chart.isRetired(name, []) && !chart.isRetired(name, [this.#key])
    return !this.find(reference) && this.#charts.some(wasVisit)
  }

  #hasName(visit: string): boolean {
    return this.names.some((name) => isSameVisit(name, visit))
  }

  /** A cited visit without a number is given by its reference, which equals no name. */
  #visitsOf(resource: Resource): string[] {
    const references = VISIT_PATHS.flatMap((path) => valuesAt(resource, `${path}.reference`)).map(
      String,
    )
    const cited = references.flatMap((reference) => {
      const found = this.find(reference)
      if (found) return [`at ${reference}`, ...visitsNamedIn(found.resource)]
      return this.isClosedVisit(reference) ? this.names : `at ${reference}`
    })
    return [...visitsNamedIn(resource), ...cited]
  }

  #isOwnOriginal(original: Stored): boolean {
    if (!isMessage(original.resource)) return this.isOwn(original.resource)
    const charted = this.listedBy(original).flatMap((each) =>
      each ? this.#visitsOf(each.resource) : [],
    )
    if (charted.length > 0) return charted.some((each) => this.#hasName(each))
    return visitNumbersIn(original.resource).some((value) => this.#hasName(visitName({ value })))
  }

  /** A record without a visit goes with its order, report or document. */
  #addTied(loose: readonly Stored[]): void {
    const tiesOf = memoize(({ resource }: Stored): string[] => {
      const cited = linksOf(resource)
        .filter(({ root }) => TIES.test(root))
        .flatMap(({ target }) => this.find(textAt(target, 'reference')) ?? [])
        .map((each) => each.resource)
      return [...[resource, ...cited].map(nameOf), ...orderNumbersOf(resource)]
    })
    for (let count = 0; count < this.members.size;) {
      count = this.members.size
      // An application's record follows others, but takes none along.
      const leading = [...this.members].filter(({ resource }) => !applicationOf(resource))
      const ties = new Set(leading.flatMap(tiesOf))
      const reports = new Set(
        [...this.members].map(({ resource }) => digestOf(String(resource['id']))),
      )
      for (const each of loose)
        if (
          tiesOf(each).some((tie) => ties.has(tie)) ||
          reports.has(stateOf(each.resource)?.group ?? '')
        )
          this.members.add(each)
    }
  }
}
