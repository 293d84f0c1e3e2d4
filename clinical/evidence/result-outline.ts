/** Tells what can be known of a result without reading it together with other records. */
import { bloodGroup } from '../blood-group.ts'
import { emergencyKindOf } from '../emergency-kind.ts'
import { ownTitle, writtenDate } from '../facts.ts'
import { imagingDocumentOf } from '../imaging-document.ts'
import { textsAt, valuesAt, type Json } from '../json.ts'
import { isOfFormerOrganism, subIdsOf } from '../observation.ts'
import { instantOf } from '../values.ts'
import { DAY_LENGTH, shapeOf } from './shape.ts'

export interface ResultOutline {
  /** The resource without its ids, times and numbers. */
  readonly shape: string
  /** Which test it is, and which elements it has. Unlike the shape, a flag or a comment does not change it. */
  readonly kind: string
  readonly title: string
  readonly codes: readonly string[]
  readonly moment: number
  /** No later result takes its place, as with a blood group, a pregnancy test or an undated result. */
  readonly isLasting: boolean
}

/** What differs from one result of a test to the next, without making it another kind of result. */
const REMARKS = /^(?:interpretation|note|referenceRange)$/

/** A result's time, but never before the start of its day, since a result that has only this day covers it. */
export const momentOf = (date: string): number =>
  Math.max(instantOf(date), instantOf(date.slice(0, DAY_LENGTH)))

export function outlineResult(json: Json): ResultOutline {
  const date = writtenDate(json)
  const title = ownTitle(json)
  const codes = textsAt(json, 'code.coding.code')
  const subIds = subIdsOf([json])
  const elements = Object.keys(json).filter((key) => !REMARKS.test(key))
  const containsResults = textsAt(json, 'contained.resourceType').includes('Observation')
  return {
    // Of `meta`, which holds each update's own history, only the tags and the group of OBX-4 count.
    shape: shapeOf([{ ...json, meta: valuesAt(json, 'meta.tag') }, subIds], 'without numbers'),
    kind: JSON.stringify([title, codes, json['status'], elements, subIds]),
    title,
    codes,
    moment: momentOf(date),
    isLasting:
      date.length < DAY_LENGTH ||
      instantOf(date) === -Infinity ||
      containsResults ||
      isOfFormerOrganism(json) ||
      imagingDocumentOf(json) !== undefined ||
      emergencyKindOf(json) !== undefined ||
      Object.keys(bloodGroup(json)).length > 0,
  }
}
