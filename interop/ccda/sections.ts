/** Walks the sections of a document, picks the mapping of each entry, and reports the rest. */
import { device, encounter, goal, mapImplants, procedure, serviceRequest } from './care.ts'
import { immunization, medication } from './medications.ts'
import { hasImagingCode, joinBloodPressures, observation, report } from './observations.ts'
import type { Fields, Reference } from './output.ts'
import { allergy, condition, familyHistory } from './problems.ts'
import {
  hasTemplate,
  isEvent,
  isNegated,
  isNullified,
  lookUp,
  statementsIn,
  statusOf,
  templatesOf,
  withLabels,
  type Parent,
  type Scope,
} from './scope.ts'
import { Table } from './table.ts'
import { SECTION, TEMPLATE } from './templates.ts'
import { visitNamesIn, type Visits } from './visits.ts'
import { all, attribute, descendants, first, textOf, type Element } from './xml.ts'

type Mapping = (scope: Scope, statement: Element) => Fields | undefined

/** Acts that only hold other statements: concerns, diagnoses, medication lists, interventions. */
const WRAPPERS = '3 30 33 34 35 36 51 65 80 131 132 146'
  .split(' ')
  .map((number) => `22.4.${number}`)
  .concat(TEMPLATE.ccdProblemAct)

/**
 * The templates that get no resource, with their names for the report. They say nothing alone, or
 * FHIR has no simple place for them.
 */
const UNMAPPED: Readonly<Record<string, string>> = {
  '22.4.5': 'Health Status Observation',
  '22.4.6': 'Problem Status',
  '22.4.8': 'Severity Observation',
  '22.4.9': 'Reaction Observation',
  '22.4.17': 'Medication Supply Order',
  '22.4.18': 'Medication Dispense',
  '22.4.19': 'Indication',
  '22.4.20': 'Instruction',
  '22.4.28': 'Allergy Status Observation',
  '22.4.31': 'Age Observation',
  '22.4.43': 'Planned Supply',
  '22.4.46': 'Family History Observation',
  '22.4.60': 'Coverage Activity',
  '22.4.64': 'Comment Activity',
  '22.4.110': 'Progress Toward Goal Observation',
  '22.4.118': 'Substance Administered Act',
  '22.4.122': 'Entry Reference',
  '22.4.123': 'Drug Monitoring Act',
  '22.4.129': 'Planned Coverage',
  '22.4.136': 'Risk Concern Act',
  '22.4.141': 'Handoff Communication Participants',
  '22.4.143': 'Priority Preference',
  '22.4.145': 'Criticality Observation',
  '22.4.147': 'Medication Free Text Sig',
  '22.4.202': 'Note Activity',
  '24.3.88': 'Reason',
  '6.2.6': 'Study Act',
  '6.2.8': 'SOP Instance Observation',
}

/** The mappings of observations that have no template, by their section. */
const OBSERVATIONS_BY_SECTION: Readonly<Record<string, Mapping>> = {
  [SECTION.problems]: condition,
  [SECTION.allergies]: allergy,
}
const VISIT_NAMES_MAX = 32
const FAMILY_HISTORY = '10157-6'
/** The moods that are mapped, beside a goal: an event, and the ways to intend, request or propose one. */
const MAPPED_MOOD = /^(?:EVN|INT|RQO|PRP|PRMS|ARQ|APT)$/
const FAMILY_ORGANIZERS = [TEMPLATE.familyHistoryOrganizer, TEMPLATE.ccdFamilyHistoryOrganizer]
const PROCEDURES = [TEMPLATE.procedureAct, TEMPLATE.procedureObservation, TEMPLATE.imagingProcedure]
const CONCERN_SUBJECTS = [
  TEMPLATE.problem,
  TEMPLATE.allergy,
  TEMPLATE.ccdProblem,
  TEMPLATE.ccdAlert,
]

/** Picks the mapping of a statement. Returns undefined for one that stays only in the original. */
function chooseMapping(scope: Scope, statement: Element): Mapping | undefined {
  const is = (...templates: string[]): boolean => hasTemplate(statement, ...templates)
  const { name, attributes } = statement
  if (is(...FAMILY_ORGANIZERS)) return familyHistory
  // Any other statement about a relative, a donor or a fetus is left out.
  if (first(statement, 'subject') || scope.section === FAMILY_HISTORY) return undefined
  if (templatesOf(statement).some((each) => lookUp(UNMAPPED, each))) return undefined
  if (attributes['moodCode'] === 'GOL') return goal
  if (!MAPPED_MOOD.test(attributes['moodCode'] ?? 'EVN')) return undefined
  if (name === 'substanceAdministration') {
    const isVaccine = is(TEMPLATE.immunization) || scope.section === SECTION.immunizations
    return isVaccine ? immunization : medication
  }
  if (name === 'supply') return isEvent(statement) ? device : undefined
  if (!isEvent(statement)) return serviceRequest
  if (name === 'encounter') return encounter
  if (name === 'procedure' || is(...PROCEDURES)) return procedure
  return name === 'observation' ? chooseObservationMapping(scope, statement) : undefined
}

