/** Stores the messages of one MLLP frame, and says what became of each. */
import { readHeader } from '../../interop/hl7v2/ack.ts'
import { splitMessages } from '../../interop/hl7v2/split.ts'
import { SteleError } from '../../primitives/error.ts'
import { callerOf, type Grant } from '../auth/caller.ts'
import type { GatewayContext } from '../core/context.ts'
import { refusalOf } from '../core/refusal.ts'
import { acknowledgementsOf, type Failure } from './acknowledge.ts'
import type { Frame } from './frames.ts'
import { unlessStored } from './resends.ts'

export const FRAME_BYTES_MAX = 32 * 1024 * 1024

/** Yields acknowledgements, each only after the commit of its message. */
export async function* receive(
  context: GatewayContext,
  grant: Grant,
  frame: Frame,
): AsyncGenerator<Uint8Array> {
  let messages: Uint8Array[]
  try {
    messages = messagesOf(frame)
  } catch (error) {
    return yield* acknowledgementsOf(readHeader(frame.bytes), failureOf(context, error))
  }
  for (const message of messages) {
    const header = readHeader(message)
    // Answering an acknowledgement could start an endless exchange.
    if (header?.type === 'ACK') continue
    const failure = await store(context, grant, message).then(
      () => undefined,
      (error: unknown) => failureOf(context, error),
    )
    yield* acknowledgementsOf(header, failure)
  }
}

/** Only a batch may hold several. Otherwise a second header shows that the first was cut off. */
function messagesOf({ bytes, isTooLarge }: Frame): Uint8Array[] {
  if (isTooLarge) {
    const message = `a frame may have at most ${FRAME_BYTES_MAX} bytes`
    throw new SteleError({ code: 'HL7_TOO_LARGE', message })
  }
  const isBatch = /^\W*[FB]HS/.test(Buffer.from(bytes.subarray(0, 16)).toString('latin1'))
  return isBatch ? splitMessages(bytes).map((each) => each.bytes) : [bytes]
}

async function store(context: GatewayContext, grant: Grant, message: Uint8Array): Promise<void> {
  const [{ convertMessage }, { storeConverted }] = await Promise.all([
    import('../../interop/hl7v2/convert.ts'),
    import('../fhir/write/store-converted.ts'),
  ])
  const { conversions } = convertMessage(message)
  const caller = await callerOf(context, grant)
  await unlessStored(context, message, async () => {
    for (const { bundle } of conversions) await storeConverted(context, caller, bundle)
  })
}

function failureOf({ logger }: GatewayContext, error: unknown): Failure {
  const isMalformed = error instanceof SteleError && error.code.startsWith('HL7_')
  const { code, message, status, details } = isMalformed
    ? { code: error.code, message: error.message, status: 400, details: {} }
    : refusalOf(error, logger)
  // A sender may have asked for no acknowledgement, so the operator must be able to see it too.
  logger.warn({ code }, 'an HL7 v2 message was not stored')
  const isPassing = status === 429 || status >= 500
  return { code, message, isPassing, isSenderBarred: 'barred' in details }
}
