/**
 * The context that every C-CDA mapping gets (the sender, the patient, the enclosing section and the
 * output), and the helpers that read a clinical statement in that context.
 */
import type { Sender } from '../senders.ts'
import { checkLimit } from './limits.ts'
import type { Fields, Output, Reference } from './output.ts'
import { HL7, systemOf } from './systems.ts'
import type { Table } from './table.ts'
import { TEMPLATE } from './templates.ts'
import { all, attribute, descendants, first, textOf, type Element } from './xml.ts'

export interface Label {
  readonly system: string | undefined
  readonly code: string
}

/** What nested statements need to know of the statement around them. It is read only once. */
export interface Parent {
  readonly templates: ReadonlySet<string>
  readonly status: string | undefined
  readonly isGroup: boolean
  readonly isImaging: boolean
  /** Only an organizer passes its time on. */
  readonly effectiveTime: Element | undefined
  readonly authorTime: Element | undefined
}

export interface Scope {
  readonly sender: Sender
  readonly output: Output
  readonly narrative: Pick<Narrative, 'text'>
  /** The statements that a resource took in. The others are reported. */
  readonly used: Set<Element>
  /** The UTC offset of the document's own time, such as `-05:00`. */
  readonly zone: string | undefined
  /** The day of the document, as YYYYMMDD. */
  readonly day: string | undefined
  readonly labels: readonly Label[]
  readonly patient?: Reference
  /** The code of the nearest section. */
  readonly section?: string | undefined
  readonly table?: Table
  /** The act or organizer around the statement. */
  readonly parent?: Parent
  /** The statements that may name the visit of those in this place. */
  readonly visitNames?: readonly Element[] | undefined
}

/** FHIR's limit on a string. */
const STRING_LENGTH_MAX = 1_000_000

/** Resolves an entry's references into the document's narrative. */
export class Narrative {
  readonly #byId = new Map<string, Element>()
  readonly #texts = new Map<Element, string | undefined>()
  readonly #output: Output
  #length = 0

