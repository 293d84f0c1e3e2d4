/**
 * The list of current medicines. docs/reference/clinical/medicines.md has the rules.
 * A medicine's `lead` is the current record that gives its line the name, the dosage and the flags.
 */
import { dosagesOf, lastDayOf, startOf } from '../../course.ts'
import { dosageKey } from '../../dosage.ts'
import { hasFlag, describeValue, type RecordFacts } from '../../facts.ts'
import { compare, distinct, joined, textAt, textsAt, valuesAt } from '../../json.ts'
import { Links } from '../../links.ts'
import { plainDrugName } from '../../medication.ts'
import { wardUse } from '../../medicine-end.ts'
import { standingOf } from '../../standing.ts'
import { drugNamed, drugOf, ingredientsIn, rxNormCodings } from '../../terminology/drugs.ts'
import { buildConflict, firstOfEach } from '../lines.ts'
import { sourceAndDate, recordWords, toSource } from '../lines.ts'
import { mergeParts, type SummaryPart } from '../parts.ts'
import type { Conflict, Medicine } from '../types.ts'
import { codeWords, conceptOrCode, dateWords, instantOf } from '../../values.ts'
import { inEnglish, text } from '../../words/words.ts'
import { disputes, buildItemLine, reconcile, type CurrentItem } from '../reconcile.ts'
import {
  isUninformative,
  withFlag,
  withFlagIfOld,
  nameConflicts,
  withCodedName,
  withoutSystemUrl,
} from './medicine-doubts.ts'
import { withDoseParts } from './dose-parts.ts'
import { isEquipment } from './drug-mentions.ts'
import { findUnlisted, isFromEarlierList, listedOn, markEarlierLists } from './home-lists.ts'
import { lastDoseFinder, type LastDose } from './last-dose.ts'
import { groupByProduct, type Product } from './same-medicines.ts'
import { joinShortNames } from './short-names.ts'
import { orderOf } from './ward-use.ts'

const words = text.summary
/** Reasons for a stop that say nothing against the drug. They match whole texts. */
const ROUTINE =
  /^(?:(?:re-?order\w*|renew\w*|refill\w*|duplicate|expired|complete\w*|finished|discharge\w*|transfer\w*|dos(?:e|age)|adjust\w*|increase\w*|re-?issue\w*|re-?authori[sz]\w*|change\w*|formulary|order|prescription|therapy|treatment|course|patient|of|at) ?)+$/i
const HARM = /bleed|ha?emorrh|advers|allerg|anaphyl|angio|reaction|side.effect|toleran|toxic|rash/i

const isStatement = ({ json }: RecordFacts): boolean =>
  json?.['resourceType'] === 'MedicationStatement'
const notesOf = ({ json }: RecordFacts): string[] => textsAt(json, 'note.text')
const noteWords = (one: RecordFacts): string[] =>
  notesOf(one).map(text.dosage.written).map(words.note)

/**
 * Whether a stopped record is a ward's order, and the current one is taken at home. A ward stops all
 * its orders in the end, which says nothing about what is taken at home.
 */
function isWardStopOfHomeMedicine(stopped: RecordFacts, current: RecordFacts): boolean {
  if (wardUse(current.json!, current.title, current.visit) !== 'no') return false
  const stoppedWardUse = wardUse(stopped.json!, stopped.title, stopped.visit)
  if (stoppedWardUse === 'yes') return true
  const hasUnreadVisit = !stopped.visit && 'encounter' in stopped.json!
  const mayBeOfWard = stoppedWardUse === 'maybe' || hasUnreadVisit
  // What she takes at home is listed at a visit, as statements without a status.
  const isFromHomeList =
    isStatement(current) && hasFlag(current, 'unknown') && 'context' in current.json!
  return mayBeOfWard && isFromHomeList
}

/** Whether a record that stops a drug speaks against `lead`, which has it as current. */
export function disputesMedicine(other: RecordFacts, lead: RecordFacts, nowMs: number): boolean {
  if (hasFlag(other, 'entered-in-error', 'do-not-perform')) return false
  const reasons = valuesAt(other.json, 'statusReason').map(conceptOrCode)
  const isStopped = hasFlag(other, 'stopped', 'discontinued', 'not-taken')
  // A record's date is that of the prescription, and the stop may have come at any time since. So a
  // stop for harm counts whatever its date.
  const explanations = isStopped ? [...reasons, ...notesOf(other)] : reasons
  if (explanations.some((each) => HARM.test(each))) return true
  if (!isStopped) return false

  if (reasons.some((each) => !ROUTINE.test(each))) {
    // So does a stop for another special reason, unless the same source says that it came earlier.
    const isEarlier = other.source === lead.source && Date.parse(lastDayOf(other.json!)) <= lead.ms
    return isEarlier ? disputes(other, lead, nowMs) : true
  }
  return !isWardStopOfHomeMedicine(other, lead) && disputes(other, lead, nowMs)
}

