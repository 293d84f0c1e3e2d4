/** Maps problems, allergies and family history, where a negated entry must not read as a finding. */
import {
  concept,
  conceptOrText,
  concepts,
  genderOf,
  hasCode,
  hl7Concept,
  identifiers,
  nameOf,
  qualified,
  consumeAge,
  consumeValues,
  type Concept,
} from './datatypes.ts'
import { UNKNOWN } from './missing-data.ts'
import type { Fields } from './output.ts'
import { isPlaceholder } from './placeholders.ts'
import {
  hasTemplate,
  isNegated,
  isNullified,
  isWithin,
  lookUp,
  consumeNotes,
  resource,
  statementsIn,
  consume,
  type Scope,
} from './scope.ts'
import { SNOMED } from './systems.ts'
import { SECTION, TEMPLATE } from './templates.ts'
import { authoredAt, dateOf, mapPeriod } from './time.ts'
import { all, attribute, first, type Element } from './xml.ts'

const STATUSES = { 55561003: 'active', 73425007: 'inactive', 413322009: 'resolved' }
const PROBLEM_STATUSES = { ...STATUSES, 277022003: 'remission', 246455001: 'recurrence' }
const CONCERN_STATUSES = {
  active: 'active',
  completed: 'inactive',
  suspended: 'inactive',
  aborted: 'inactive',
}
const SEVERITIES = { 255604002: 'mild', 6736007: 'moderate', 24484000: 'severe' }
const CRITICALITIES = { CRITL: 'low', CRITH: 'high', CRITU: 'unable-to-assess' }

/** The type and category of each kind of allergy. */
const KINDS: Readonly<Record<string, { readonly type?: string; readonly category?: string }>> = {
  419199007: { type: 'allergy' },
  416098002: { type: 'allergy', category: 'medication' },
  414285001: { type: 'allergy', category: 'food' },
  426232007: { type: 'allergy', category: 'environment' },
  59037007: { type: 'intolerance', category: 'medication' },
  235719002: { type: 'intolerance', category: 'food' },
  419511003: { category: 'medication' },
  418471000: { category: 'food' },
}

/** Problem, disease, clinical finding and "no current problems". Negated, they deny every problem. */
const ANY_PROBLEM_CODES = ['55607006', '64572001', '404684003', '160245001']
/** "Substance" and "drug or medicament", which stand for any substance. */
const ANY_SUBSTANCE_CODES = ['105590001', '410942007']
/** The kinds of allergy, beside those in `KINDS`, that name no allergen. */
const GENERAL_KIND_CODES = ['418038007', '420134006', '106190000']
/** "No known allergy", and the same for drugs, food and the environment. */
const NO_ALLERGY_CODES = ['716186003', '409137002', '429625007', '428607008', '160244002']

const snomed = (code: string, display: string): Concept => ({
  coding: [{ system: SNOMED, code, display }],
  text: display,
})
const NO_PROBLEM = snomed('160245001', 'No current problems or disability')
const NO_ALLERGY = snomed('716186003', 'No known allergy')
const NO_ALLERGY_BY_CATEGORY = {
  medication: snomed('409137002', 'No known drug allergy'),
  food: snomed('429625007', 'No known food allergy'),
  environment: snomed('428607008', 'No known environmental allergy'),
}
const SAYS_NONE =
  /^(?:no known (?:(?:active|drug|medication|food) )*(?:allerg|problem)|nk[df]?a\b|none$)/i

function codeIn<T>(table: Readonly<Record<string, T>>, values: Concept[]): T | undefined {
  const codings = values.flatMap(({ coding = [] }) => coding)
  return codings.map(({ code }) => lookUp(table, code)).find((each) => each !== undefined)
}

/** Prefixes a concept's text with words such as "Not allergic to", for readers that show no status. */
function withDenialText(
  scope: Scope,
  value: Concept,
  words: string,
  code: Element | undefined,
): Concept {
  const display = value.coding?.[0]?.display
  if (display === undefined) return { ...value, text: `${words} ${nameOf(value)}` }
  const name = qualified(scope, code, display) ?? display
  return { ...value, text: `${words} ${name}` }
}

/**
 * Infers a status from the dates and the enclosing concern. In C-CDA an end, also one on an unknown
 * date, means that the problem is resolved.
 */
