/**
 * The list of current medicines. docs/reference/clinical/medicines.md has the rules.
 * A medicine's `lead` is the current record that gives its line the name, the dosage and the flags.
 */
import { groupBy } from '../../primitives/collections/group-by.ts'
import { dosagesOf, lastDayOf, startOf } from '../course.ts'
import { dosageKey } from '../dosage.ts'
import { hasFlag, describeValue, type RecordFacts } from '../facts.ts'
import { compare, distinct, joined, textAt, textsAt, valuesAt } from '../json.ts'
import { Links } from '../links.ts'
import { plainDrugName } from '../medication.ts'
import { wardUse } from '../medicine-end.ts'
import { standingOf } from '../standing.ts'
import { drugNamed, drugOf, ingredientsIn, rxNormCodings } from '../terminology/drugs.ts'
import { buildConflict, firstOfEach } from './lines.ts'
import { sourceAndDate, recordWords } from './lines.ts'
import { mergeParts, type SummaryPart } from './parts.ts'
import type { Conflict, Medicine } from './types.ts'
import { codeWords, conceptOrCode, dateWords, DAY_MS } from '../values.ts'
import { inEnglish, text } from '../words/words.ts'
import { disputes, buildItemLine, reconcile, statedMs, type CurrentItem } from './reconcile.ts'
import {
  isUninformative,
  withFlagIfOld,
  nameConflicts,
  withCodedName,
  withoutSystemUrl,
} from './medicine-doubts.ts'
import { groupByProduct, type Product } from './same-medicines.ts'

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
    // So does a stop for another special reason, unless the same source says on which day it came.
    const isDatedBySameSource = other.source === lead.source && lastDayOf(other.json!) !== ''
    return isDatedBySameSource ? disputes(other, lead, nowMs) : true
  }
  return !isWardStopOfHomeMedicine(other, lead) && disputes(other, lead, nowMs)
}

/** Marks what a source listed at one visit, without a status, if it took a new list at a later one. */
function markEarlierLists(records: readonly RecordFacts[]): RecordFacts[] {
  const visitOf = ({ json }: RecordFacts): string => textAt(json, 'context.reference')
  const isListed = (one: RecordFacts): boolean =>
    isStatement(one) && hasFlag(one, 'unknown') && visitOf(one) !== '' && one.ms > -Infinity
  const listedNewestFirst = records
    .filter(isListed)
    .sort((a, b) => compare(statedMs(b), statedMs(a)))
  const bySource = groupBy(listedNewestFirst, ({ source }) => source)
  return records.map((one) => {
    if (!isListed(one)) return one
    const newestListed = bySource.get(one.source)![0]!
    const isSameList =
      visitOf(newestListed) === visitOf(one) || statedMs(newestListed) - statedMs(one) < DAY_MS
    if (isSameList) return one
    const newListDate = textAt(newestListed.json, 'dateAsserted') || newestListed.date
    const remark = text.dosage.earlierList(dateWords(newListDate))
    return {
      ...one,
      flags: [...one.flags, { code: 'earlier-list', words: remark, tone: 'warning' }],
    }
  })
}