/** Names a record that has only a code, or only its class first: by its other codings or its order. */
function withName(one: RecordFacts, orders: Links<RecordFacts>): RecordFacts {
  const { concept, title } = one
  if (textAt(concept, 'text')) return one
  const displays = textsAt(concept, 'coding.display')
  const mayNameClass = displays.length > 1 && ingredientsIn(title).length === 0
  if (mayNameClass) return { ...one, title: displays.find((each) => drugNamed(each)) ?? title }
  const hasOnlyCode = displays.length === 0 && title === codeWords(concept)
  if (!hasOnlyCode) return one

  const order = orderOf(one, orders)
  const isOrderNamed = order !== undefined && order.title !== order.type
  if (isOrderNamed && rxNormCodings(concept).length === 0) return { ...one, title: order.title }

  const isBareRxNorm = title.startsWith(text.code('RxNorm', ''))
  const drug = isBareRxNorm ? drugOf(concept, title) : undefined
  return drug ? { ...one, title: drug.ingredients.join(' / ') } : one
}

/** Appends the notes to the dosage of a record that is not current. A current line has them as remarks. */
function withNotes(one: RecordFacts, nowMs: number): RecordFacts {
  if (notesOf(one).length === 0 || standingOf(one, nowMs) === 'current') return one
  return { ...one, value: joined([one.value, ...noteWords(one)], '; ') }
}

/** Marks an order or a supply that is for use on a ward, unless it is past or a flag says so already. */
function withWardFlag(one: RecordFacts, nowMs: number): RecordFacts {
  const isForWard = wardUse(one.json!, one.title, one.visit) === 'yes'
  if (!isForWard || hasFlag(one, 'of-stay') || standingOf(one, nowMs) === 'past') return one
  return withFlag(one, { code: 'ward', words: text.dosage.forWard, tone: 'info' })
}

const withoutFlag = (one: RecordFacts, code: string): RecordFacts => ({
  ...one,
  flags: one.flags.filter((flag) => flag.code !== code),
})

/** Drops the records that come from an earlier visit's list, unless the medicine has no others. */
function withoutEarlierLists(item: CurrentItem): CurrentItem {
  const current = item.current.filter((each) => !isFromEarlierList(each))
  if (current.length === 0) return item
  return { ...item, current, lead: isFromEarlierList(item.lead) ? current[0]! : item.lead }
}

/** The first current record of each dosage. They are compared in English, whatever the reader's language. */
function distinctDosages({ lead, current }: CurrentItem): RecordFacts[] {
  const recordsWithDosage = [lead, ...current].filter(({ value }) => value)
  return inEnglish(() =>
    firstOfEach(recordsWithDosage, ({ json }) => dosageKey(describeValue(json!))),
  )
}

/**
 * Reports dosages that come from different sources or days. Orders of one day and source, such as a
 * regular dose and one when needed, belong together.
 */
function dosageConflicts(lead: RecordFacts, doses: readonly RecordFacts[]): Conflict[] {
  if (isFromEarlierList(lead) || distinct(doses.map(sourceAndDate)).length <= 1) return []
  return [buildConflict('dosage', doses[0]!, doses.slice(1))]
}

/** Puts each strength into words. One that only another record states is given with its source. */
function strengthRemarks({ lead, current }: CurrentItem): string[] {
  return firstOfEach([lead, ...current], ({ strength = '' }) => strength).map((each) => {
    if (!each.strength) return ''
    return each === lead ? each.strength : words.also(`${each.strength} ${sourceAndDate(each)}`)
  })
}

/** Builds a medicine's line, with these remarks on its dates. `known` stands in for a missing dose. */
function buildMedicine(item: CurrentItem, known: LastDose | undefined, dates: string[]): Medicine {
  const { lead, current, all } = item
  const otherDoses = distinctDosages(item).filter((each) => !known?.records.includes(each))
  const unconfirmed = current.filter((each) => hasFlag(each, 'unconfirmed-order'))
  const otherRecords = [...new Set([...otherDoses, ...unconfirmed, ...(known?.atHome ?? [])])]
  const isNamed = current.some(({ title, concept }) => title !== codeWords(concept))
  const displayedItem = {
    ...item,
    lead: withoutFlag(isNamed ? lead : withoutSystemUrl(lead), 'ward'),
    all: known ? [...new Set([...all, ...known.records, ...known.atHome])] : all,
  }
  const dosage = known?.dosage ?? lead.value
  const fact = buildItemLine(displayedItem, dosage || text.dosage.none, [
    hasFlag(lead, 'ward') ? text.dosage.forWard : '',
    ...(known?.remarks ?? []),
    ...strengthRemarks(item),
    ...valuesAt(lead.json, 'statusReason').map(conceptOrCode),
    ...dates,
    ...distinct([lead, ...current].flatMap(noteWords)),
    ...otherRecords
      .filter((each) => each.json !== lead.json)
      .map((each) => words.also(recordWords(each))),
  ])
  const plainName = plainDrugName(fact.name)
  const medicine = { ...fact, plainName, dosage, steps: dosagesOf(lead.json!) }
  if (!known) return medicine
  const doseRecords = [...new Set([...known.records, ...known.others, ...known.atHome])]
  return { ...medicine, doseRecords: doseRecords.map(toSource) }
}

