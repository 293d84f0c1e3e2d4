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
function refuted(scope: Scope, value: Concept, words: string, code: Element | undefined): Concept {
  const display = value.coding?.[0]?.display
  const name = display === undefined ? nameOf(value) : (qualified(scope, code, display) ?? display)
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
  // Many systems write an unknown end for every open problem.
  return nullFlavor === 'UNK' && concern === 'inactive' ? 'resolved' : concern
}

/** Decides the clinical status. If the section's table says active, an entry cannot end it. */
function clinicalStatus(
  scope: Scope,
  observation: Element,
  value: Concept | undefined,
  observed: string | undefined,
): string | undefined {
  const status = observed ?? impliedStatus(scope, observation)
  if (status !== undefined && status !== 'inactive' && status !== 'resolved') return status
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
  const isNone =
    isAbsent &&
    (hasCode(value, '55607006', '64572001', '404684003', '160245001') ||
      SAYS_NONE.test(value.text ?? ''))
  const isRefuted = isAbsent && !isNone
  const isError = isNullified(scope, observation)
  const { start, end } = mapPeriod(scope, first(observation, 'effectiveTime'))
  const isListed =
    isWithin(scope, TEMPLATE.problemConcern, TEMPLATE.ccdProblemAct) ||
    scope.section === SECTION.problems
  const observed = codeIn(
    PROBLEM_STATUSES,
    consumeValues(scope, observation, TEMPLATE.problemStatus, TEMPLATE.ccdProblemStatus),
  )
  const status = clinicalStatus(scope, observation, value, observed)
  const isOngoing = status === 'active' || status === 'recurrence'
  if (isOngoing && end !== undefined) scope.output.warn('an active problem has an end, left out')
  const category = isListed ? 'problem-list-item' : 'encounter-diagnosis'
  const { clinical, verification } = statusCodes(status, { isError, isRefuted })
  const mapCode = (): Concept => {
    if (isNone) return NO_PROBLEM
    return isRefuted ? refuted(scope, value, 'Does not have', first(observation, 'value')) : value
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

/**
 * Reads an allergy's substance. Many documents point the substance's original text at the narrative
 * of a reaction.
 */
function readSubstance(
  scope: Scope,
  observation: Element,
  entity: Element | undefined,
): Concept | undefined {
  const named = conceptOrText(scope, first(entity, 'code'), first(entity, 'name'))
  if (named === undefined || SAYS_NONE.test(named.text ?? '')) return named
  const { text, coding = [] } = named
  const reactions = statementsIn(observation)
    .filter((each) => hasTemplate(each, TEMPLATE.reaction, TEMPLATE.ccdReaction))
    .flatMap((each) => [
      attribute(each, 'value', 'displayName'),
      ...['text', 'value/originalText'].map((path) => scope.narrative.text(first(each, path))),
    ])
  const isReaction =
    /^#?reaction/i.test(attribute(entity, 'code/originalText/reference', 'value') ?? '') ||
    reactions.some((reaction) => reaction?.toLowerCase() === text?.toLowerCase())
  if (text !== undefined && !isReaction) return named
  const name =
    coding.find(({ display }) => display)?.display ??
    attribute(entity, 'code', 'displayName') ??
    scope.narrative.text(first(entity, 'name'))
  // Without a code or a name, the text may be a whole row that also names the substance.
  return name === undefined && coding.length === 0 ? named : { coding, text: name }
}

/** The category that a text such as "no known drug allergies" denies. */
function deniedCategory(text: string): string | undefined {
  if (/drug|medication|nkda/i.test(text)) return 'medication'
  return /food|nkfa/i.test(text) ? 'food' : undefined
}

/** Maps an Allergy Observation. A negated one is refuted, or says that there are no allergies. */
export function allergy(scope: Scope, observation: Element): Fields | undefined {
  const kind = concept(scope, first(observation, 'value'))
  const { type, category } = codeIn(KINDS, kind ? [kind] : []) ?? {}
  const entity = first(observation, 'participant/participantRole/playingEntity')
  const named = readSubstance(scope, observation, entity)
  // "Substance" and "drug or medicament" stand for any substance.
  const substance = hasCode(named, '105590001', '410942007') ? undefined : named
  const text = (substance ? substance.text : scope.narrative.text(first(observation, 'text'))) ?? ''
  const saysNone = SAYS_NONE.test(text)
  // Without a substance, the value may name the allergy itself, such as "allergy to peanut".
  const isGeneral = type || category || hasCode(kind, '418038007', '420134006', '106190000')
  const value = substance ?? (isGeneral ? undefined : kind)
  const isAbsent = isNegated(observation)
  const hasNoAllergyCode = hasCode(
    value,
    '716186003',
    '409137002',
    '429625007',
    '428607008',
    '160244002',
  )
  const isNone = saysNone || hasNoAllergyCode || (isAbsent && value === undefined)
  const hasReaction = statementsIn(observation).some(
    (each) =>
      hasTemplate(each, TEMPLATE.reaction, TEMPLATE.ccdReaction) &&
      conceptOrText(scope, first(each, 'value')),
  )
  // Some systems fill a section without information with an allergy to nothing.
  if (!isNone && value === undefined && text === '' && !hasReaction) return undefined
  const isRefuted = isAbsent && !isNone
  const isError = isNullified(scope, observation)
  const mapCode = (): Concept | undefined => {
    if (hasNoAllergyCode) return value
    if (isNone) {
      const denied = saysNone ? deniedCategory(text) : undefined
      return lookUp(NO_ALLERGY_BY_CATEGORY, denied ?? category) ?? NO_ALLERGY
    }
    if (isRefuted) return refuted(scope, value!, 'Not allergic to', first(entity, 'code'))
    return value ?? (text === '' ? kind : { ...kind, text })
  }
  const observed = codeIn(
    STATUSES,
    consumeValues(scope, observation, TEMPLATE.allergyStatus, TEMPLATE.ccdAlertStatus),
  )
  const status = clinicalStatus(scope, observation, value, observed) ?? 'active'
  const { clinical, verification } = statusCodes(status, { isError, isRefuted })
  return resource(scope, 'AllergyIntolerance', {
    identifier: identifiers(observation),
    clinicalStatus: hl7Concept('allergyintolerance-clinical', clinical),
    verificationStatus: hl7Concept('allergyintolerance-verification', verification),
    ...(!isNone && { type, category: [category] }),
    code: mapCode(),
    patient: scope.patient,
    recordedDate: authoredAt(scope, observation),
    note: consumeNotes(scope, observation),
    ...(!isNone && !isRefuted && allergyDetails(scope, observation)),
  })
}

function allergyDetails(scope: Scope, observation: Element): Fields {
  const readSeverity = (element: Element): Fields | undefined => {
    const values = consumeValues(scope, element, TEMPLATE.severity, TEMPLATE.ccdSeverity)
    const severity = codeIn(SEVERITIES, values)
    if (severity) return { severity }
    // FHIR has no code for "mild to moderate" or "fatal".
    return values[0] && { description: `Severity: ${nameOf(values[0])}` }
  }
  // The allergy's own severity counts as mapped only if a reaction needs it, so it is read late.
  let overall: Fields | undefined
  const overallSeverity = (): Fields => {
    overall ??= readSeverity(observation) ?? {}
    return overall
  }
  return {
    criticality: codeIn(CRITICALITIES, consumeValues(scope, observation, TEMPLATE.criticality)),
    onsetDateTime: mapPeriod(scope, first(observation, 'effectiveTime')).start,
    reaction: consume(scope, observation, TEMPLATE.reaction, TEMPLATE.ccdReaction).map(
      (reaction) => {
        const { severity, description } = readSeverity(reaction) ?? overallSeverity()
        return {
          manifestation: [
            conceptOrText(scope, first(reaction, 'value'), first(reaction, 'text')) ?? UNKNOWN,
          ],
          description,
          onset: mapPeriod(scope, first(reaction, 'effectiveTime')).start,
          severity,
        }
      },
    ),
  }
}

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