  constructor(document: Element, output: Output) {
    this.#output = output
    for (const element of descendants(document)) {
      const id = element.attributes['ID']
      if (id !== undefined && !this.#byId.has(id)) this.#byId.set(id, element)
    }
  }

  /** The element's own text, or else that of the narrative it refers to. */
  text(element: Element | undefined): string | undefined {
    if (element?.attributes['representation'] === 'B64') return undefined
    const id = attribute(element, 'reference', 'value')?.replace(/^#/, '') ?? ''
    const target = this.#byId.get(id)
    const referred = target && this.#textOfTarget(target)
    const text = textOf(element) ?? referred
    if (text === undefined) return undefined
    this.#length += text.length
    checkLimit('textLengthMax', this.#length)
    if (text.length <= STRING_LENGTH_MAX) return text
    this.#output.warn('a text is too long for FHIR, and is whole only in the original')
    return `${text.slice(0, STRING_LENGTH_MAX).toWellFormed()}…`
  }

  /** Many entries may refer to one part of the narrative, so each part is read once. */
  #textOfTarget(target: Element): string | undefined {
    if (!this.#texts.has(target)) this.#texts.set(target, textOf(target, this.#output.spend))
    return this.#texts.get(target)
  }
}

/** HL7's levels of confidentiality, from unrestricted to very restricted. */
const LEVELS = ['U', 'L', 'M', 'N', 'R', 'V']
const LABEL_COUNT_MAX = 32
const LABEL_LENGTH_MAX = 64

/** Adds confidentiality codes. Only the strictest level stays; other labels all stay. */
export function withLabels(scope: Scope, codes: readonly Element[]): Scope {
  const others = new Map<string, Label>()
  const levels = new Set<string>()
  const added = codes.flatMap(({ attributes: { code, codeSystem } }) =>
    code === undefined ? [] : [{ system: systemOf(codeSystem), code: code.replace(/\s+/g, ' ') }],
  )
  for (const label of [...scope.labels, ...added]) {
    const code = label.code.toUpperCase()
    // Every resource repeats the labels, so an excess is not copied. It makes the data very restricted.
    const isExcess = others.size >= LABEL_COUNT_MAX || label.code.length > LABEL_LENGTH_MAX
    if (LEVELS.includes(code)) levels.add(code)
    else if (isExcess) levels.add('V')
    else others.set(`${label.system}|${label.code}`, label)
  }
  const level = LEVELS.findLast((each) => levels.has(each))
  const strictest = level === undefined ? [] : [{ system: `${HL7}v3-Confidentiality`, code: level }]
  return { ...scope, labels: [...strictest, ...others.values()] }
}

/** Builds a resource with the security labels that apply at this place in the document. */
export function resource(scope: Scope, resourceType: string, fields: Fields): Fields {
  return { resourceType, meta: { security: scope.labels }, ...fields }
}

/** Lists an element's templates, in the short form that `TEMPLATE` uses. */
export function templatesOf(element: Element | undefined): string[] {
  return all(element, 'templateId').map(({ attributes: { root = '' } }) =>
    root.replace(/^2\.16\.840\.1\.113883\.10\.20\./, ''),
  )
}

export function hasTemplate(element: Element | undefined, ...templates: string[]): boolean {
  return templatesOf(element).some((template) => templates.includes(template))
}

/** Whether the act or organizer around the statement has one of these templates. */
export function isWithin({ parent }: Scope, ...templates: string[]): boolean {
  return templates.some((template) => parent?.templates.has(template))
}

export const STATEMENT =
  /^(?:act|encounter|observation(?:Media)?|organizer|procedure|substanceAdministration|supply)$/

/** The clinical statements directly in a section, an organizer or another statement. */
export function statementsIn(element: Element): Element[] {
  return ['entry/*', 'component/*', 'entryRelationship/*']
    .flatMap((path) => all(element, path))
    .filter(({ name }) => STATEMENT.test(name))
}

/** Returns the nested statements of these templates that are not negated, and marks them as mapped. */
export function consume(scope: Scope, element: Element, ...templates: string[]): Element[] {
  const found = statementsIn(element).filter(
    (each) => hasTemplate(each, ...templates) && !isNegated(each),
  )
  for (const each of found) scope.used.add(each)
  return found
}

export function isNegated({ attributes: { negationInd = '' } }: Element): boolean {
  return /^(?:true|1)$/i.test(negationInd)
}

/** Whether a statement records what has happened, as opposed to a plan or an order. */
export function isEvent({ attributes: { moodCode = 'EVN' } }: Element): boolean {
  return moodCode === 'EVN'
}

/** Looks a code up in a table. */
export function lookUp<T>(table: Readonly<Record<string, T>>, code = ''): T | undefined {
  return Object.hasOwn(table, code) ? table[code] : undefined
}

export function statusOf(element: Element | undefined): string | undefined {
  return attribute(element, 'statusCode', 'code')?.toLowerCase()
}

/** The statement, or the act or organizer around it, was withdrawn as an error. */
export function isNullified(scope: Scope, element: Element): boolean {
  return statusOf(element) === 'nullified' || scope.parent?.status === 'nullified'
}

/** Maps a statement's status through `table`. A nullified statement is `entered-in-error`. */
export function statusIn(
  scope: Scope,
  element: Element,
  table: Readonly<Record<string, string>>,
): string | undefined {
  return isNullified(scope, element) ? 'entered-in-error' : lookUp(table, statusOf(element))
}

/** Maps the nested comments and instructions to notes. */
export function consumeNotes(scope: Scope, element: Element): Fields[] {
  return consume(scope, element, TEMPLATE.comment, TEMPLATE.instruction).map((act) => ({
    text: scope.narrative.text(first(act, 'text')),
  }))
}
