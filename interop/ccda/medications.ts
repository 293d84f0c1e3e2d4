/** Maps medications and immunizations, taken or intended. */
import { isFillerDate } from '../../clinical/death.ts'
import {
  amountChoice,
  concept,
  conceptOrText,
  concepts,
  identifiers,
  nameOf,
  quantity,
  consumeValues,
  type Concept,
} from './datatypes.ts'
import { UNKNOWN } from './missing-data.ts'
import { decimal, type Fields } from './output.ts'
import { addPerformers, addPractitioner, nameReference } from './parties.ts'
import { isCarePlaceholder, isPlaceholder } from './placeholders.ts'
import {
  hasTemplate,
  isEvent,
  isNegated,
  isNullified,
  lookUp,
  consumeNotes,
  resource,
  statementsIn,
  statusIn,
  statusOf,
  consume,
  type Scope,
} from './scope.ts'
import { codedNames, instructionsIn, type Row } from './table.ts'
import { TEMPLATE } from './templates.ts'
import { authoredAt, mapPeriod, timeChoice } from './time.ts'
import { all, attribute, first, textOf, type Element } from './xml.ts'

const SHARED_STATUSES = {
  active: 'active',
  ordered: 'active',
  discontinued: 'stopped',
  completed: 'completed',
  aborted: 'stopped',
  suspended: 'on-hold',
  held: 'on-hold',
}
const STATEMENT_STATUSES = { ...SHARED_STATUSES, cancelled: 'not-taken', new: 'intended' }
const REQUEST_STATUSES = { ...SHARED_STATUSES, cancelled: 'cancelled', new: 'draft' }
/** The values of a Medication Status observation or of a table's status, by name and by SNOMED CT code. */
const OBSERVED_STATUSES = {
  active: 'active',
  current: 'active',
  ordered: 'active',
  taking: 'active',
  55561003: 'active',
  'on hold': 'on-hold',
  421139008: 'on-hold',
  'no longer active': 'completed',
  inactive: 'completed',
  completed: 'completed',
  expired: 'completed',
  'prior history': 'completed',
  73425007: 'completed',
  392521001: 'completed',
  discontinued: 'stopped',
  stopped: 'stopped',
  'not taking': 'stopped',
  'not-taking': 'stopped',
  410546004: 'stopped',
}
/** The sections that list what a patient takes: her medications, and those at discharge. */
const MEDICATION_LISTS = ['10160-0', '10183-2', '75311-1']
const TIMING_EVENT = /^(?:HS|WAKE|[AP]?C[MDV]?)$/

/**
 * Returns a scope in which an entry's references to another drug's row of the section's table lead to
 * the same cell of its own row, or nowhere. It adds a warning to the output if there is such a reference.
 */
function withOwnRow(scope: Scope, activity: Element): Scope {
  const { table, narrative } = scope
  const match = table?.matchOf(activity)
  if (match === undefined || match.foreign.length === 0) return scope
  const { own: ownRow, foreign: foreignRows } = match
  scope.output.warn("an entry refers to another drug's row of the table, which is ignored")
  const nameElements = all(activity, 'consumable/manufacturedProduct/*/code/originalText')

  function text(element: Element | undefined): string | undefined {
    const cited = table!.cellOf(element)
    const readsForeignRow = cited && foreignRows.includes(cited.row) && !textOf(element)
    if (!readsForeignRow) return narrative.text(element)
    if (nameElements.includes(element!)) return codedNames(activity)[0]
    const { row, column } = cited
    const isOtherColumn = column !== undefined && ownRow?.headings[column] !== row.headings[column]
    if (isOtherColumn) return undefined
    const words = column === undefined ? ownRow?.cells.join(' ') : ownRow?.cells[column]
    return narrative.text({ ...element!, content: [words ?? ''] })
  }
  return { ...scope, narrative: { text } }
}

/** Finds a medicine's row of the table. If it cites another drug's row, only the match by name counts. */
function findRow(
  { table }: Scope,
  activity: Element,
  product: Concept | undefined,
): Row | undefined {
  const match = table?.matchOf(activity)
  if (match && match.foreign.length > 0) return match.own
  const productName = product && nameOf(product)
  const citedOrNamedRow = table?.rowOf(activity, productName)
  return citedOrNamedRow ?? match?.own
}

function readProduct(scope: Scope, activity: Element): Concept | undefined {
  const product = first(activity, 'consumable/manufacturedProduct')
  const material =
    first(product, 'manufacturedMaterial') ?? first(product, 'manufacturedLabeledDrug')
  const texts = [first(material, 'name'), first(activity, 'text')]
  return conceptOrText(scope, first(material, 'code'), ...texts)
}

