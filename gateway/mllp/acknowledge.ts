/** Chooses the acknowledgements of a message, in HL7's original and enhanced modes. */
import { buildAck, type AckCode, type AckOptions, type Header } from '../../interop/hl7v2/ack.ts'

export interface Failure {
  readonly code: string
  readonly message: string
  /** The same message may succeed later. */
  readonly isPassing: boolean
  /** The sender is refused, whatever the message holds. */
  readonly isSenderBarred?: boolean
}

/**
 * Builds the acknowledgements that the sender has asked for. Call it once the message is committed,
 * or has failed.
 */
export function acknowledgementsOf(
  header: Header | undefined,
  failure?: Failure,
  warning?: AckOptions['warning'],
): Uint8Array[] {
  return chooseCodes(header, failure).map((code) =>
    buildAck(header, { code, warning, ...(failure && { error: failure }) }),
  )
}

/** The codes of the accept acknowledgement and of the application acknowledgement. */
function outcomeCodes(failure: Failure | undefined): { accept: AckCode; application: AckCode } {
  if (failure === undefined) return { accept: 'CA', application: 'AA' }
  if (failure.isSenderBarred === true || failure.code === 'HL7_PROCESSING_ID')
    return { accept: 'CR', application: 'AR' }
  return failure.isPassing
    ? { accept: 'CE', application: 'AR' }
    : { accept: 'CR', application: 'AE' }
}

function chooseCodes(header: Header | undefined, failure: Failure | undefined): AckCode[] {
  const { accept, application } = outcomeCodes(failure)
  if (!header?.acceptAck && !header?.applicationAck) return [application]
  // MSH-15 and MSH-16 say when to answer: always, never (NE), on an error (ER) or on success (SU).
  const unwanted = ['', 'NE', failure === undefined ? 'ER' : 'SU']
  const codes: AckCode[] = []
  if (!unwanted.includes(header.acceptAck)) codes.push(accept)
  if (!unwanted.includes(header.applicationAck)) codes.push(application)
  // No application acknowledgement follows a refusal to accept.
  return failure === undefined ? codes : codes.slice(0, 1)
}
