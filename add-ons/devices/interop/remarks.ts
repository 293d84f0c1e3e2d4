/** What a reader assumed about a file, as data for a screen and as a sentence for the command. */
import { MEASURES, type Measure } from '../../../primitives/terminology/measures.ts'

export type Remark =
  /** `zone` is null if nothing named one, so that UTC was taken. */
  | { readonly kind: 'zone'; readonly zone: string | null }
  | { readonly kind: 'date-order'; readonly first: string }
  | {
      readonly kind: 'unit'
      readonly measure: Measure
      readonly unit: string
      readonly evidence: string
      readonly flag: string
    }
  | { readonly kind: 'records-overlap' | 'sources-overlap'; readonly measure: Measure }
  | { readonly kind: 'beyond-range' | 'part-of-day' }

export function sentenceOf(remark: Remark): string {
  switch (remark.kind) {
    case 'zone':
      return remark.zone === null
        ? 'Times without a zone were read as UTC. Name the zone of the wearer with --time-zone.'
        : `Times without a zone were read as ${remark.zone}.`
    case 'date-order':
      return `Dates were read ${remark.first} first.`
    case 'unit':
      return `${MEASURES[remark.measure].display} was read in ${remark.unit}, which fits the ${remark.evidence}. To choose, give ${remark.flag}.`
    case 'records-overlap':
      return `${MEASURES[remark.measure].display}: records of one source overlap, and that time counts once.`
    case 'sources-overlap':
      return `${MEASURES[remark.measure].display}: the sources overlap in time and may have counted the same activity. Do not add them up.`
    case 'beyond-range':
      return "Readings beyond the sensor's range have no number and are left out, so the lowest and highest values are missing."
    case 'part-of-day':
      return 'A part of a day, such as "morning", was read as the whole day.'
  }
}