/** The `effectiveTime` that says when, as opposed to how often. */
function findCourseTime(activity: Element): Element | undefined {
  return all(activity, 'effectiveTime').find(
    ({ attributes }) => !/^[PE]IVL/.test(attributes['xsi:type'] ?? ''),
  )
}

const isInMedicationList = ({ section = '' }: Scope): boolean => MEDICATION_LISTS.includes(section)

/** Reads the status in a nested Medication Status observation, and marks that as mapped. */
function observedStatus(scope: Scope, activity: Element): string | undefined {
  const observation = statementsIn(activity).find(
    (each) =>
      !isNegated(each) &&
      (hasTemplate(each, TEMPLATE.ccdMedicationStatus, TEMPLATE.ccdStatus) ||
        attribute(each, 'code', 'code') === '33999-4'),
  )
  const value = first(observation, 'value')
  // The words come first, because one vendor sends "No Longer Active" with the code for "on hold".
  const words = concept(scope, value)?.text ?? textOf(value)
  const statusByObservation =
    lookUp(OBSERVED_STATUSES, words?.toLowerCase()) ??
    lookUp(OBSERVED_STATUSES, value?.attributes['code'])
  if (statusByObservation !== undefined) scope.used.add(observation!)
  return statusByObservation
}

/** The day on which an entry's course ends, as YYYYMMDD or less. A filler date counts as none. */
function endDayOf(activity: Element): string | undefined {
  const day = attribute(findCourseTime(activity), 'high', 'value')?.slice(0, 8)
  return day === undefined || isFillerDate(day) ? undefined : day
}

/** Whether an entry's course ended before the day of the document. */
function hasEnded(scope: Scope, activity: Element): boolean {
  const end = endDayOf(activity)
  if (end === undefined || scope.day === undefined) return false
  // An end that is a bare year or month is compared at that precision.
  return end < scope.day.slice(0, end.length)
}

/** Whether neither the entry nor its row gives an end, and it is not a dose at a single time. */
function isOpenEnded(activity: Element, row: Row | undefined): boolean {
  if (endDayOf(activity) !== undefined || row?.hasEnd) return false
  const isSingleDose = isEvent(activity) && findCourseTime(activity)?.attributes['value']
  return !isSingleDose
}

/**
 * Decides a medicine's status. Many systems write `completed` in every entry, and the real status
 * elsewhere or nowhere. So a status observation, or else the row of the table, can overrule an entry
 * that says completed, active or nothing.
 */
function currentStatus(scope: Scope, activity: Element, row: Row | undefined): string {
  const statuses = isEvent(activity) ? STATEMENT_STATUSES : REQUEST_STATUSES
  const entryStatus = statusIn(scope, activity, statuses) ?? 'unknown'
  const tableStatus = lookUp(OBSERVED_STATUSES, row?.status)
  // To some systems, `new` is a medicine that was newly prescribed, so an active row overrules it.
  const isNew = entryStatus === 'draft' || entryStatus === 'intended'
  if (isNew && tableStatus === 'active' && isInMedicationList(scope)) return 'active'
  if (!['completed', 'active', 'unknown'].includes(entryStatus)) return entryStatus

  const statusByObservation = observedStatus(scope, activity)
  if (statusByObservation !== undefined) {
    const isCalledActive = tableStatus === 'active'
    return overrule(entryStatus, statusByObservation, {
      isCalledActive,
      isOver: hasEnded(scope, activity),
    })
  }
  if (tableStatus !== undefined) {
    // "Ordered" beside an end that only the table has is the order's status, not the course's.
    const hasEndOnlyInTable = row?.hasEnd && endDayOf(activity) === undefined
    if (hasEndOnlyInTable && row.status === 'ordered') return entryStatus
    const isCalledActive = entryStatus === 'active'
    return overrule(entryStatus, tableStatus, { isCalledActive, isOver: hasEnded(scope, activity) })
  }
  const mayStillBeTaken = isInMedicationList(scope) && isOpenEnded(activity, row)
  return entryStatus === 'completed' && mayStillBeTaken ? 'unknown' : entryStatus
}

/**
 * Replaces an entry's status with one that was found elsewhere. That cannot revive a course whose
 * end has passed (`isOver`). Nor can it end a running course that another part of the document calls
 * active: such a medicine stays in sight, as `unknown`.
 */
function overrule(
  entryStatus: string,
  foundStatus: string,
  { isCalledActive, isOver }: { isCalledActive: boolean; isOver: boolean },
): string {
  const goesOn = foundStatus === 'active' || foundStatus === 'on-hold'
  if (goesOn) return isOver ? entryStatus : foundStatus
  return isCalledActive && !isOver ? 'unknown' : foundStatus
}

