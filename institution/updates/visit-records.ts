/**
 * Finds all that belongs to one visit among a patient's current records.
 *
 * An original is a stored message or document, and lists the records that were made from it. These
 * belong to the visit:
 *
 * 1. its Encounters, and the records that cite it;
 * 2. the records without a visit that only its messages list;
 * 3. the records without a visit that are tied to a member, as a result is to its order;
 * 4. its originals, and any original that lists a member.
 */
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
import { memoize } from '../../primitives/collections/memoize.ts'
import type { CurrentRecord, CurrentChart } from './current-chart.ts'
import { nameOf } from './working-view.ts'
import { isMessage, isOfPerson, visitNumbersIn } from './move-excerpts.ts'
import { isSameVisit, visitName } from './move-notes.ts'

export type RecordInChart = CurrentRecord & { readonly chart: CurrentChart }

const VISIT_PATHS = ['encounter', 'context', 'context.encounter']
/** The elements that tie a record to the order, report or document of which it is a part. */
const TIES =
  /^(?:basedOn|request|result|hasMember|specimen|derivedFrom|presentedForm|relatesTo|target)$/

/** An order number of the placer or the filler, as `numbersOf` spells it. */
const ORDER_NUMBER = /^(?:PLAC|FILL)/

/** The numbers of the orders and documents that a record is, or is a part of. */
export const orderNumbersOf = (resource: Resource): string[] => [
  ...numbersOf(resource).filter((number) => ORDER_NUMBER.test(number)),
  ...['masterIdentifier', 'basedOn.identifier', 'request.identifier', 'relatesTo.target.identifier']
    .flatMap((path) => valuesAt(resource, path))
    .map(numberOf),
]

/** The visits that a record is, or cites by number. */
export function visitsNamedIn(resource: Resource): string[] {
  const cited = VISIT_PATHS.flatMap((path) => valuesAt(resource, path))
  const visits = typeOf(resource) === 'Encounter' ? [resource] : cited
  return visits.flatMap(visitIdentifiersOf).map(visitName)
}

/** The identifiers in a conditional reference (`Encounter?identifier=…`), or else its own. */
function visitIdentifiersOf(visit: unknown): readonly unknown[] {
  const search = parseSearch(textAt(visit, 'reference'))
  return search?.identifiers ?? valuesAt(visit, 'identifier')
}

export class VisitRecords {
  /** Each number that the visit has had. */
  readonly names: readonly string[]
  /**
   * The visit's records. Each follows the one through which it was found, and the originals come
   * last.
   */
  readonly members: Set<RecordInChart>
  readonly #byName = new Map<string, RecordInChart>()
  readonly #charts: readonly CurrentChart[]
  readonly #visitNumberKey: string

