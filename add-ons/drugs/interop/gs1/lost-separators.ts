/** Finds what an element string may have meant, if a scanner dropped its group separators. */
import { CODE_LENGTH_MAX, GS, maybeGs1Code, withoutSymbology, type Gs1Code } from './code.ts'
import { isLotOrSerial, predefinedLength } from './elements.ts'

/** The identifiers on packs of medicine. 710 to 716 are national reimbursement numbers. */
const PACK_AI = /^(?:01|10|11|17|21|71[0-6])/
const VALUE_LENGTH_MAX = 20

/**
 * The valid codes that result from putting separators into the text. Each has a serial number, and
 * a lot or an expiry date by which the ledger can confirm it. Empty for any other form of code.
 */
export function readingsWithSeparators(text: string, nowMs: number = Date.now()): Gs1Code[] {
  if (text.length > CODE_LENGTH_MAX) return []
  const code = withoutSymbology(text)
  const readings = new Map<string, Gs1Code>()
  for (const elements of divisionsOf(code.startsWith(GS) ? code.slice(1) : code, [])) {
    const needsSeparator = elements.slice(0, -1).some((each) => !predefinedLength(each))
    const reading = needsSeparator ? maybeGs1Code(elements.join(GS), nowMs) : undefined
    if (reading?.serial !== undefined && (reading.lot ?? reading.expiry) !== undefined)
      readings.set(JSON.stringify(reading), reading)
  }
  return [...readings.values()]
}

/** Each identifier occurs once and only three vary in length, which bounds the search. */
function* divisionsOf(rest: string, before: readonly string[]): Generator<readonly string[]> {
  if (rest === '') return yield before
  const ai = PACK_AI.exec(rest)?.[0]
  if (ai === undefined || before.some((each) => each.startsWith(ai.slice(0, 2)))) return
  const fixed = predefinedLength(ai)
  for (let length = fixed ?? 1; length <= (fixed ?? VALUE_LENGTH_MAX); length++) {
    const end = ai.length + length
    if (end > rest.length || !isLotOrSerial(rest.slice(ai.length, end))) return
    yield* divisionsOf(rest.slice(end), [...before, rest.slice(0, end)])
  }
}
