/** Joins a name without a strength, such as "warfarin", to its drug's only fuller name. */
import type { RecordFacts } from '../../facts.ts'
import { distinct, textsAt } from '../../json.ts'
import { wardUse } from '../../medicine-end.ts'
import { standingOf } from '../../standing.ts'
import { drugNamed, strengthsIn, withoutStrength, type Variant } from '../../terminology/drugs.ts'
import { nameKey, sourceAndDate } from '../lines.ts'
import { likelyRoute, statedRoute } from './medicine-routes.ts'
import type { Product } from './same-medicines.ts'

/** A product whose name says which drug it is. */
interface Candidate {
  readonly product: Product<RecordFacts>
  readonly variant: Variant
  readonly current: readonly RecordFacts[]
}

const GENERIC_AND_BRAND = /^([^[]+)\[([^[]+)\]$/

const isWithin = (some: readonly string[], all: readonly string[]): boolean =>
  some.every((each) => all.includes(each))

/** Whether `full` says all that `short` says. A bare number, as in "Aspir-81", may have any unit. */
function agrees(short: Variant, full: Variant): boolean {
  const withoutUnits = full.strengths.map((each) => each.replace(/[a-z%]+$/, ''))
  const inMicrograms = withoutUnits.map((each) => Number(`${each}e3`))
  const strengthsAgree = [[], full.strengths, withoutUnits, inMicrograms].some(
    (each) => each.join() === short.strengths.join(),
  )
  return strengthsAgree && isWithin(short.forms, full.forms) && isWithin(short.salts, full.salts)
}

/** Whether two products state the same form and salt. The route tells whether one is injected. */
export function isSameForm(a: Variant, b: Variant): boolean {
  const formOf = ({ forms, salts }: Variant): string =>
    [...forms.filter((form) => form !== 'injected'), ...salts].join()
  return formOf(a) === formOf(b)
}

/** The strengths that a record states beside its name: in its Medication, or in its code's display. */
export const otherStrengths = ({ strength = '', concept }: RecordFacts): string[] =>
  distinct([
    strengthsIn(strength).join(),
    ...textsAt(concept, 'coding.display').map((each) => drugNamed(each)?.strengths.join() ?? ''),
  ])

/** Whether the fuller name may be what the short one means. */
function mayMean(short: Candidate, full: Candidate): boolean {
  if (!agrees(short.variant, full.variant) || agrees(full.variant, short.variant)) return false
  // Two unknown names may be related by a code alone.
  const [shortName, fullName] = [short, full].map(({ product }) =>
    product.drug ? '' : withoutStrength(product.records[0]!.title),
  )
  return shortName === fullName
}

/** Whether anything in the records of two products speaks against their being one. */
function mayDiffer(short: Candidate, full: Candidate): boolean {
  const [shortRecords, fullRecords] = [short, full].map(({ current, product }) =>
    current.length > 0 ? current : product.records,
  ) as [readonly RecordFacts[], readonly RecordFacts[]]
  const strength = full.variant.strengths.join()
  if (strength && !isWithin(shortRecords.flatMap(otherStrengths), [strength])) return true

  const isTakenAtHome = full.current.some(
    ({ json, title, visit }) => wardUse(json!, title, visit) === 'no',
  )
  // A name without a route may mean a patch that is worn at home, but not a ward's infusion.
  const routes = shortRecords.map((one) => (isTakenAtHome ? statedRoute : likelyRoute)(one) ?? '')
  if (!isWithin(distinct(routes), fullRecords.map(likelyRoute))) return true
  if (isSameForm(short.variant, full.variant)) return false

  const isStronger =
    full.variant.forms.includes('strong') && !short.variant.forms.includes('strong')
  // A plain and a slow tablet that are written down together are both taken.
  const days = new Set(full.current.map(sourceAndDate))
  const areListedTogether = short.current.some((one) => days.has(sourceAndDate(one)))
  const statesStrength = short.variant.strengths.length > 0
  return !isTakenAtHome || isStronger || areListedTogether || statesStrength
}

/** Finds the only fullest name that a product may mean: among the current ones, if there are any. */
function findFullName(short: Candidate, ofDrug: readonly Candidate[]): Candidate | undefined {
  const fuller = ofDrug.filter((full) => mayMean(short, full) && !mayDiffer(short, full))
  const current = fuller.filter((each) => each.current.length > 0)
  if (current.length === 0 && short.current.length === 0) return undefined
  const choices = current.length > 0 ? current : fuller
  const fullest = choices.reduce<Candidate | undefined>(
    (best, each) => (best && !mayMean(best, each) ? best : each),
    undefined,
  )
  return choices.every((each) => each === fullest || mayMean(each, fullest!)) ? fullest : undefined
}

/** Maps each half of an unknown name such as "collagenase [Xiaflex]" to the products that have it. */
function indexHalves(candidates: readonly Candidate[]): Map<string, { full: Candidate }[]> {
  const halves = candidates.flatMap((full) => {
    const { drug, records } = full.product
    const names = drug ? [] : (GENERIC_AND_BRAND.exec(records[0]!.title)?.slice(1) ?? [])
    return distinct(names.map(nameKey)).map((key) => ({ key, full }))
  })
  return Map.groupBy(halves, ({ key }) => key)
}

/** Merges each product into the one that its name is short for. The records keep the order of `records`. */
export function joinShortNames(
  records: readonly RecordFacts[],
  products: readonly Product<RecordFacts>[],
  nowMs: number,
): Product<RecordFacts>[] {
  const candidates = products.flatMap((product): Candidate[] => {
    const current = product.records.filter((one) => standingOf(one, nowMs) === 'current')
    return product.variant ? [{ product, variant: product.variant, current }] : []
  })
  const targets = new Map<Product<RecordFacts>, Product<RecordFacts>>()
  const byHalf = indexHalves(candidates)
  for (const short of candidates) {
    const [only, ...others] = byHalf.get(nameKey(short.product.records[0]!.title)) ?? []
    if (only && others.length === 0 && !mayDiffer(short, only.full))
      targets.set(short.product, only.full.product)
  }
  for (const ofDrug of Map.groupBy(candidates, ({ product }) => product.related).values())
    for (const short of ofDrug) {
      const full = findFullName(short, ofDrug)
      if (full) targets.set(short.product, full.product)
    }
  // A target that has a target of its own stays, so that joins never chain.
  const chosen = new Set(targets.values())
  const lineOf = (each: Product<RecordFacts>): Product<RecordFacts> =>
    chosen.has(each) ? each : (targets.get(each) ?? each)
  return [...Map.groupBy(products, lineOf)].map(([full, all]) => {
    if (all.length === 1) return full
    const members = new Set(all.flatMap((each) => each.records))
    const alike = [...new Set(all.flatMap((each) => each.alike))]
    return { ...full, alike, records: records.filter((one) => members.has(one)) }
  })
}
