/** Converts HL7 v2 messages to FHIR R4. It loads a large library, so import it only when needed. */
import { SteleError } from '../../primitives/error.ts'
import { groupBy } from '../../primitives/group-by.ts'
import type { Conversion } from '../conversion.ts'
import { readHeader, type Header } from './ack.ts'
import { mapAdmission, visitNumber } from './admission.ts'
import { Chart, facilityOf, patientKey } from './chart.ts'
import { addOriginal, mapDocument } from './documents.ts'
import { mapImmunizations } from './immunizations.ts'
import { checkLimit, cutBefore, parseMessage, type Message, type Segment } from './message.ts'
import { addPatient } from './patient.ts'
import { mapResults } from './results.ts'
import { malformed, splitMessages } from './split.ts'

export interface ConvertedMessage {
  readonly header: Header
  /** One for each patient. Most messages have one; a merge, a bed swap or an ORU may have more. */
  readonly conversions: readonly Conversion[]
}

const MAPPINGS: ReadonlyMap<string, (chart: Chart) => void> = new Map([
  ['ADT', mapAdmission],
  ['ORU', mapResults],
  ['VXU', mapImmunizations],
  ['MDM', mapDocument],
])
/** These describe the message, not its patient. */
const ENVELOPE: ReadonlySet<string> = new Set(['MSH', 'SFT', 'UAC', 'EVN', 'ARV'])
/** Each of several patients gets a copy. */
const ENVELOPE_LENGTH_MAX = 16 * 1024
const EMPTY_BUNDLE = Buffer.from('{"resourceType":"Bundle","type":"collection"}')

/** Converts one message, framed or not. Throws `HL7_MALFORMED`, `HL7_NO_PATIENT`, `HL7_TOO_LARGE`. */
export function convertMessage(input: Uint8Array): ConvertedMessage {
  checkLimit('messageBytesMax', input.length)
  const [source, second] = splitMessages(input)
  if (source === undefined) throw malformed('a message must start with an MSH segment')
  if (second !== undefined) throw malformed('one message was expected, but there are several')
  const message = parseMessage(source.bytes)
  const { header, segments, charset } = message
  const sender = { facility: facilityOf(message), spend: message.spend }
  const [head, ...groups] = cutBefore(segments, ({ name }) => name === 'PID')
  const byPatient = groupBy(groups.length > 0 ? groups : [[]], ([pid]) => patientKey(pid, sender))
  if (byPatient.size === 1) {
    return { header, conversions: [convertPatient(message, segments, source.bytes, charset)] }
  }
  checkLimit('patientCountMax', byPatient.size)
  // No chart may hold another patient's data, so each gets its own part as the original.
  const envelope = head.filter(({ name }) => ENVELOPE.has(name))
  if (envelope.reduce((sum, { source }) => sum + source.length, 0) > ENVELOPE_LENGTH_MAX) {
    throw malformed('the segments before the first of several patients are too long')
  }
  const dropped =
    head.length > envelope.length ? ', and the segments before the first PID are dropped' : ''
  const warnings = [
    ...message.warnings,
    `the message is about several patients; each keeps only their own part${dropped}`,
  ]
  const conversions = [...byPatient.values()].map((own) => {
    const part = [...envelope, ...own.flat()]
    const original = Buffer.from(part.map((segment) => segment.source).join('\r'))
    return convertPatient({ ...message, warnings }, part, original, 'utf-8')
  })
  return { header, conversions }
}

/** Converts every message of a file. An error has the line on which its message starts. */
export function* convertFile(bytes: Uint8Array): Generator<Conversion & { line: number }> {
  for (const { bytes: message, line } of splitMessages(bytes)) {
    if (readHeader(message)?.type === 'ACK') {
      yield { bundle: EMPTY_BUNDLE, unmapped: [], warnings: ['an ACK was skipped'], line }
      continue
    }
    try {
      for (const conversion of convertMessage(message).conversions) yield { ...conversion, line }
    } catch (error) {
      if (!(error instanceof SteleError)) throw error
      const details = { ...error.details, line }
      throw new SteleError({ code: error.code, message: error.message, details })
    }
  }
}

function convertPatient(
  message: Message,
  segments: readonly Segment[],
  original: Uint8Array,
  charset: string,
): Conversion {
  const { header } = message
  const chart = new Chart(message, segments)
  const map = MAPPINGS.get(header.type)
  addPatient(chart)
  if (map === undefined)
    chart.warnings.add(`a message of type ${header.type} is stored as a document`)
  // Only ADT describes a visit in full. Other messages cite it, so that they do not replace it.
  else if (map !== mapAdmission) chart.encounter = { identifier: visitNumber(chart) }
  map?.(chart)
  addOriginal(chart, header, original, charset)
  const unread = segments.flatMap((segment) => (ENVELOPE.has(segment.name) ? [] : segment.unread()))
  // Whole segments come first, because a long warning is cut short.
  const unmapped = [...groupBy(unread, (name) => name)]
    .sort(([a], [b]) => Number(a.includes('-')) - Number(b.includes('-')))
    .map(([name, { length }]) => `${name} (${length})`)
  return { bundle: chart.toBundle(), unmapped, warnings: [...chart.warnings] }
}
