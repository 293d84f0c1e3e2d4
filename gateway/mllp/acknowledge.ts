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

/** Call it once the message is committed, or has failed. */
export function acknowledgementsOf(
  header: Header | undefined,
  failure?: Failure,
  warning?: AckOptions['warning'],
): Uint8Array[] {
  return codesOf(header, failure).map((code) =>
    buildAck(header, { code, warning, ...(failure && { error: failure }) }),
  )
}

/** The codes of the accept acknowledgement and of the application acknowledgement. */
function outcomeCodes(failure: Failure | undefined): [AckCode, AckCode] {
  if (failure === undefined) return ['CA', 'AA']
  if (failure.isSenderBarred === true || failure.code === 'HL7_PROCESSING_ID') return ['CR', 'AR']
  return failure.isPassing ? ['CE', 'AR'] : ['CR', 'AE']
}

function codesOf(header: Header | undefined, failure: Failure | undefined): AckCode[] {
  const [accept, application] = outcomeCodes(failure)
  if (!header?.acceptAck && !header?.applicationAck) return [application]
  const isWanted = (condition: string): boolean =>
    !['', 'NE', failure === undefined ? 'ER' : 'SU'].includes(condition)
  const codes = [
    ...(isWanted(header.acceptAck) ? [accept] : []),
    ...(isWanted(header.applicationAck) ? [application] : []),
  ]
  // No application acknowledgement follows a refusal to accept.
  return failure === undefined ? codes : codes.slice(0, 1)
}