/** Builds a current medicine's line, and the conflicts among its dosages and names. */
function summarizeMedicine(
  item: CurrentItem,
  known: LastDose | undefined,
  nowMs: number,
): SummaryPart {
  const { lead } = item
  const conflicts = [...dosageConflicts(lead, distinctDosages(item)), ...nameConflicts(item)]
  const date = lead.date || startOf(lead.json!)
  const lastDay = lastDayOf(lead.json!)
  const medicine = buildMedicine({ ...item, lead: withFlagIfOld(item, nowMs) }, known, [
    date ? words.dated(dateWords(date)) : '',
    lastDay ? text.upTo(dateWords(lastDay)) : '',
  ])
  return { medicines: [medicine], conflicts }
}

/** Builds the line of a medicine that later lists omit, with the days of its first and last list. */
function summarizeUnlisted(item: CurrentItem, known: LastDose | undefined): SummaryPart {
  const days = item.current.map(listedOn).sort((a, b) => compare(instantOf(a), instantOf(b)))
  const first = dateWords(days[0]!)
  const last = dateWords(days.at(-1)!)
  const medicine = buildMedicine({ ...item, lead: withoutFlag(item.lead, 'earlier-list') }, known, [
    first === last ? '' : text.dosage.firstListed(first),
    text.dosage.lastListed(last),
  ])
  return { noLongerListed: [medicine], conflicts: nameConflicts(item) }
}

/** Reports each drug that is current as more than one product. */
function findDuplicateProducts(
  medicines: readonly CurrentItem[],
  productOf: ReadonlyMap<RecordFacts | undefined, Product<RecordFacts>>,
): Conflict[] {
  const recentlyListed = medicines.filter(({ lead }) => !isFromEarlierList(lead))
  // A product takes the key of a recognised drug that it may be the same as, if there is one.
  const drugKey = ({ all }: CurrentItem): unknown => {
    const { alike, related } = productOf.get(all[0])!
    const knownDrugRecord = alike.find((each) => productOf.get(each)!.drug)
    return knownDrugRecord ? productOf.get(knownDrugRecord)!.related : related
  }
  return [...Map.groupBy(recentlyListed, drugKey).values()].flatMap((same) => {
    const [first, ...otherRecords] = same.map(({ lead }) => lead)
    return otherRecords.length > 0 ? [buildConflict('products', first!, otherRecords)] : []
  })
}

/**
 * Lists the medicines by name. Those known only from an earlier visit's list follow, or move to
 * `noLongerListed`. Supplies come after all drugs.
 */
export function summarizeMedicines(readings: readonly RecordFacts[], nowMs: number): SummaryPart {
  const orders = new Links(readings, ({ json }) => json?.['resourceType'] === 'MedicationRequest')
  const namedRecords = readings.map((one) => withName(withCodedName(one), orders))
  const preparedRecords = markEarlierLists(
    withDoseParts(namedRecords).map((one) => withWardFlag(withNotes(one, nowMs), nowMs)),
  )
  const exactProducts = groupByProduct(preparedRecords)
  const products = joinShortNames(preparedRecords, exactProducts, nowMs)
  const productOf = new Map(
    products.flatMap((product) => product.records.map((each) => [each, product] as const)),
  )
  const { items, rest } = reconcile(readings, nowMs, {
    group: () =>
      products
        .map(({ records }) => records)
        .filter((all) => !all.every((one) => isUninformative(one, nowMs))),
    related: ([first]) => productOf.get(first!)!.alike,
    disputes: disputesMedicine,
  })
  const unlisted = findUnlisted(preparedRecords, orders, nowMs)
  const isUnlisted = ({ current }: CurrentItem): boolean =>
    current.every((each) => unlisted.has(each))
  const lastDoseOf = lastDoseFinder(exactProducts, orders)
  const medicines = items.filter((each) => !isUnlisted(each)).map(withoutEarlierLists)
  const part = mergeParts([
    rest,
    { conflicts: findDuplicateProducts(medicines, productOf) },
    ...medicines.map((each) => summarizeMedicine(each, lastDoseOf(each), nowMs)),
    ...items.filter(isUnlisted).map((each) => summarizeUnlisted(each, lastDoseOf(each))),
  ])
  const supplies = new Set(
    [...part.medicines, ...part.noLongerListed].filter(({ name }) => isEquipment(name)),
  )
  const order = (a: Medicine, b: Medicine): number =>
    compare(supplies.has(a), supplies.has(b)) ||
    compare(isFromEarlierList(a), isFromEarlierList(b)) ||
    compare(a.name.toLowerCase(), b.name.toLowerCase())
  part.medicines.sort(order)
  part.noLongerListed.sort(order)
  return part
}