/** Picks the mapping of an observation by its template, or by its section if it has none. */
function chooseObservationMapping(scope: Scope, statement: Element): Mapping | undefined {
  const is = (...templates: string[]): boolean => hasTemplate(statement, ...templates)
  if (is(TEMPLATE.allergy, TEMPLATE.substanceOrDeviceAllergy, TEMPLATE.ccdAlert)) return allergy
  if (is(TEMPLATE.problem, TEMPLATE.ccdProblem)) return condition
  if (templatesOf(statement).length > 0) return observation
  // Inside another observation, it qualifies that one, as a unit or a method does, so it is left out.
  if (scope.parent !== undefined && !scope.parent.isGroup) return undefined
  return lookUp(OBSERVATIONS_BY_SECTION, scope.section) ?? observation
}

/** Whether a statement only holds other statements, as an organizer or a concern act does. */
function isGroup(statement: Element): boolean {
  if (statement.name === 'organizer') return !hasTemplate(statement, ...FAMILY_ORGANIZERS)
  if (statement.name !== 'act') return false
  if (templatesOf(statement).length > 0) return hasTemplate(statement, ...WRAPPERS)
  // Without a template, a concern is known by its code, or by the problem or allergy in it.
  if (attribute(statement, 'code', 'code') === 'CONC') return true
  const holdsProblem = all(statement, 'entryRelationship')
    .filter(({ attributes }) => attributes['typeCode'] === 'SUBJ')
    .some((each) => hasTemplate(first(each, 'observation'), ...CONCERN_SUBJECTS))
  return holdsProblem && isEvent(statement)
}

function asParent(statement: Element): Parent {
  return {
    templates: new Set(templatesOf(statement)),
    status: statusOf(statement),
    isGroup: isGroup(statement),
    isImaging: hasImagingCode(statement),
    effectiveTime: statement.name === 'organizer' ? first(statement, 'effectiveTime') : undefined,
    authorTime: first(statement, 'author/time'),
  }
}

/** Notes what names a statement's visit. An encounter inside it overrules one around it. */
function withVisitNames(scope: Scope, statement: Element): Scope {
  if (statement.name === 'encounter') return { ...scope, visitNames: [statement] }
  const names = visitNamesIn(statement)
  if (names.length === 0) return scope
  const inherited = names.some(({ name }) => name === 'encounter') ? [] : (scope.visitNames ?? [])
  return { ...scope, visitNames: [...inherited, ...names].slice(0, VISIT_NAMES_MAX) }
}

/**
 * Names a section in the report. Only a well-formed code or OID is quoted, since the report must
 * hold no free text.
 */
function sectionName(code = ''): string {
  return /^\d{1,6}(?:-\d)?$/.test(code) ? `section ${code}` : 'section without a standard code'
}

/** Reports a statement that gets no resource, by its template's name or else its OID and section. */
function skip(scope: Scope, statement: Element): void {
  const templates = templatesOf(statement)
  const templateName = templates.map((each) => lookUp(UNMAPPED, each)).find(Boolean)
  const root = attribute(statement, 'templateId', 'root') ?? ''
  const oid = /^[0-2](?:\.\d{1,8}){3,20}$/.test(root) ? ` ${root}` : ''
  scope.output.skip(templateName ?? `${statement.name}${oid} in ${sectionName(scope.section)}`)
}

/** The privacy markings of HL7's Data Segmentation for Privacy, anywhere in an entry. */
export function markingsIn(element: Element): Element[] {
  return descendants(element)
    .filter((each) => /^SEC(?:CLASS|CAT)OBS$/.test(attribute(each, 'code', 'code') ?? ''))
    .flatMap((each) => all(each, 'value'))
}

const resultsIn = (reports: readonly Fields[]): Reference[] => [
  ...new Set(reports.flatMap((each) => (each['result'] ?? []) as Reference[])),
]

/** Holds what a mapped statement says about visits, until it is added. It stays out of the JSON. */
const ORIGIN = Symbol('origin')
interface Origin {
  readonly statement: Element
  readonly scope: Scope
}
type Mapped = Fields & { readonly [ORIGIN]?: Origin }

/** Adds the resources of sections to the output, and collects the references to them in `added`. */
class Walker {
  readonly added: Reference[] = []
  readonly #visits: Visits

  constructor(visits: Visits) {
    this.#visits = visits
  }

  section(outer: Scope, section: Element): void {
    const code = attribute(section, 'code', 'code')
    const labels = all(section, 'confidentialityCode')
    const table = new Table(section, outer.output.spend)
    const scope = { ...withLabels(outer, labels), section: code ?? outer.section, table }
    if (first(section, 'subject') && scope.section !== FAMILY_HISTORY) {
      return scope.output.skip(`${sectionName(code)}, which is about another person`)
    }
    const statements = statementsIn(section)
    const hasText = textOf(first(section, 'text')) && !section.attributes['nullFlavor']
    if (statements.length === 0 && hasText) scope.output.skip(`narrative of ${sectionName(code)}`)
    const resources = statements.flatMap((statement) =>
      this.#mapStatement(withLabels(scope, markingsIn(statement)), statement),
    )
    this.#add(scope, resources)
    for (const inner of all(section, 'component/section')) this.section(scope, inner)
  }