function impliedStatus(scope: Scope, observation: Element): string | undefined {
  const { value, nullFlavor } = first(observation, 'effectiveTime/high')?.attributes ?? {}
  if (value !== undefined) return 'resolved'
  const isConcern = isWithin(
    scope,
    TEMPLATE.problemConcern,
    TEMPLATE.allergyConcern,
    TEMPLATE.healthConcern,
    TEMPLATE.ccdProblemAct,
  )
  const concern = isConcern ? lookUp(CONCERN_STATUSES, scope.parent?.status) : undefined
  // Many systems write an unknown end for every open problem, so it counts only in a closed concern.
  return nullFlavor === 'UNK' && concern === 'inactive' ? 'resolved' : concern
}

/** Decides the clinical status. If the section's table says active, an entry cannot end it. */
function clinicalStatus(
  scope: Scope,
  observation: Element,
  value: Concept | undefined,
  observedStatus: string | undefined,
): string | undefined {
  const status = observedStatus ?? impliedStatus(scope, observation)
  const isEndedOrUnknown = status === undefined || status === 'inactive' || status === 'resolved'
  if (!isEndedOrUnknown) return status
  const row = scope.table?.rowOf(observation, value && nameOf(value))
  return row?.status === 'active' ? 'active' : status
}

/** The codes of both statuses. An error or a refutation overrides the clinical status. */
function statusCodes(
  clinical: string | undefined,
  { isError, isRefuted }: { isError: boolean; isRefuted: boolean },
): { clinical?: string | undefined; verification?: string } {
  if (isError) return { verification: 'entered-in-error' }
  return isRefuted ? { clinical: 'inactive', verification: 'refuted' } : { clinical }
}

/** Maps a Problem Observation. A negated one is refuted, or says that there are no problems. */
export function condition(scope: Scope, observation: Element): Fields | undefined {
  const value = conceptOrText(scope, first(observation, 'value'), first(observation, 'text'))
  const isAbsent = isNegated(observation)
  if (value === undefined || isPlaceholder(value)) return undefined
  const meansAnyProblem = hasCode(value, ...ANY_PROBLEM_CODES) || SAYS_NONE.test(value.text ?? '')
  const deniesAll = isAbsent && meansAnyProblem
  const isRefuted = isAbsent && !meansAnyProblem
  const isError = isNullified(scope, observation)
  const { start, end } = mapPeriod(scope, first(observation, 'effectiveTime'))
  const isListed =
    isWithin(scope, TEMPLATE.problemConcern, TEMPLATE.ccdProblemAct) ||
    scope.section === SECTION.problems
  const observedStatus = codeIn(
    PROBLEM_STATUSES,
    consumeValues(scope, observation, TEMPLATE.problemStatus, TEMPLATE.ccdProblemStatus),
  )
  const status = clinicalStatus(scope, observation, value, observedStatus)
  const isOngoing = status === 'active' || status === 'recurrence'
  if (isOngoing && end !== undefined) scope.output.warn('an active problem has an end, left out')
  const category = isListed ? 'problem-list-item' : 'encounter-diagnosis'
  const { clinical, verification } = statusCodes(status, { isError, isRefuted })
  const mapCode = (): Concept => {
    if (deniesAll) return NO_PROBLEM
    return isRefuted
      ? withDenialText(scope, value, 'Does not have', first(observation, 'value'))
      : value
  }
  return resource(scope, 'Condition', {
    identifier: identifiers(observation),
    clinicalStatus: hl7Concept('condition-clinical', clinical),
    verificationStatus: hl7Concept('condition-ver-status', verification),
    category: [hl7Concept('condition-category', category)],
    severity: consumeValues(scope, observation, TEMPLATE.severity)[0],
    code: mapCode(),
    bodySite: concepts(scope, observation, 'targetSiteCode'),
    subject: scope.patient,
    ...(start ? { onsetDateTime: start } : { onsetAge: consumeAge(scope, observation) }),
    abatementDateTime: isOngoing || isError ? undefined : end,
    recordedDate: authoredAt(scope, observation),
    note: consumeNotes(scope, observation),
  })
}

const reactionsIn = (observation: Element): Element[] =>
  statementsIn(observation).filter((each) =>
    hasTemplate(each, TEMPLATE.reaction, TEMPLATE.ccdReaction),
  )

/**
 * Reads an allergy's substance. Many documents point the substance's original text at the narrative
 * of a reaction, so such a text gives way to the name of the code.
 */
