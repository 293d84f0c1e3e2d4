/**
 * Stores the HL7 v2 messages of one MLLP frame, and acknowledges each.
 *
 * A sender forgets a message once it is accepted. So no positive acknowledgement, not even the `CA`
 * of enhanced mode, is sent before every patient's part of the message is settled. A part is
 * settled when it is committed to a chart or to the review queue, or is left out on purpose, as for
 * an erased patient. The acknowledgement of a held or omitted part carries a warning.
 *
 * A sender with `acknowledge: queued` is answered earlier, once two other members store the message.
 * If they cannot, its message is settled first, like any other.
 *
 * A negative acknowledgement does not mean that nothing was stored: an earlier part may be
 * committed, and a write may outlast the answer in an outage. Sending the message again is safe.
 *
 * Each message is converted, checked against the sender's scopes, stored and acknowledged before
 * the next begins. A failure does not stop the rest of a batch. To keep a connection's messages in
 * order, the caller must exhaust `receive` before it passes the next frame.
 */
import { readHeader } from '../../interop/hl7v2/ack.ts'
import { splitMessages } from '../../interop/hl7v2/split.ts'
import { SteleError } from '../../primitives/error.ts'
import { callerOf, type Caller, type Grant } from '../auth/caller.ts'
import { Availability } from '../core/availability.ts'
import type { GatewayContext } from '../core/context.ts'
import { refusalOf } from '../core/refusal.ts'
import type { Incoming, Outcome } from '../feed/pipeline.ts'
import { FeedQueue } from '../feed/queue.ts'
import { findTypeWithoutCreateScope, requireScopes } from '../feed/rights.ts'
import { identifyMessage, SenderStatistics } from '../feed/statistics.ts'
import { translateWriteError } from '../fhir/write/shared/refusals.ts'
import { acknowledgementsOf, type Failure } from './acknowledge.ts'
import type { Frame } from './frames.ts'

export const FRAME_BYTES_MAX = 32 * 1024 * 1024

/** The converters are large, so they load with the first message. */
let pipeline: typeof import('../feed/pipeline.ts') | undefined

/** Yields acknowledgements, each only after its message is settled or queued. */
export async function* receive(
  context: GatewayContext,
  grant: Grant,
  frame: Frame,
): AsyncGenerator<Uint8Array> {
  const statistics = context.service(SenderStatistics)
  const countAndAcknowledge = (
    bytes: Uint8Array,
    { failure, warning }: { failure?: Failure; warning?: Outcome['notice'] },
  ) => {
    statistics.count(identifyMessage(context, grant, bytes).heading, { failure, warning })
    return acknowledgementsOf(readHeader(bytes), failure, warning)
  }
  let messages: Uint8Array[]
  try {
    messages = messagesOf(frame)
  } catch (error) {
    return yield* countAndAcknowledge(frame.bytes, { failure: reportFailure(context, error) })
  }
  for (const bytes of messages) {
    // Answering an acknowledgement could start an endless exchange, so it is ignored.
    if (readHeader(bytes)?.type === 'ACK') continue
    // In an outage, fail at once instead of keeping the sender waiting. That is safe, because a
    // message that is sent again is stored only once.
    const storing = context
      .service(Availability)
      .during('writes', () => store(context, grant, identifyMessage(context, grant, bytes)))
    yield* await storing.then(
      (warning) => countAndAcknowledge(bytes, { warning }),
      (error: unknown) => countAndAcknowledge(bytes, { failure: reportFailure(context, error) }),
    )
  }
}

/**
 * Splits a frame into messages. Only a batch may hold several. Otherwise a second header shows that
 * the first was cut off.
 */
export function messagesOf({ bytes, isTooLarge }: Frame): Uint8Array[] {
  if (isTooLarge) {
    const message = `a frame may have at most ${FRAME_BYTES_MAX} bytes`
    throw new SteleError({ code: 'HL7_TOO_LARGE', message })
  }
  // A batch starts with a file header (FHS) or a batch header (BHS).
  const isBatch = /^\W*[FB]HS/.test(Buffer.from(bytes.subarray(0, 16)).toString('latin1'))
  return isBatch ? splitMessages(bytes).map((each) => each.bytes) : [bytes]
}

/**
 * Converts a message, checks its sender's rights, and then queues it or charts it. Returns the
 * warning for the acknowledgement, if there is one.
 */
async function store(
  context: GatewayContext,
  grant: Grant,
  message: Omit<Incoming, 'parts'>,
): Promise<Outcome['notice']> {
  pipeline ??= await import('../feed/pipeline.ts')
  const {
    accept,
    admitToQueue,
    chooseWarning,
    conversionOutcome,
    convertToParts,
    describeForQueue,
  } = pipeline

  // Convert first, so that a malformed message is refused for good, even while its sender cannot be
  // looked up.
  const convertWithin = (scopes?: Caller['scopes']) =>
    convertToParts(context, message.bytes, message.client, scopes, { isHl7v2: true })
  const fullParts = await convertWithin()
  const mayQueue = fullParts[0]?.sender.acknowledge === 'queued'
  const caller = mayQueue ? await admitToQueue(context, grant) : await callerOf(context, grant)
  // With narrower scopes, some types of message can still be kept as documents.
  const parts = findTypeWithoutCreateScope(caller.scopes, fullParts)
    ? await convertWithin(caller.scopes)
    : fullParts
  const incoming = { ...message, parts }
  requireScopes(caller.scopes, parts)

  if (mayQueue) {
    const isQueued = await context
      .service(FeedQueue)
      .add(describeForQueue(context, caller, incoming))
    if (isQueued) return chooseWarning(parts.map(conversionOutcome))
    // The members have not taken it, so it is charted now. That needs the full check of its sender.
    await caller.recheck()
  }

  const outcomes: Outcome[] = []
  for await (const outcome of accept(context, caller, incoming, 'hold')) outcomes.push(outcome)
  return chooseWarning(outcomes)
}

/** Logs why a message was not stored, and describes that for its acknowledgement. */
function reportFailure({ logger }: GatewayContext, error: unknown): Failure {
  const { code, message, status, details } = translateWriteError(error) ?? refusalOf(error, logger)
  // A sender may have asked for no acknowledgement, so the operator must be able to see it too.
  logger.warn({ code }, 'an HL7 v2 message was not stored')
  const isTemporary = status === 429 || status >= 500
  return {
    code,
    message,
    isPassing: isTemporary,
    isSenderBarred: 'barred' in details || 'needsApproval' in details,
  }
}
