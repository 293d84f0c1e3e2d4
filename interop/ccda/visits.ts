/**
 * Makes one Encounter of each visit that a document names, and has its entries refer to it.
 *
 * A mention is an Encounter as the header, the list of encounters or an entry gives it. This runs
 * after all resources have their ids, so those stay what they were in every release.
 */
import { listOf, lookUp, objectOf, textAt } from '../../clinical/json.ts'
import { numberOf, numbersOf, timeOf } from '../updates/elements.ts'
import {
  citeJoined,
  joinMentions,
  mayBeOneVisit,
  startTogether,
  VISIT_ELEMENTS,
} from '../updates/joined-visits.ts'
import { identifiers } from './datatypes.ts'
import type { Fields, Output, Reference } from './output.ts'
import { hasTemplate, isEvent, isNegated, statementsIn } from './scope.ts'
import { TEMPLATE } from './templates.ts'
import { all, type Element } from './xml.ts'

/** An identifier that more visits than this have identifies none. */
const VISITS_PER_NUMBER_MAX = 100
/** Where a mention can stand. The first of these that names a visit is its main mention. */
const PLACES = ['list', 'header', 'entry'] as const

interface Mention {
  readonly reference: string
  readonly resource: Fields
  readonly place: (typeof PLACES)[number]
}

/** The mentions of one visit, the main one first. */
type Visit = Mention[]

/** Lists the statements in this one that may name its visit: encounters, and references to entries. */
export function visitNamesIn(statement: Element): Element[] {
  const negated = new Set(
    all(statement, 'entryRelationship')
      .filter(isNegated)
      .flatMap(({ content }) => content),
  )
  return statementsIn(statement).filter(
    (each) =>
      (each.name === 'encounter' || hasTemplate(each, TEMPLATE.entryReference)) &&
      isEvent(each) &&
      !isNegated(each) &&
      !negated.has(each),
  )
}

export class Visits {
  readonly #output: Output
  readonly #mentions = new Map<Element, Mention>()
  /** The statements that may name each entry's visit, by the entry's reference. */
  readonly #namesByEntry = new Map<string, Element[]>()
  readonly #visitsByNumber = new Map<string, Set<Visit>>()
  readonly #visitsByMention = new Map<string, Visit>()

  constructor(output: Output) {
    this.#output = output
  }

  addMention({ reference }: Reference, element: Element, place: Mention['place']): void {
    this.#mentions.set(element, { reference, resource: this.#output.get(reference), place })
  }

  addEntry({ reference }: Reference, names: readonly Element[]): void {
    if (!this.#namesByEntry.has(reference)) this.#namesByEntry.set(reference, [])
    for (const name of names) this.#namesByEntry.get(reference)!.push(name)
  }

  /** Joins the mentions in the output, and points the entries and the original at the visits. */
  finish(original: Reference): void {
    const output = this.#output
    const byPlace = Map.groupBy([...this.#mentions.values()], ({ place }) => place)
    const mentions = PLACES.flatMap((place) => byPlace.get(place) ?? [])
    // An undated mention fits every visit, so it is placed once all of them are known.
    for (const each of mentions) if (timeOf(each.resource) !== '') this.#place(each)
    for (const each of mentions) if (timeOf(each.resource) === '') this.#place(each)
    for (const visit of new Set(this.#visitsByMention.values())) {
      const [main, ...others] = visit.sort(byImportance)
      const resources = others.map(({ resource }) => resource)
      output.replace(main!.reference, joinMentions(main!.resource, resources))
      for (const { reference } of others) output.remove(reference)
    }
    for (const [reference, names] of this.#namesByEntry) this.#linkEntry(reference, names)
    this.#linkOriginal(original.reference)
  }

  /** Adds a mention to the only visit that it fits, or else begins a visit with it. */
  #place(mention: Mention): void {
    const { reference, resource, place } = mention
    if (this.#visitsByMention.has(reference)) return
    const fits = (other: Mention): boolean =>
      mayBeOneVisit(resource, other.resource, {
        areListed: place === 'list' && other.place === 'list',
      })
    // A visit is compared by the first of its mentions that has one of these numbers.
    const numbers = numbersOf(resource)
    const fitting = this.#withNumbers(numbers).filter((visit) =>
      fits(visit.find((each) => numbersOf(each.resource).some((one) => numbers.includes(one)))!),
    )
    const best =
      fitting.length > 1
        ? fitting.filter(([first]) => startTogether(resource, first!.resource))
        : fitting
    const visit = best.length === 1 ? best[0]! : []
    visit.push(mention)
    this.#visitsByMention.set(reference, visit)
    for (const number of numbers) {
      if (!this.#visitsByNumber.has(number)) this.#visitsByNumber.set(number, new Set())
      this.#visitsByNumber.get(number)!.add(visit)
    }
  }

  #withNumbers(numbers: readonly string[]): Visit[] {
    const lists = numbers.flatMap((number) => this.#visitsByNumber.get(number) ?? [])
    const usable = lists.filter(({ size }) => size <= VISITS_PER_NUMBER_MAX)
    return [...new Set(usable.flatMap((visits) => [...visits]))]
  }

  /** Has an entry refer to its visit, if its statements name exactly one. */
  #linkEntry(reference: string, names: readonly Element[]): void {
    const entry = this.#output.get(reference)
    const element = lookUp(VISIT_ELEMENTS, textAt(entry, 'resourceType'))
    const visits = new Set(
      names.flatMap((name) => {
        const mention = this.#mentions.get(name)
        if (mention) return [this.#visitsByMention.get(mention.reference)!]
        return this.#withNumbers(identifiers(name).map(numberOf))
      }),
    )
    if (element === undefined || visits.size !== 1) return
    const [main] = [...visits][0]!
    this.#output.replace(reference, { ...entry, [element]: { reference: main!.reference } })
  }

  /** The original keeps one reference for each mention, because its fingerprint counts them. */
  #linkOriginal(reference: string): void {
    const original = this.#output.get(reference)
    const context = { ...objectOf(original['context']) }
    for (const name of ['encounter', 'related'].filter((each) => each in context)) {
      context[name] = listOf(context[name]).map((each) => {
        const cited = textAt(each, 'reference')
        const main = this.#visitsByMention.get(cited)?.[0]!.reference ?? cited
        return main === cited ? each : citeJoined(main, cited)
      })
    }
    if ('context' in original) this.#output.replace(reference, { ...original, context })
  }
}

/** Puts the mentions that have a type first, and then orders them by their places. */
const byImportance = (a: Mention, b: Mention): number =>
  Number('type' in b.resource) - Number('type' in a.resource) ||
  PLACES.indexOf(a.place) - PLACES.indexOf(b.place)
