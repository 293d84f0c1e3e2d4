/** One HTTP request and its answer, over `fetch`. Under Node, exchange-native.ts stands in. */
import { joinBytes } from '../../primitives/bytes.ts'
import { clientError } from '../errors.ts'

export interface HttpRequest {
  readonly url: string
  readonly method: string
  /** Called for each sending, because a node accepts a signed request only once. */
  readonly content: () => {
    readonly headers: Readonly<Record<string, string>>
    readonly body?: string | Uint8Array<ArrayBuffer>
  }
  /** The longest body to accept with this status. */
  readonly bytesMax: (status: number) => number
  readonly signal: AbortSignal
}

export interface HttpAnswer {
  readonly status: number
  readonly body: Uint8Array
}

export const tooLarge = (bytesMax: number): Error =>
  clientError('CLIENT_RESPONSE_INVALID', {
    details: { rule: 'must not be larger than was asked for', bytesMax },
  })

/** Reads the body piece by piece, so that a hostile node cannot fill memory. */
export async function exchange(
  { url, method, content, bytesMax, signal }: HttpRequest,
  send: typeof fetch = fetch,
): Promise<HttpAnswer> {
  const { status, body } = await send(url, { method, signal, ...content() })
  const reader = body?.getReader()
  const pieces: Uint8Array[] = []
  let length = 0
  for (let read = await reader?.read(); read?.done === false; read = await reader?.read()) {
    length += read.value.length
    if (length > bytesMax(status)) {
      await reader?.cancel()
      throw tooLarge(bytesMax(status))
    }
    pieces.push(read.value)
  }
  return { status, body: joinBytes(pieces) }
}
