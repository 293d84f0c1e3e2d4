/** Converts HL7 v2 messages to FHIR R4. It loads a large library, so import it only when needed. */
import { SteleError } from '../../primitives/error.ts'
import type { Conversion, ConvertOptions } from '../conversion.ts'
import { boilerplateOf, senderOf, type Senders } from '../senders.ts'
import { readHeader, type Header } from './ack.ts'
import { isMove, mapAdmission, visitNumber } from './admission.ts'
import { mapAppointment } from './appointments.ts'
import { Chart, facilityOf, patientKey } from './chart.ts'
import { mapDispenses } from './dispenses.ts'
import { addOriginal, mapDocument } from './documents.ts'
import { mapImmunizations } from './immunizations.ts'
import {
  requireWithinLimit,
  cutBefore,
  parseMessage,
  type Message,
  type Segment,
} from './message.ts'
import { readVisitMoves, withoutMrg } from './moves.ts'
import { mapAdministrations, mapOrders } from './orders.ts'
import { addPatient } from './patient.ts'
import { mapProblems } from './problems.ts'
import { mapLabResults, mapResults } from './results.ts'
import { malformed, splitMessages } from './split.ts'
import { unchartedIn } from './uncharted.ts'

export interface ConvertedMessage {
  readonly header: Header
  /** One for each patient. Most messages have one; a merge, a bed swap or an ORU may have more. */
  readonly conversions: readonly Conversion[]
}

type Mapping = (chart: Chart, options: ConvertOptions) => void

const MAPPINGS: ReadonlyMap<string, Mapping> = new Map<string, Mapping>([
  ['ADT', mapAdmission],
  ['ORU', mapResults],
  ['OUL', mapLabResults],
  ['VXU', mapImmunizations],
  ['MDM', mapDocument],
  ['SIU', mapAppointment],
  ['PPR', mapProblems],
  ['RAS', mapAdministrations],
  ['RDS', mapDispenses],
  ...'ORM OML OMG OMI OMP RDE ORR ORL ORG ORI ORP RRE'
    .split(' ')
    .map((type) => [type, mapOrders] as const),
])
/** These describe the message, not its patient. */
const ENVELOPE_SEGMENTS: ReadonlySet<string> = new Set(['MSH', 'SFT', 'UAC', 'EVN', 'ARV'])
/** The limit on those segments, since each of several patients gets a copy. */
const ENVELOPE_LENGTH_MAX = 16 * 1024
/** So many positions of uncharted values, such as `OBX-5`, fit into an acknowledgement's text. */
const REPORTED_POSITIONS_MAX = 20
/** What an ACK in a file converts to: no resources, and a warning. */
const SKIPPED_ACK: Conversion = {
  bundle: Buffer.from('{"resourceType":"Bundle","type":"collection"}'),
  unmapped: [],
  warnings: ['an ACK was skipped'],
  sender: senderOf(),
  type: 'ACK',
  event: '',
  isCharted: false,
}

/** Converts one message, framed or not. Throws the `HL7_*` errors. */
export function convertMessage(
  input: Uint8Array,
  senders?: Senders,
  options: ConvertOptions = {},
): ConvertedMessage {
  const { client, isCheck = false } = options
  requireWithinLimit('messageBytesMax', input.length)
  const [source, second] = splitMessages(input)
  if (source === undefined) throw malformed('a message must start with an MSH segment')
  if (second !== undefined) throw malformed('one message was expected, but there are several')
  const message = requireAcceptedProcessingId(parseMessage(source.bytes, senders, client), isCheck)
  const { header, segments, charset } = message
  const sender = { facility: facilityOf(message), spend: message.spend }
  const [head, ...groups] = cutBefore(segments, ({ name }) => name === 'PID')
  // Without any PID, the empty group makes `patientKey` throw.
  const byPatient = Map.groupBy(groups.length > 0 ? groups : [[]], ([pid]) =>
    patientKey(pid, sender),
  )
  if (byPatient.size === 1) {
    return {
      header,
      conversions: [convertPatient(message, segments, source.bytes, charset, options)],
    }
  }
  requireWithinLimit('patientCountMax', byPatient.size)
  return { header, conversions: convertSeveral(message, head, [...byPatient.values()], options) }
}

/**
 * Converts a message about several patients. No chart may hold another patient's data, so each gets
 * only her own segments as the original. `head` has the segments before the first PID.
 */
function convertSeveral(
  message: Message,
  head: readonly Segment[],
  patients: readonly Segment[][][],
  options: ConvertOptions,
): Conversion[] {
  const envelope = head.filter(({ name }) => ENVELOPE_SEGMENTS.has(name))
  if (envelope.reduce((sum, { source }) => sum + source.length, 0) > ENVELOPE_LENGTH_MAX) {
    throw malformed('the segments before the first of several patients are too long')
  }
  const droppedRemark =
    head.length > envelope.length ? ', and the segments before the first PID are dropped' : ''
  const warnings = [
    ...message.warnings,
    `the message is about several patients; each keeps only their own part${droppedRemark}`,
  ]
  return patients.map((groups) => {
    const part = [...envelope, ...groups.flat()]
    const original = Buffer.from(part.map((segment) => segment.source).join('\r'))
    return convertPatient({ ...message, warnings }, part, original, 'utf-8', options)
  })
}