  constructor(all: readonly RecordInChart[], number: Identifier) {
    const visit = visitName(number)
    this.#charts = [...new Set(all.map(({ chart }) => chart))]
    this.#visitNumberKey = `message ${numberOf(number)}`
    for (const each of all) this.#index(each)

    // The given number finds the Encounters, which then tell the visit's other numbers.
    this.names = [visit]
    const visits = all.filter(
      ({ resource }) => typeOf(resource) === 'Encounter' && this.isOwn(resource),
    )
    this.names = [visit, ...visits.flatMap(({ resource }) => visitsNamedIn(resource))]

    // What a patient wrote herself is about her, whichever visit it cites, so it never moves. A
    // clinician can mistake the chart, so what a clinician wrote does.
    const movable = all.filter(
      ({ resource }) => isWrittenByClinician(resource) || !isFromPatientsApplication(resource),
    )
    const originals = movable.filter(({ resource }) => listedIn(resource) !== undefined)
    const records = movable.filter(
      ({ resource }) => listedIn(resource) === undefined && typeOf(resource) !== 'Patient',
    )
    // The four rules of this file's header follow in their order.
    this.members = new Set([...visits, ...records.filter(({ resource }) => this.isOwn(resource))])
    const withoutVisit = new Set(
      records.filter(
        ({ resource }) => this.#visitsOf(resource).length === 0 && !isOfPerson(resource),
      ),
    )

    const ownOriginals = new Set(originals.filter((each) => this.#isOwnOriginal(each)))
    for (const each of this.#listedOnlyBy(ownOriginals, originals))
      if (withoutVisit.has(each)) this.members.add(each)
    this.#addTied([...withoutVisit])
    for (const each of originals)
      if (ownOriginals.has(each) || this.listedBy(each).some((listed) => this.members.has(listed!)))
        this.members.add(each)
  }

  /** Finds the current record that a reference names. */
  find(reference: string): RecordInChart | undefined {
    return this.#byName.get(reference) ?? this.#byName.get(localName(reference))
  }

  /** The records of an original. One that is withdrawn, erased or was never stored is undefined. */
  readonly listedBy = ({ resource }: RecordInChart): (RecordInChart | undefined)[] =>
    (listedIn(resource) ?? []).map((reference) => this.find(reference))

  /** The files, drugs and doctors that a record cites. Other visits may cite them too. */
  supportingRecords({ resource }: RecordInChart): RecordInChart[] {
    return linksOf(resource)
      .flatMap(({ target }) => this.find(textAt(target, 'reference')) ?? [])
      .filter(
        (each) => typeOf(each.resource) !== 'Patient' && !isClinicalType(typeOf(each.resource)),
      )
  }

  /** Whether a resource is this visit, or cites it. */
  isOwn(resource: Resource): boolean {
    return this.#visitsOf(resource).some((each) => this.#hasName(each))
  }

  /**
   * Whether a reference is to this visit's withdrawn or erased Encounter, whose tags still show its
   * number. The patient may have erased a visit that she never had.
   */
  isRemovedVisit(reference: string): boolean {
    const name = reference.replace('urn:uuid:', 'Encounter/')
    // `isRetired` holds for a withdrawn or erased record that had none of the given keys. So this
    // finds such an Encounter that did have this visit's number.
    const wasVisit = (chart: CurrentChart): boolean =>
      chart.isRetired(name, []) && !chart.isRetired(name, [this.#visitNumberKey])
    return !this.find(reference) && this.#charts.some(wasVisit)
  }

  /** Enters a record in `#byName` under each name by which another may cite it. */
  #index(stored: RecordInChart): void {
    const { resource, record, fullUrl } = stored
    const names = [
      nameOf(resource),
      `urn:uuid:${idOf(resource)}`,
      `${typeOf(resource)}/${toHex(record)}`,
    ]
    if (fullUrl) names.push(fullUrl)
    for (const name of names) this.#byName.set(name, stored)
  }

  /**
   * Finds the records, such as a problem, that the visit's messages list and no other original
   * does.
   */
  #listedOnlyBy(
    ownOriginals: ReadonlySet<RecordInChart>,
    originals: readonly RecordInChart[],
  ): RecordInChart[] {
    const listedElsewhere = new Set(
      originals.filter((each) => !ownOriginals.has(each)).flatMap(this.listedBy),
    )
    const messages = [...ownOriginals].filter(({ resource }) => isMessage(resource))
    return messages
      .flatMap(this.listedBy)
      .filter((each) => each !== undefined)
      .filter((each) => !listedElsewhere.has(each))
  }

  #hasName(visit: string): boolean {
    return this.names.some((name) => isSameVisit(name, visit))
  }

  /**
   * Names the visits that a resource is or cites. A cited visit without a number is given by its
   * reference, which equals no name.
   */
  #visitsOf(resource: Resource): string[] {
    const references = VISIT_PATHS.flatMap((path) => valuesAt(resource, `${path}.reference`)).map(
      String,
    )
    const cited = references.flatMap((reference) => {
      const found = this.find(reference)
      if (found) return [`at ${reference}`, ...visitsNamedIn(found.resource)]
      return this.isRemovedVisit(reference) ? this.names : `at ${reference}`
    })
    return [...visitsNamedIn(resource), ...cited]
  }

  /**
   * Whether an original is of this visit. A message goes by the visits of its stored records, and
   * only without any by the visit numbers in its text.
   */
  #isOwnOriginal(original: RecordInChart): boolean {
    if (!isMessage(original.resource)) return this.isOwn(original.resource)
    const storedVisits = this.listedBy(original).flatMap((each) =>
      each ? this.#visitsOf(each.resource) : [],
    )
    if (storedVisits.length > 0) return storedVisits.some((each) => this.#hasName(each))
    return visitNumbersIn(original.resource).some((value) => this.#hasName(visitName({ value })))
  }

  /**
   * Adds the records without a visit whose order, report or document is a member, until no more are
   * found.
   */
  #addTied(withoutVisit: readonly RecordInChart[]): void {
    const tiesOf = memoize(({ resource }: RecordInChart): string[] => {
      const cited = linksOf(resource)
        .filter(({ root }) => TIES.test(root))
        .flatMap(({ target }) => this.find(textAt(target, 'reference')) ?? [])
        .map((each) => each.resource)
      return [...[resource, ...cited].map(nameOf), ...orderNumbersOf(resource)]
    })
    let memberCount = 0
    while (memberCount < this.members.size) {
      memberCount = this.members.size
      // An application's record follows others, but takes none along.
      const linkingMembers = [...this.members].filter(({ resource }) => !applicationOf(resource))
      const ties = new Set(linkingMembers.flatMap(tiesOf))
      const reports = new Set(
        [...this.members].map(({ resource }) => digestOf(String(resource['id']))),
      )
      const isTied = (record: RecordInChart): boolean => tiesOf(record).some((tie) => ties.has(tie))
      // A result's `group` is the digest of its report's id.
      const isResultOfMember = ({ resource }: RecordInChart): boolean =>
        reports.has(stateOf(resource)?.group ?? '')
      for (const each of withoutVisit)
        if (isTied(each) || isResultOfMember(each)) this.members.add(each)
    }
  }
}