function readSubstance(
  scope: Scope,
  observation: Element,
  entity: Element | undefined,
): Concept | undefined {
  const statedSubstance = conceptOrText(scope, first(entity, 'code'), first(entity, 'name'))
  if (statedSubstance === undefined || SAYS_NONE.test(statedSubstance.text ?? ''))
    return statedSubstance
  const { text, coding = [] } = statedSubstance
  const reactions = reactionsIn(observation).flatMap((each) => [
    attribute(each, 'value', 'displayName'),
    ...['text', 'value/originalText'].map((path) => scope.narrative.text(first(each, path))),
  ])
  const isReaction =
    /^#?reaction/i.test(attribute(entity, 'code/originalText/reference', 'value') ?? '') ||
    reactions.some((reaction) => reaction?.toLowerCase() === text?.toLowerCase())
  if (text !== undefined && !isReaction) return statedSubstance
  const name =
    coding.find(({ display }) => display)?.display ??
    attribute(entity, 'code', 'displayName') ??
    scope.narrative.text(first(entity, 'name'))
  // Without a code or a name, the text may be a whole row that also names the substance.
  return name === undefined && coding.length === 0 ? statedSubstance : { coding, text: name }
}

/** The category that a text such as "no known drug allergies" denies. */
function deniedCategory(text: string): string | undefined {
  if (/drug|medication|nkda/i.test(text)) return 'medication'
  return /food|nkfa/i.test(text) ? 'food' : undefined
}

/** What an Allergy Observation says it is about. */
interface AllergyFacts {
  /** The observation's value, which usually says only what kind of allergy it is. */
  readonly kind: Concept | undefined
  readonly type: string | undefined
  readonly category: string | undefined
  /** Undefined if no particular substance is named. */
  readonly allergen: Concept | undefined
  /** The text of the substance, or of the observation if it names none. It may be ''. */
  readonly text: string
}

const SUBSTANCE = 'participant/participantRole/playingEntity'

function readAllergy(scope: Scope, observation: Element): AllergyFacts {
  const kind = concept(scope, first(observation, 'value'))
  const { type, category } = codeIn(KINDS, kind ? [kind] : []) ?? {}
  const substance = readSubstance(scope, observation, first(observation, SUBSTANCE))
  if (substance !== undefined && !hasCode(substance, ...ANY_SUBSTANCE_CODES))
    return { kind, type, category, allergen: substance, text: substance.text ?? '' }
  // Without a substance, the value may name the allergy itself, such as "allergy to peanut".
  const isGeneral = type || category || hasCode(kind, ...GENERAL_KIND_CODES)
  const text = scope.narrative.text(first(observation, 'text')) ?? ''
  return { kind, type, category, allergen: isGeneral ? undefined : kind, text }
}

/** Whether an entry states an allergy, refutes one, or denies all allergies or all of one category. */
type Assertion = 'allergic' | 'refuted' | 'no known allergy'

function assertionOf(observation: Element, { allergen, text }: AllergyFacts): Assertion {
  if (SAYS_NONE.test(text) || hasCode(allergen, ...NO_ALLERGY_CODES)) return 'no known allergy'
  if (!isNegated(observation)) return 'allergic'
  return allergen === undefined ? 'no known allergy' : 'refuted'
}

/** Builds the `code` of an AllergyIntolerance, so that it reads correctly without the status. */
function allergyCode(
  scope: Scope,
  observation: Element,
  { kind, category, allergen, text }: AllergyFacts,
  assertion: Assertion,
): Concept | undefined {
  if (assertion === 'allergic') {
    if (allergen !== undefined) return allergen
    return text === '' ? kind : { ...kind, text }
  }
  if (assertion === 'refuted') {
    const code = first(first(observation, SUBSTANCE), 'code')
    return withDenialText(scope, allergen!, 'Not allergic to', code)
  }
  if (hasCode(allergen, ...NO_ALLERGY_CODES)) return allergen
  const denied = SAYS_NONE.test(text) ? deniedCategory(text) : undefined
  return lookUp(NO_ALLERGY_BY_CATEGORY, denied ?? category) ?? NO_ALLERGY
}

