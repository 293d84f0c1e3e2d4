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
  takeAge,
  takeValues,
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
  notesOf,
  resource,
  statementsIn,
  take,
  type Scope,
} from './scope.ts'
import { SNOMED } from './systems.ts'
import { authoredAt, dateOf, periodOf } from './time.ts'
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
const KINDS: Readonly<Record<string, readonly [string | undefined, string | undefined]>> = {
  419199007: ['allergy', undefined],
  416098002: ['allergy', 'medication'],
  414285001: ['allergy', 'food'],
  426232007: ['allergy', 'environment'],
  59037007: ['intolerance', 'medication'],
  235719002: ['intolerance', 'food'],
  419511003: [undefined, 'medication'],
  418471000: [undefined, 'food'],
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

/** The text says so too, for readers that show a name and no status. */
function refuted(scope: Scope, value: Concept, words: string, code: Element | undefined): Concept {
  const display = value.coding?.[0]?.display
  const name = display === undefined ? nameOf(value) : (qualified(scope, code, display) ?? display)
  return { ...value, text: `${words} ${name}` }
}

/** In C-CDA an end, also one on an unknown date, means that the problem is resolved. */
function impliedStatus(scope: Scope, observation: Element): string | undefined {
  const { value, nullFlavor } = first(observation, 'effectiveTime/high')?.attributes ?? {}
  if (value !== undefined) return 'resolved'
  const isConcern = isWithin(scope, '22.4.3', '22.4.30', '22.4.132', '1.27')
  const concern = isConcern ? lookUp(CONCERN_STATUSES, scope.parent?.status) : undefined
  // Many systems write an unknown end for every open problem.
  return nullFlavor === 'UNK' && concern === 'inactive' ? 'resolved' : concern
}

/** What the table calls active stays in sight, whatever its entry says. */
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
  const { start, end } = periodOf(scope, first(observation, 'effectiveTime'))
  const isListed = isWithin(scope, '22.4.3', '1.27') || scope.section === '11450-4'
  const observed = codeIn(PROBLEM_STATUSES, takeValues(scope, observation, '22.4.6', '1.50'))
  const status = clinicalStatus(scope, observation, value, observed)
  const isOngoing = status === 'active' || status === 'recurrence'
  if (isOngoing && end !== undefined) scope.output.warn('an active problem has an end, left out')
  const category = isListed ? 'problem-list-item' : 'encounter-diagnosis'
  return resource(scope, 'Condition', {
    identifier: identifiers(observation),
    clinicalStatus: hl7Concept(
      'condition-clinical',
      isError ? undefined : isRefuted ? 'inactive' : status,
    ),
    verificationStatus: hl7Concept(
      'condition-ver-status',
      isError ? 'entered-in-error' : isRefuted ? 'refuted' : undefined,
    ),
    category: [hl7Concept('condition-category', category)],
    severity: takeValues(scope, observation, '22.4.8')[0],
    code: isNone
      ? NO_PROBLEM
      : isRefuted
        ? refuted(scope, value, 'Does not have', first(observation, 'value'))
        : value,
    bodySite: concepts(scope, observation, 'targetSiteCode'),
    subject: scope.patient,
    ...(start ? { onsetDateTime: start } : { onsetAge: takeAge(scope, observation) }),
    abatementDateTime: isOngoing || isError ? undefined : end,
    recordedDate: authoredAt(scope, observation),
    note: notesOf(scope, observation),
  })
}

