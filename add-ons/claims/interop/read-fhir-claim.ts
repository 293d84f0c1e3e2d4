/** Reads a FHIR R4 Claim. */
import { isTimeZone } from '../../../interop/time-zone.ts'
import { invalid, type Warn } from './errors.ts'
import { partyOf, type Field, type Resolve } from './fhir.ts'
import type { Cents, Claim, ClaimLine, Days, OtherPayers, Patient } from './model.ts'
import { ANAESTHESIA } from './services.ts'
import { OTHER_PAYERS_OF_LINE, PAID_BY_OTHERS, SYSTEMS, TIME_ZONE } from './systems.ts'
import {
  balance,
  checked,
  dayOf,
  limited,
  parseCharge,
  parseUnits,
  revenueCodeOf,
  serviceDays,
  share,
  sum,
  thousandthsOf,
  unique,
} from './values.ts'

export function readFhirClaim(claim: Field, resolve: Resolve, warn: Warn): Claim {
  const items = limited(claim.list('item'), 'lines', claim.place)
  if (items.length === 0) throw invalid(claim.at('item').place, 'is missing')
  for (const { exists, place } of [claim.at('patient'), claim.at('provider')])
    if (!exists) throw invalid(place, 'is missing')
  const number = claim.text('identifier.value', 'id')
  if (number === '') throw invalid(claim.at('identifier').place, 'must give the claim number')

  const diagnoses = limited(claim.list('diagnosis'), 'diagnoses', claim.place).flatMap((each) => {
    const condition = resolve(each.at('diagnosisReference'))
    const coding = codingOf(
      condition.exists ? condition.at('code') : each.at('diagnosisCodeableConcept'),
    )
    if (coding.code === '') warn(each.place, 'has no code in this file, and is left out')
    return coding.code === '' ? [] : [{ sequence: each.text('sequence'), coding }]
  })
  const { records, ofItem } = citationsOf(claim, items)
  const charges = chargesOf(claim, items, warn)
  const otherPayersOf = otherPayersIn(claim)
  const lines = items.map((item, index): ClaimLine => {
    const coding = serviceOf(item)
    const drug = drugOf(item)
    const otherPayers = otherPayersOf(item)
    const sequence = item.text('sequence') || String(index + 1)
    if (!/^[1-9]\d{0,8}$/.test(sequence))
      throw invalid(item.at('sequence').place, 'must be a whole number from 1')
    const pointers = sequencesOf(item, 'diagnosisSequence').map((pointer) =>
      diagnoses.findIndex((each) => each.sequence === pointer),
    )
    return {
      number: Number(sequence),
      ...coding,
      modifiers: item
        .list('modifier')
        .map((each) => codingOf(each).code)
        .filter(Boolean),
      ...daysOf(item, claim),
      ...quantityOf(item, coding.code),
      charge: charges[index]!,
      diagnoses: pointers.filter((at) => at >= 0),
      records: ofItem(item),
      controlNumber: item.text('id'),
      ...(drug && { drug }),
      ...(otherPayers && { otherPayers }),
    }
  })

  const insurances = claim.list('insurance')
  const insurance =
    insurances.find((each) => each.at('focal').value === true) ?? claim.at('insurance')
  const coverage = resolve(insurance.at('coverage'))
  const memberId =
    coverage.text('subscriberId', 'identifier.value') || insurance.text('coverage.identifier.value')
  if (memberId === '') warn(insurance.at('coverage').place, 'gives no member id')
  const payments = claim
    .list('supportingInfo')
    .filter((info) => info.text('code.text') === PAID_BY_OTHERS)
  const type = claim.text('type.coding.code')
  const prescription = type === 'pharmacy' && claim.text('prescription.reference')
  const timeZone = timeZoneOf(claim)
  const use = useOf(claim)
  // A cancelled Claim is itself the original, whichever claim it once replaced.
  const replaces = (use === 'replacement' && originalOf(claim, resolve)) || number
  const paidByLine = lines.map(({ otherPayers }) => otherPayers?.paid ?? 0)
  const paidInAll = payments.map((info) => info.at('valueQuantity').amount(parseCharge) ?? 0)
  const read: Claim = {
    number,
    use,
    ...((use === 'replacement' || use === 'void') && { replaces }),
    currency: currencyOf(claim, items),
    provider: partyOf(claim.at('provider'), resolve),
    payer: partyOf(
      claim.at('insurer').exists ? claim.at('insurer') : coverage.at('payor'),
      resolve,
    ),
    memberId,
    patient: patientOf(claim.at('patient'), coverage, resolve),
    diagnoses: diagnoses.map(({ coding }) => coding),
    lines,
    total: sum(charges, claim.at('total').place),
    paidByOthers: sum(payments.length > 0 ? paidInAll : paidByLine, claim.place),
    records,
    ...(type === 'institutional' && { institutional: statementOf(claim, lines) }),
    ...(prescription && { prescription }),
    ...(timeZone && { timeZone }),
  }
  return checked(read, claim.place)
}