  #add(scope: Scope, resources: readonly Fields[]): Reference[] {
    return joinBloodPressures(resources).map((each: Mapped) => {
      const reference = scope.output.add(each)
      this.added.push(reference)
      // A blood pressure has its origin in the halves of which it was made.
      const parts = [each, ...((each['component'] ?? []) as Mapped[])]
      const origin = parts.map((part) => part[ORIGIN]).find(Boolean)
      if (each['resourceType'] === 'Encounter')
        this.#visits.addMention(
          reference,
          origin!.statement,
          origin!.scope.parent ? 'entry' : 'list',
        )
      else if (origin?.scope.visitNames) this.#visits.addEntry(reference, origin.scope.visitNames)
      return reference
    })
  }

  /** Returns the statement's own resources, for the caller to add. Nested ones are added here. */
  #mapStatement(outer: Scope, statement: Element): Fields[] {
    const scope = withVisitNames(outer, statement)
    if (isGroup(statement) && !isNegated(statement) && !first(statement, 'subject'))
      return this.#mapGroup(scope, statement)
    const hasNoInformation = statement.attributes['nullFlavor'] && !isNegated(statement)
    const mapping = hasNoInformation ? undefined : chooseMapping(scope, statement)
    const fields = mapping?.(scope, statement)
    if (fields === undefined) {
      skip(scope, statement)
      return []
    }
    const mapped: Mapped = { ...fields, [ORIGIN]: { statement, scope } }
    // What lies in a relative's history, a plan or a denial is not a fact about the patient, so
    // the statements nested in it get no resources.
    const isFact = isEvent(statement) && !isNegated(statement) && !isNullified(scope, statement)
    if (mapping === familyHistory || !isFact) {
      for (const each of statementsIn(statement)) if (!scope.used.has(each)) skip(scope, each)
      return [mapped]
    }
    const nested = this.#mapNested(scope, statement)
    if (mapping === procedure) nested.push(...mapImplants(scope, statement))
    if (mapping === encounter) {
      const conditions = this.#addAndCite(scope, nested, 'Condition')
      return [{ ...mapped, diagnosis: conditions.map((each) => ({ condition: each })) }]
    }
    if (mapping === observation) {
      const members = this.#addAndCite(scope, nested, 'Observation')
      return [{ ...mapped, hasMember: [...members, ...resultsIn(nested)] }]
    }
    this.#add(scope, nested)
    return [mapped]
  }

  /** Adds all the resources, those of `type` first, and returns the references to those. */
  #addAndCite(scope: Scope, resources: readonly Fields[], type: string): Reference[] {
    const cited = resources.filter((each) => each['resourceType'] === type)
    const others = resources.filter((each) => each['resourceType'] !== type)
    const references = this.#add(scope, cited)
    this.#add(scope, others)
    return references
  }

  /** Maps a group's members. A panel's results are added here, and a report takes their place. */
  #mapGroup(scope: Scope, group: Element): Fields[] {
    const members = this.#mapNested(scope, group)
    const isPanel =
      hasTemplate(group, TEMPLATE.resultOrganizer) || scope.section === SECTION.results
    if (group.name !== 'organizer' || !isPanel) return members
    const isResult = (each: Fields): boolean => each['resourceType'] === 'Observation'
    const results = this.#add(scope, members.filter(isResult))
    const others = members.filter((each) => !isResult(each))
    // A culture's organizer holds the organism, and another organizer with its susceptibilities.
    for (const each of resultsIn(others)) results.push(each)
    if (results.length === 0 && group.attributes['nullFlavor']) return others
    const panel: Mapped = {
      ...report(scope, group, results),
      [ORIGIN]: { statement: group, scope },
    }
    return [...others, panel]
  }

  /** Maps the nested statements, except those already used and those whose relationship is negated. */
  #mapNested(scope: Scope, parent: Element): Fields[] {
    const negatedStatements = new Set(
      all(parent, 'entryRelationship')
        .filter(isNegated)
        .flatMap(({ content }) => content),
    )
    // A visit holds for the members of a group, but not for an entry's reasons or reactions.
    const passesVisitOn = parent.name === 'encounter' || isGroup(parent)
    const visitNames = passesVisitOn ? scope.visitNames : undefined
    const inner = { ...scope, parent: asParent(parent), visitNames }
    return statementsIn(parent).flatMap((each) => {
      if (scope.used.has(each)) return []
      if (!negatedStatements.has(each)) return this.#mapStatement(inner, each)
      skip(scope, each)
      return []
    })
  }
}

/** Adds the resources of all sections, and returns the references to them. */
export function mapSections(scope: Scope, document: Element, visits: Visits): Reference[] {
  const walker = new Walker(visits)
  for (const section of all(document, 'component/structuredBody/component/section')) {
    walker.section(scope, section)
  }
  return [...new Map(walker.added.map((each) => [each.reference, each])).values()]
}