/** Many documents point the substance's original text at the narrative of a reaction. */
function substanceOf(
  scope: Scope,
  observation: Element,
  entity: Element | undefined,
): Concept | undefined {
  const named = conceptOrText(scope, first(entity, 'code'), first(entity, 'name'))
  if (named === undefined || SAYS_NONE.test(named.text ?? '')) return named
  const { text, coding = [] } = named
  const reactions = statementsIn(observation)
    .filter((each) => hasTemplate(each, '22.4.9', '1.54'))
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

export function allergy(scope: Scope, observation: Element): Fields | undefined {
  const kind = concept(scope, first(observation, 'value'))
  const [type, category] = codeIn(KINDS, kind ? [kind] : []) ?? []
  const entity = first(observation, 'participant/participantRole/playingEntity')
  const named = substanceOf(scope, observation, entity)
  // "Substance" and "drug or medicament" stand for any substance.
  const substance = hasCode(named, '105590001', '410942007') ? undefined : named
  const text = (substance ? substance.text : scope.narrative.text(first(observation, 'text'))) ?? ''
  const saysNone = SAYS_NONE.test(text)
  // Without a substance, the value may name the allergy itself, such as "allergy to peanut".
  const isGeneral = type || category || hasCode(kind, '418038007', '420134006', '106190000')
  const value = substance ?? (isGeneral ? undefined : kind)
  const isAbsent = isNegated(observation)
  const statesNone = hasCode(value, '716186003', '409137002', '429625007', '428607008', '160244002')
  const isNone = saysNone || statesNone || (isAbsent && value === undefined)
  const hasReaction = statementsIn(observation).some(
    (each) => hasTemplate(each, '22.4.9', '1.54') && conceptOrText(scope, first(each, 'value')),
  )
  // Some systems fill a section without information with an allergy to nothing.
  if (!isNone && value === undefined && text === '' && !hasReaction) return undefined
  const isRefuted = isAbsent && !isNone
  const isError = isNullified(scope, observation)
  const worded = /drug|medication|nkda/i.test(text)
    ? 'medication'
    : /food|nkfa/i.test(text) && 'food'
  const scopeOfNone = (saysNone && worded) || category
  const stated = value ?? (text === '' ? kind : { ...kind, text })
  const none = statesNone ? value : (lookUp(NO_ALLERGY_BY_CATEGORY, scopeOfNone) ?? NO_ALLERGY)
  const observed = codeIn(STATUSES, takeValues(scope, observation, '22.4.28', '1.39'))
  const status = clinicalStatus(scope, observation, value, observed) ?? 'active'
  return resource(scope, 'AllergyIntolerance', {
    identifier: identifiers(observation),
    clinicalStatus: hl7Concept(
      'allergyintolerance-clinical',
      isError ? undefined : isRefuted ? 'inactive' : status,
    ),
    verificationStatus: hl7Concept(
      'allergyintolerance-verification',
      isError ? 'entered-in-error' : isRefuted ? 'refuted' : undefined,
    ),
    ...(!isNone && { type, category: [category] }),
    code: isNone
      ? none
      : isRefuted
        ? refuted(scope, value!, 'Not allergic to', first(entity, 'code'))
        : stated,
    patient: scope.patient,
    recordedDate: authoredAt(scope, observation),
    note: notesOf(scope, observation),
    ...(!isNone && !isRefuted && allergyDetails(scope, observation)),
  })
}

function allergyDetails(scope: Scope, observation: Element): Fields {
  const severityOf = (element: Element): Fields | undefined => {
    const values = takeValues(scope, element, '22.4.8', '1.55')
    const severity = codeIn(SEVERITIES, values)
    // FHIR has no code for "mild to moderate" or "fatal".
    return (
      values[0] && (severity ? { severity } : { description: `Severity: ${nameOf(values[0])}` })
    )
  }
  let overall: Fields | undefined
  return {
    criticality: codeIn(CRITICALITIES, takeValues(scope, observation, '22.4.145')),
    onsetDateTime: periodOf(scope, first(observation, 'effectiveTime')).start,
    reaction: take(scope, observation, '22.4.9', '1.54').map((reaction) => {
      const { severity, description } =
        severityOf(reaction) ?? (overall ??= severityOf(observation) ?? {})
      return {
        manifestation: [
          conceptOrText(scope, first(reaction, 'value'), first(reaction, 'text')) ?? UNKNOWN,
        ],
        description,
        onset: periodOf(scope, first(reaction, 'effectiveTime')).start,
        severity,
      }
    }),
  }
}

export function familyHistory(scope: Scope, organizer: Element): Fields {
  const relative = first(organizer, 'subject/relatedSubject')
  const person = first(relative, 'subject')
  const gender = genderOf(person)
  const conditions = take(scope, organizer, '22.4.46', '1.22').map((observation) => ({
    code: conceptOrText(scope, first(observation, 'value'), first(observation, 'text')) ?? UNKNOWN,
    contributedToDeath: take(scope, observation, '22.4.47').length > 0 || undefined,
    onsetAge: takeAge(scope, observation),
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