/** Converts every message of a file. An error has the line on which its message starts. */
export function* convertFile(
  bytes: Uint8Array,
  senders?: Senders,
  options?: ConvertOptions,
): Generator<Conversion & { line: number }> {
  for (const { bytes: message, line } of splitMessages(bytes)) {
    if (readHeader(message)?.type === 'ACK') {
      yield { ...SKIPPED_ACK, line }
      continue
    }
    try {
      for (const conversion of convertMessage(message, senders, options).conversions)
        yield { ...conversion, line }
    } catch (error) {
      if (!(error instanceof SteleError)) throw error
      const details = { ...error.details, line }
      throw new SteleError({ code: error.code, message: error.message, details })
    }
  }
}

/**
 * Returns the message if its sender's settings accept its MSH-11, and otherwise throws, as for a
 * test or training message. With `isCheck`, nothing will be stored, so it adds a warning instead.
 * Live systems do leave MSH-11 empty, so that counts as P, with a warning.
 */
function requireAcceptedProcessingId(message: Message, isCheck: boolean): Message {
  const { processingIds } = message.sender
  const processingId = message.segments[0]!.get(11).toUpperCase()
  const warn = (text: string): Message => ({ ...message, warnings: [...message.warnings, text] })
  if (processingIds.includes(processingId)) return message
  if (processingId === '' && processingIds.includes('P'))
    return warn('an empty MSH-11 was read as P')
  const found = /^[A-Z]$/.test(processingId) ? processingId : 'not a processing id'
  const reason = `MSH-11 is ${found}, and only ${processingIds.join(' or ')} is accepted from this sender`
  if (isCheck) return warn(`${reason}; an import needs the sender's setting processingIds`)
  throw new SteleError({ code: 'HL7_PROCESSING_ID', message: reason })
}

/** Maps the Patient, then the content, then the original, and reports what no mapping has read. */
function convertPatient(
  message: Message,
  segments: readonly Segment[],
  original: Uint8Array,
  charset: string,
  options: ConvertOptions,
): Conversion {
  const { asDocument = false } = options
  const { header, sender } = message
  const chart = new Chart(message, segments, options.boilerplateMarking ?? boilerplateOf(sender))
  const movesData = isMove(chart)
  // Without a mapping, the message is only stored as a document. One that moves data from another
  // patient gets none, so that nothing is charted twice.
  const mapContent = movesData || asDocument ? undefined : MAPPINGS.get(header.type)
  const patient = addPatient(chart, message)
  // Only ADT describes a visit in full. Other messages cite it, so that they do not replace it.
  if (mapContent !== undefined && mapContent !== mapAdmission)
    chart.encounter = { identifier: visitNumber(chart) }
  const countBefore = chart.added.length
  mapContent?.(chart, options)
  const visitMoves = readVisitMoves(chart)
  // A message is charted if it gives more than the Patient and the original. A mapped ADT always
  // is.
  const isCharted =
    mapContent === mapAdmission || visitMoves.length > 0 || chart.added.length > countBefore
  if (movesData && !isCharted)
    chart.warnings.add(`an ${chart.event} is stored as a document, and nothing was moved`)
  else if (!isCharted)
    chart.warnings.add(`a message of type ${header.type} is stored as a document`)
  // The MRG segment of a moved visit names another patient, so the original is stored without it.
  const storedOriginal = visitMoves.length > 0 ? withoutMrg(original) : original
  addOriginal(chart, header, storedOriginal, charset, asDocument)
  const unmapped = countUnmapped(segments)
  const unchartedPositions = isCharted
    ? [...chart.omitted, ...unchartedIn(segments, header.type)]
    : []
  const uncharted = [...new Set(unchartedPositions)].slice(0, REPORTED_POSITIONS_MAX)
  if (uncharted.length > 0)
    chart.warnings.add(`not charted in full: only the original has ${uncharted.join(', ')}`)
  return {
    bundle: chart.toBundle(),
    unmapped,
    uncharted,
    warnings: [...chart.warnings],
    patient,
    visit: visitNumber(chart),
    moves: visitMoves,
    digest: chart.digest,
    sender,
    type: header.type,
    event: chart.event,
    isCharted,
    recorded: chart.recorded,
    hints: chart.hints,
  }
}

/** Lists the segments and fields that no mapping has read, each with its count. */
function countUnmapped(segments: readonly Segment[]): string[] {
  const unread = segments.flatMap((segment) =>
    ENVELOPE_SEGMENTS.has(segment.name) ? [] : segment.unread(),
  )
  // Whole segments come first, because a long warning is cut short.
  return [...Map.groupBy(unread, (name) => name)]
    .sort(([a], [b]) => Number(a.includes('-')) - Number(b.includes('-')))
    .map(([name, { length }]) => `${name} (${length})`)
}