/** Names a record that has only a code, or only its class first: by its other codings or its order. */
function withName(one: RecordFacts, orders: Links<RecordFacts>): RecordFacts {
  const { concept, title, json = {} } = one
  if (textAt(concept, 'text')) return one
  const displays = textsAt(concept, 'coding.display')
  const mayNameClass = displays.length > 1 && ingredientsIn(title).length === 0
  if (mayNameClass) return { ...one, title: displays.find((each) => drugNamed(each)) ?? title }
  const hasOnlyCode = displays.length === 0 && title === codeWords(concept)
  if (!hasOnlyCode) return one

  // A dose cites its order as `request`, and a dispense as `authorizingPrescription`.
  const orderReference = json['request'] ?? valuesAt(json, 'authorizingPrescription')[0]
  const order = orders.find(one, orderReference)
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

const isFromEarlierList = ({ flags }: Pick<Medicine, 'flags'>): boolean =>
  flags.some(({ code }) => code === 'earlier-list')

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

/** Builds a current medicine's line, and the conflicts among its dosages and names. */
function summarizeMedicine(item: CurrentItem, nowMs: number): SummaryPart {
  const { lead, current } = item
  const doses = distinctDosages(item)
  const conflicts = [...dosageConflicts(lead, doses), ...nameConflicts(item)]
  const date = lead.date || startOf(lead.json!)
  const lastDay = lastDayOf(lead.json!)
  const unconfirmed = current.filter((each) => hasFlag(each, 'unconfirmed-order'))
  const otherRecords = [...new Set([...doses, ...unconfirmed])].filter((each) => each !== lead)
  const leadWithAgeFlag = withFlagIfOld(item, nowMs)
  const isNamed = current.some(({ title, concept }) => title !== codeWords(concept))
  const displayedItem = {
    ...item,
    lead: isNamed ? leadWithAgeFlag : withoutSystemUrl(leadWithAgeFlag),
  }
  const fact = buildItemLine(displayedItem, lead.value || text.dosage.none, [
    ...strengthRemarks(item),
    ...valuesAt(lead.json, 'statusReason').map(conceptOrCode),
    date ? words.dated(dateWords(date)) : '',
    lastDay ? text.upTo(dateWords(lastDay)) : '',
    ...distinct([lead, ...current].flatMap(noteWords)),
    ...otherRecords.map((each) => words.also(recordWords(each))),
  ])
  const plainName = plainDrugName(fact.name)
  const medicine = { ...fact, plainName, dosage: lead.value, steps: dosagesOf(lead.json!) }
  return { medicines: [medicine], conflicts }
}

/** Reports each drug that is current as more than one product. `productOf` is keyed by first record. */
function findDuplicateProducts(
  medicines: readonly CurrentItem[],
  productOf: ReadonlyMap<RecordFacts | undefined, Product<RecordFacts>>,
): Conflict[] {
  const recentlyListed = medicines.filter(({ lead }) => !isFromEarlierList(lead))
  // A product takes the key of a recognised drug that it may be the same as, if there is one.
  const drugKey = ({ all }: CurrentItem): unknown => {
    const { alike, related } = productOf.get(all[0])!
    const knownDrugRecord = alike.find(
      (each) => productOf.has(each) && drugOf(each.concept, each.title),
    )
    return knownDrugRecord ? productOf.get(knownDrugRecord)!.related : related
  }
  return [...groupBy(recentlyListed, drugKey).values()].flatMap((same) => {
    const [first, ...otherRecords] = same.map(({ lead }) => lead)
    return otherRecords.length > 0 ? [buildConflict('products', first!, otherRecords)] : []
  })
}

/** Lists the current medicines by name. Those known only from an earlier visit's list come last. */
export function summarizeMedicines(readings: readonly RecordFacts[], nowMs: number): SummaryPart {
  const orders = new Links(readings, ({ json }) => json?.['resourceType'] === 'MedicationRequest')
  const preparedRecords = readings.map((one) =>
    withNotes(withName(withCodedName(one), orders), nowMs),
  )
  const products = groupByProduct(markEarlierLists(preparedRecords))
  const productOf = new Map(products.map((each) => [each.records[0], each]))
  const { items, rest } = reconcile(readings, nowMs, {
    group: () =>
      products
        .map(({ records }) => records)
        .filter((all) => !all.every((one) => isUninformative(one, nowMs))),
    related: ([first]) => productOf.get(first)!.alike,
    disputes: disputesMedicine,
  })
  const medicines = items.map(withoutEarlierLists)
  const part = mergeParts([
    rest,
    { conflicts: findDuplicateProducts(medicines, productOf) },
    ...medicines.map((each) => summarizeMedicine(each, nowMs)),
  ])
  part.medicines.sort(
    (a, b) =>
      compare(isFromEarlierList(a), isFromEarlierList(b)) ||
      compare(a.name.toLowerCase(), b.name.toLowerCase()),
  )
  return part
}