/**
 * Finds a medicine's instructions. An entry's text is often its name or its whole row, and the
 * instructions stand in a column.
 */
function findInstructions(
  scope: Scope,
  activity: Element,
  row: Row | undefined,
): string | undefined {
  const element = first(activity, 'text')
  const text = scope.narrative.text(element)
  if (row === undefined) return text
  if (text === undefined) return row.instructions
  const product = readProduct(scope, activity)
  const drug = product && nameOf(product)
  const isOwnInstruction = textOf(element) !== undefined && text !== drug
  return isOwnInstruction ? text : instructionsIn(row, text, drug ?? '')
}

/** Converts a medicine's frequency to `Timing.repeat`. */
function mapFrequency(scope: Scope, activity: Element): Fields {
  const event = attribute(activity, 'effectiveTime/event', 'code') ?? ''
  if (first(activity, 'effectiveTime/offset')) scope.output.skip('offset of a dose from an event')
  const when = TIMING_EVENT.test(event) ? [event] : []
  const period = first(activity, 'effectiveTime/period')
  // A period is one value, or a range such as "every 4 to 6 hours".
  const shortestPeriod = first(period, 'low') ?? period
  if (shortestPeriod === undefined) return { when }
  const { value, unit = '' } = shortestPeriod.attributes
  if (value === undefined) return { when }
  const high = first(period, 'high')?.attributes
  const isValid = decimal(value) && Number(value) > 0 && /^(?:s|min|h|d|wk|mo|a)$/.test(unit)
  const hasTwoUnits = high?.['value'] !== undefined && high['unit'] !== unit
  if (!isValid || hasTwoUnits) {
    scope.output.warn('the frequency of a medication is not valid, and is left out')
    return { when }
  }
  // With institutionSpecified, "every 8 hours" stands for "three times a day".
  const isInstitutionSpecified = all(activity, 'effectiveTime').some(
    ({ attributes }) => attributes['institutionSpecified'] === 'true',
  )
  const frequency = 24 / Number(value)
  const dividesDay = unit === 'h' && !high && Number.isInteger(frequency) && frequency <= 24
  if (isInstitutionSpecified && dividesDay) {
    return { frequency, period: 1, periodUnit: 'd', when }
  }
  const periodMax = decimal(high?.['value'])
  return { frequency: 1, period: decimal(value), periodMax, periodUnit: unit, when }
}

/** A precondition means "as needed", which is given with its reason if there is one. */
function mapAsNeeded(precondition: Element | undefined, reason: Concept | undefined): Fields {
  if (reason !== undefined) return { asNeededCodeableConcept: reason }
  return precondition === undefined ? {} : { asNeededBoolean: true }
}

/** Builds a medicine's Dosage. `bounds` has a prescription's `event` and `boundsPeriod`. */
function mapDosage(
  scope: Scope,
  activity: Element,
  row: Row | undefined,
  bounds: Fields = {},
): Fields {
  const textsOf = (template: string): string =>
    consume(scope, activity, template)
      .flatMap((each) => scope.narrative.text(first(each, 'text')) ?? [])
      .join(' ')
  const precondition = first(activity, 'precondition/criterion')
  const reason = concept(scope, first(precondition, 'value'))
  const dose = amountChoice(scope, 'dose', first(activity, 'doseQuantity'))
  const form = concept(scope, first(activity, 'administrationUnitCode'))
  const count = dose['doseQuantity'] as Fields | undefined
  // A dose without a unit counts the product's form, such as tablets.
  if (count && form && count['unit'] === undefined) {
    dose['doseQuantity'] = { value: count['value'], unit: nameOf(form) }
  }
  const maximum = {
    numerator: quantity(scope, first(activity, 'maxDoseQuantity/numerator')),
    denominator: quantity(scope, first(activity, 'maxDoseQuantity/denominator')),
  }
  const { event, ...course } = bounds
  return {
    text: textsOf(TEMPLATE.freeTextSig) || findInstructions(scope, activity, row),
    patientInstruction: textsOf(TEMPLATE.instruction),
    timing: { event, repeat: { ...course, ...mapFrequency(scope, activity) } },
    ...mapAsNeeded(precondition, reason),
    site: concept(scope, first(activity, 'approachSiteCode')),
    route: concept(scope, first(activity, 'routeCode')),
    doseAndRate: [{ ...dose, ...amountChoice(scope, 'rate', first(activity, 'rateQuantity')) }],
    maxDosePerPeriod: maximum.numerator && maximum.denominator ? maximum : undefined,
  }
}