/** Maps an Allergy Observation. A negated one is refuted, or says that there are no allergies. */
export function allergy(scope: Scope, observation: Element): Fields | undefined {
  const allergyFacts = readAllergy(scope, observation)
  const { type, category, allergen, text } = allergyFacts
  const assertion = assertionOf(observation, allergyFacts)
  const hasReaction = reactionsIn(observation).some((each) =>
    conceptOrText(scope, first(each, 'value')),
  )
  // Some systems fill a section without information with an allergy to nothing, which is left out.
  const saysNothing = allergen === undefined && text === '' && !hasReaction
  if (assertion === 'allergic' && saysNothing) return undefined
  const isRefuted = assertion === 'refuted'
  const isError = isNullified(scope, observation)
  const observedStatus = codeIn(
    STATUSES,
    consumeValues(scope, observation, TEMPLATE.allergyStatus, TEMPLATE.ccdAlertStatus),
  )
  // An allergy whose status is stated nowhere counts as active.
  const status = clinicalStatus(scope, observation, allergen, observedStatus) ?? 'active'
  const { clinical, verification } = statusCodes(status, { isError, isRefuted })
  return resource(scope, 'AllergyIntolerance', {
    identifier: identifiers(observation),
    clinicalStatus: hl7Concept('allergyintolerance-clinical', clinical),
    verificationStatus: hl7Concept('allergyintolerance-verification', verification),
    ...(assertion !== 'no known allergy' && { type, category: [category] }),
    code: allergyCode(scope, observation, allergyFacts, assertion),
    patient: scope.patient,
    recordedDate: authoredAt(scope, observation),
    note: consumeNotes(scope, observation),
    ...(assertion === 'allergic' && allergyDetails(scope, observation)),
  })
}

/** Reads a nested Severity Observation. FHIR has no code for "fatal" and the like, so those become text. */
function consumeSeverity(scope: Scope, element: Element): Fields | undefined {
  const values = consumeValues(scope, element, TEMPLATE.severity, TEMPLATE.ccdSeverity)
  const severity = codeIn(SEVERITIES, values)
  if (severity) return { severity }
  const [value] = values
  if (value === undefined) return undefined
  return { description: `Severity: ${nameOf(value)}` }
}

/** Maps a Reaction Observation. `grading` is what `consumeSeverity` read for it. */
function mapReaction(scope: Scope, reaction: Element, grading: Fields): Fields {
  const sign = conceptOrText(scope, first(reaction, 'value'), first(reaction, 'text'))
  return {
    manifestation: [sign ?? UNKNOWN],
    description: grading['description'],
    onset: mapPeriod(scope, first(reaction, 'effectiveTime')).start,
    severity: grading['severity'],
  }
}

/** Maps an allergy's reactions. A reaction without a severity takes the allergy's. */
function mapReactions(scope: Scope, observation: Element): Fields[] {
  const reactions = consume(scope, observation, TEMPLATE.reaction, TEMPLATE.ccdReaction)
  const ownGradings = reactions.map((reaction) => consumeSeverity(scope, reaction))
  // Reading the allergy's severity marks it as mapped, so it is read only if a reaction needs it.
  const hasUngradedReaction = ownGradings.includes(undefined)
  const allergyGrading = hasUngradedReaction ? consumeSeverity(scope, observation) : undefined
  return reactions.map((reaction, at) => {
    const grading = ownGradings[at] ?? allergyGrading
    return mapReaction(scope, reaction, grading ?? {})
  })
}

/** Maps what only an allergy that is present has: its criticality, onset and reactions. */
function allergyDetails(scope: Scope, observation: Element): Fields {
  return {
    criticality: codeIn(CRITICALITIES, consumeValues(scope, observation, TEMPLATE.criticality)),
    onsetDateTime: mapPeriod(scope, first(observation, 'effectiveTime')).start,
    reaction: mapReactions(scope, observation),
  }
}

/** Maps a Family History Organizer, with the conditions of its one relative. */
export function familyHistory(scope: Scope, organizer: Element): Fields {
  const relative = first(organizer, 'subject/relatedSubject')
  const person = first(relative, 'subject')
  const gender = genderOf(person)
  const conditions = consume(
    scope,
    organizer,
    TEMPLATE.familyHistory,
    TEMPLATE.ccdFamilyHistory,
  ).map((observation) => ({
    code: conceptOrText(scope, first(observation, 'value'), first(observation, 'text')) ?? UNKNOWN,
    contributedToDeath: consume(scope, observation, TEMPLATE.familyDeath).length > 0 || undefined,
    onsetAge: consumeAge(scope, observation),
  }))
  const isDead =
    attribute(person, 'sdtc:deceasedInd', 'value') === 'true' ||
    conditions.some(({ contributedToDeath }) => contributedToDeath)
  return resource(scope, 'FamilyMemberHistory', {
    identifier: identifiers(organizer),
    status: isNullified(scope, organizer) ? 'entered-in-error' : 'completed',
    patient: scope.patient,
    name: all(person, 'name').map((name) => scope.narrative.text(name))[0],
    relationship: concept(scope, first(relative, 'code')) ?? UNKNOWN,
    sex: gender && {
      coding: [{ system: 'http://hl7.org/fhir/administrative-gender', code: gender }],
    },
    bornDate: dateOf(scope, first(person, 'birthTime')),
    deceasedBoolean: isDead || undefined,
    condition: conditions,
  })
}