/** Prefers a coding that an 837 could carry, so that both formats give the same code. */
function codingOf(concept: Field): { system: string; code: string } {
  const codings = concept
    .list('coding')
    .map((each) => ({ system: each.text('system'), code: each.text('code') }))
  const billed = codings.find(({ system }) => /cpt|hcpcs|icd-/i.test(system))
  return billed ?? codings.find(({ code }) => code !== '') ?? { system: '', code: '' }
}

/** FHIR requires a product or service, so a line with only a revenue code has a placeholder. */
function serviceOf(item: Field): Pick<ClaimLine, 'system' | 'code' | 'revenueCode'> {
  const product = item.at('productOrService')
  const coding = codingOf(product)
  const revenue = codingOf(item.at('revenue'))
  const isNubc = /nubc/i.test(revenue.system) || /^\d{3,4}$/.test(revenue.code)
  const revenueCode = isNubc && revenueCodeOf(revenue.code, item.at('revenue').place)
  if (revenueCode && (coding.code === '' || /data-absent-reason|NullFlavor/.test(coding.system)))
    return { system: SYSTEMS.revenue, code: revenueCode, revenueCode }
  if (coding.code === '') throw invalid(product.place, 'has no code')
  return { ...coding, ...(revenueCode && { revenueCode }) }
}

const drugOf = (item: Field): string | undefined =>
  [item, ...item.list('detail')]
    .flatMap((each) => each.list('productOrService.coding'))
    .find((coding) => coding.text('system') === SYSTEMS.ndc)
    ?.text('code')

/** Without a usable billable period, the statement runs from the first to the last service. */
function statementOf(claim: Field, lines: readonly Days[]): Days & { billType: string } {
  const days = lines.flatMap(({ date, endDate }) => [date, endDate]).sort()
  const date = dayOf(claim.text('billablePeriod.start')) ?? days[0]!
  const endDate = dayOf(claim.text('billablePeriod.end')) ?? days.at(-1)!
  const type = claim
    .list('supportingInfo')
    .find((info) => info.text('code.coding.system') === SYSTEMS.billType)
  const billType = type?.text('code.coding.code').padStart(4, '0') ?? ''
  return { date, endDate: endDate < date ? date : endDate, billType }
}

function timeZoneOf(claim: Field): string | undefined {
  const info = claim.list('supportingInfo').find((each) => each.text('code.text') === TIME_ZONE)
  const zone = info?.at('valueString')
  if (zone === undefined || isTimeZone(zone.string)) return zone?.string
  throw invalid(zone.place, 'must be an IANA time zone, such as America/Chicago')
}

/** Returns a function that reads the other payers' amounts which an item names. */
function otherPayersIn(claim: Field): (item: Field) => OtherPayers | undefined {
  const infos = new Map(claim.list('supportingInfo').map((info) => [info.text('sequence'), info]))
  return (item) => {
    const named = sequencesOf(item, 'informationSequence').flatMap((each) => infos.get(each) ?? [])
    const amountsOf = (text: string): Cents[] =>
      named
        .filter((info) => info.text('code.text') === text)
        .map((info) => info.at('valueQuantity').amount(parseCharge) ?? 0)
    const paid = amountsOf(OTHER_PAYERS_OF_LINE.paid)
    const writtenOff = amountsOf(OTHER_PAYERS_OF_LINE.writtenOff)
    if (paid.length + writtenOff.length === 0) return undefined
    return { paid: sum(paid, item.place), writtenOff: sum(writtenOff, item.place) }
  }
}

const sequencesOf = (item: Field, name: string): string[] =>
  unique(item.list(name).map(({ string }) => string))

const unitsOf = (item: Field): number => item.at('quantity').amount(parseUnits) ?? 1

function quantityOf(item: Field, code: string): Pick<ClaimLine, 'units' | 'inMinutes'> {
  const unit = item.text('quantity.code', 'quantity.unit')
  const units = unitsOf(item)
  // Other services that are billed in hours have a fee for each hour.
  if (/^h(?:(?:ou)?rs?)?$/i.test(unit) && ANAESTHESIA.test(code))
    return { units: Number(thousandthsOf(units) * 60n) / 1000, inMinutes: true }
  return { units, ...(/^(?:min(?:ute)?s?|MJ)$/i.test(unit) && { inMinutes: true }) }
}

