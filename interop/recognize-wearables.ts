/** Recognizes wearable data by the start of a file. It is cheap, and loads no parser. */
import { SteleError } from '../primitives/error.ts'
import { withHead } from './fhir/import/json-values.ts'
import { encodingOf } from './fhir/import/text.ts'

export type GlucoseFormat = 'libreview' | 'dexcom-clarity'
export type WearableFormat = 'open-mhealth' | 'apple-health' | 'fitbit' | GlucoseFormat

export const HEAD_BYTES = 16 * 1024

export const FORMAT_NAMES: Readonly<Record<WearableFormat, string>> = {
  'open-mhealth': 'Open mHealth data',
  'apple-health': 'an Apple Health export',
  fitbit: 'a Fitbit export',
  libreview: 'a LibreView export',
  'dexcom-clarity': 'a Dexcom Clarity export',
}

export const headText = (head: Uint8Array): string =>
  new TextDecoder(encodingOf(head)).decode(head.subarray(0, HEAD_BYTES))

/** A whole cell that says "date" or "start time". */
const DATE_COLUMN = /(?:^|[,;\t|])[\s"]{0,9}(?:date|start[ _-]?time)[\s"]{0,9}(?:[,;\t|]|$)/i
const FITBIT_MEASURE = /steps|calories[ _-]?burned|minutes[ _-]?asleep|distance|weight|bmi/i

/** The line with the column names of a Fitbit table. */
export const fitbitHeader = (text: string): string | undefined =>
  text.split(/[\r\n]/).find((line) => DATE_COLUMN.test(line) && FITBIT_MEASURE.test(line))

/** The unit of a glucose value, and not that of its rate of change. */
export const GLUCOSE_UNIT = /(?:mg[/_ ]dl|mmol[/_ ]l|мг\/дл|ммоль\/л)(?![/_ ]?(?:min|мин)|\/)/iu
/** Clarity names its column of times with their pattern, such as (JJJJ-MM-TTThh:mm:ss). */
export const CLARITY_TIME = /\(\S{4}[-_ ]\S\S[-_ ]\S\S[T ]?\S\S:\S\S:\S\S\)/i
const LIBREVIEW = /freestyle|libre ?(?:link|view|\d)|device[ _-]?timestamp/i

/** The line with the column names of a glucose sensor's export, in any language. */
export function glucoseHeader(text: string): { format: GlucoseFormat; line: string } | undefined {
  const head = text.slice(0, HEAD_BYTES).normalize('NFKC')
  const line = head
    .split(/[\r\n]/)
    .find((each) => GLUCOSE_UNIT.test(each) && each.split(/[,;\t|]/).length > 2)
  if (line === undefined) return undefined
  if (CLARITY_TIME.test(line)) return { format: 'dexcom-clarity', line }
  return LIBREVIEW.test(head) ? { format: 'libreview', line } : undefined
}

export function recognizeWearable(text: string): WearableFormat | undefined {
  const first = text.trimStart()[0]
  if (first === '<') return /<(?:!DOCTYPE\s+)?HealthData\b/.test(text) ? 'apple-health' : undefined
  if (first === '{' || first === '[') {
    const isPoint = /"schema_id"\s*:/.test(text) && !text.includes('"resourceType"')
    return isPoint ? 'open-mhealth' : undefined
  }
  // A segment of HL7 v2 can look like a row of column names.
  if (/(?:MSH|FHS|BHS)\|/.test(text)) return undefined
  return fitbitHeader(text) === undefined ? glucoseHeader(text)?.format : 'fitbit'
}

/** Passes a stream on unchanged, but throws `FHIR_NOT_*` if it starts like wearable data. */
export async function* refusingWearables(
  source: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  let isFirst = true
  for await (const chunk of withHead(source, HEAD_BYTES)) {
    const format = isFirst ? recognizeWearable(headText(chunk)) : undefined
    if (format !== undefined) {
      throw new SteleError({
        code: format === 'open-mhealth' ? 'FHIR_NOT_A_BUNDLE' : 'FHIR_NOT_JSON',
        message: `the file is ${FORMAT_NAMES[format]}; read it with \`stele device\`, starting with \`stele device check\``,
      })
    }
    isFirst = false
    yield chunk
  }
}