/** Maps a Medication Activity: an event to a MedicationStatement, an intent to a MedicationRequest. */
export function medication(outer: Scope, activity: Element): Fields | undefined {
  const scope = withOwnRow(outer, activity)
  const product = readProduct(scope, activity)
  if (product && isPlaceholder(product)) return undefined
  const row = findRow(scope, activity, product)
  const common = {
    identifier: identifiers(activity),
    medicationCodeableConcept: product ?? UNKNOWN,
    subject: scope.patient,
    reasonCode: consumeValues(scope, activity, TEMPLATE.indication),
    note: consume(scope, activity, TEMPLATE.comment).map((comment) => ({
      text: scope.narrative.text(first(comment, 'text')),
    })),
  }
  if (isEvent(activity)) {
    const isRefused = isNegated(activity) && !isNullified(scope, activity)
    return resource(scope, 'MedicationStatement', {
      ...common,
      status: isRefused ? 'not-taken' : currentStatus(scope, activity, row),
      statusReason: isRefused ? consumeValues(scope, activity, TEMPLATE.reason) : undefined,
      ...timeChoice(scope, 'effective', findCourseTime(activity)),
      dateAsserted: authoredAt(scope, activity),
      dosage: [mapDosage(scope, activity, row)],
    })
  }
  const { boundsDateTime, boundsPeriod } = timeChoice(scope, 'bounds', findCourseTime(activity))
  // In a list of medications, the mood INT is how a prescription is written.
  const isPrescribed =
    activity.attributes['moodCode'] === 'INT' &&
    isInMedicationList(scope) &&
    !hasTemplate(activity, TEMPLATE.plannedMedication)
  return resource(scope, 'MedicationRequest', {
    ...common,
    status: currentStatus(scope, activity, row),
    intent: isPrescribed ? 'order' : intentOf(activity),
    doNotPerform: isNegated(activity) || undefined,
    authoredOn: authoredAt(scope, activity),
    requester:
      addPractitioner(scope, first(activity, 'author/assignedAuthor')) ?? findPrescriber(activity),
    dosageInstruction: [mapDosage(scope, activity, row, { event: [boundsDateTime], boundsPeriod })],
  })
}

/** The author of the Medication Supply Order. */
function findPrescriber(activity: Element): Fields | undefined {
  const order = statementsIn(activity).find((each) => hasTemplate(each, TEMPLATE.supplyOrder))
  return nameReference(first(order, 'author/assignedAuthor'))
}

/** Maps the mood of a statement that is no event to FHIR's `intent`. */
export function intentOf({ attributes: { moodCode } }: Element): string {
  if (moodCode === 'PRP') return 'proposal'
  return moodCode === 'RQO' || moodCode === 'ARQ' ? 'order' : 'plan'
}

/** Maps an Immunization Activity. One that is only intended is mapped as a medication. */
export function immunization(outer: Scope, activity: Element): Fields | undefined {
  if (!isEvent(activity)) return medication(outer, activity)
  const scope = withOwnRow(outer, activity)
  const vaccine = readProduct(scope, activity)
  if (isCarePlaceholder(vaccine)) return undefined
  const product = first(activity, 'consumable/manufacturedProduct')
  const isSkipped =
    isNegated(activity) ||
    /^(?:cancelled|aborted|held|suspended|new)$/.test(statusOf(activity) ?? '')
  const { start, end } = mapPeriod(scope, findCourseTime(activity))
  const date = start ?? end
  const refusals = consume(scope, activity, TEMPLATE.immunizationRefusal).flatMap((each) =>
    concepts(scope, each, 'code'),
  )
  const doseDetails = {
    lotNumber: textOf(first(product, 'manufacturedMaterial/lotNumberText')),
    manufacturer: { display: textOf(first(product, 'manufacturerOrganization/name')) },
    site: concept(scope, first(activity, 'approachSiteCode')),
    route: concept(scope, first(activity, 'routeCode')),
    doseQuantity: quantity(scope, first(activity, 'doseQuantity')),
  }
  return resource(scope, 'Immunization', {
    identifier: identifiers(activity),
    status: statusIn(scope, activity, {}) ?? (isSkipped ? 'not-done' : 'completed'),
    statusReason: refusals[0],
    vaccineCode: vaccine ?? UNKNOWN,
    patient: scope.patient,
    ...(date === undefined ? { occurrenceString: 'unknown' } : { occurrenceDateTime: date }),
    recorded: authoredAt(scope, activity),
    ...(!isSkipped && doseDetails),
    performer: addPerformers(scope, activity).map((actor) => ({ actor })),
    note: consumeNotes(scope, activity),
    reasonCode: consumeValues(scope, activity, TEMPLATE.indication),
  })
}