function daysOf(item: Field, claim: Field): Days {
  const day = item.at('servicedDate')
  const period = [item.at('servicedPeriod'), claim.at('billablePeriod')].find(
    ({ exists }) => exists,
  )
  if (day.exists || period === undefined) return serviceDays(day.string, day.string, day.place)
  return serviceDays(period.text('start'), period.text('end', 'start'), period.place)
}

/** An item without citations takes the claim's encounters, and the information that no item names. */
function citationsOf(
  claim: Field,
  items: readonly Field[],
): { records: string[]; ofItem: (item: Field) => string[] } {
  const cite = (references: readonly Field[]): string[] =>
    unique(references.map((each) => each.text('reference', 'identifier.value'))).filter(Boolean)
  const infos = claim.list('supportingInfo').filter((info) => info.at('valueReference').exists)
  limited(infos, 'records', claim.place)
  const named = (item: Field): Field[] => {
    const sequences = new Set(sequencesOf(item, 'informationSequence'))
    return infos.filter((info) => sequences.has(info.text('sequence')))
  }
  const citations = (encounters: readonly Field[], information: readonly Field[]): string[] =>
    cite([...encounters, ...information.map((info) => info.at('valueReference'))])
  const encounters = items.flatMap((item) => item.list('encounter'))
  const taken = new Set(items.flatMap(named))
  const shared = citations(
    encounters,
    infos.filter((info) => !taken.has(info)),
  )
  const ofItem = (item: Field): string[] => {
    const own = citations(item.list('encounter'), named(item))
    return own.length > 0 ? own : shared
  }
  return { records: citations(encounters, infos), ofItem }
}

function priceOf(item: Field): Cents | undefined {
  const net = item.at('net').amount(parseCharge)
  if (net !== undefined) return net
  const unitPrice = item.at('unitPrice').amount(parseCharge)
  if (unitPrice === undefined) return undefined
  const factor = parseUnits(item.text('factor') || '1', item.at('factor').place)
  return Number(share(unitPrice, thousandthsOf(unitsOf(item)) * thousandthsOf(factor), 1_000_000n))
}

/** Some systems price the visit only in the total. The first item without a price gets that rest. */
function chargesOf(claim: Field, items: readonly Field[], warn: Warn): Cents[] {
  const { place } = claim.at('total')
  const prices = items.map(priceOf)
  const charges = prices.map((price) => price ?? 0)
  const unpriced = prices.indexOf(undefined)
  const total = claim.at('total').amount(parseCharge)
  const priced = sum(charges, place)
  if (total === undefined && prices.every((price) => price === undefined))
    throw invalid(place, 'is missing, and no item has a price')
  if (total !== undefined && total > priced && unpriced >= 0) {
    charges[unpriced] = total - priced
    warn(
      items[unpriced]!.at('net').place,
      'is missing; the rest of the total is taken as its charge',
    )
  }
  balance(total ?? priced, charges, place, 'the sum of item.net')
  return charges
}

function currencyOf(claim: Field, items: readonly Field[]): string {
  const stated = items.map((item) => item.text('net.currency', 'unitPrice.currency'))
  const [currency = 'USD', other] = unique([claim.text('total.currency'), ...stated]).filter(
    Boolean,
  )
  if (other !== undefined)
    throw invalid(claim.at('item').place, 'has amounts whose currency codes differ')
  return currency
}

function useOf(claim: Field): Claim['use'] {
  const status = claim.text('status')
  if (status === 'cancelled' || status === 'entered-in-error') return 'void'
  if (status === 'draft' || (claim.text('use') || 'claim') !== 'claim') return 'information'
  return priorOf(claim) ? 'replacement' : 'claim'
}

const priorOf = (claim: Field): Field | undefined =>
  claim.list('related').find((each) => {
    const { system, code } = codingOf(each.at('relationship'))
    return system === SYSTEMS.relatedClaim && code === 'prior'
  })

/** The number of the claim that a replacement names, or else the id in its reference. */
function originalOf(claim: Field, resolve: Resolve): string {
  const prior = priorOf(claim)!
  const original = prior.at('claim')
  return (
    resolve(original).text('identifier.value') ||
    prior.text('claim.identifier.value', 'reference.value') ||
    partyOf(original, resolve).id
  )
}

function patientOf(reference: Field, coverage: Field, resolve: Resolve): Patient {
  const patient = resolve(reference)
  const [family = '', given = ''] = reference.text('display').split(/,\s+/)
  return {
    family: patient.text('name.family') || family,
    given: patient.text('name.given') || given,
    birthDate: dayOf(patient.text('birthDate')) ?? '',
    reference: reference.text('reference').replace(/^#.*/, ''),
    dependent: (coverage.text('relationship.coding.code') || 'self') !== 'self',
  }
}
