/** The type of a reference's target, as far as the reference itself tells it. */
import { asText, type JsonObject } from './json.ts'
import { localName } from './references.ts'

export const statedType = ({ reference, type }: JsonObject): unknown =>
  /^([A-Z][A-Za-z]+)[/?]/.exec(localName(asText(reference) ?? ''))?.[1] ?? type
