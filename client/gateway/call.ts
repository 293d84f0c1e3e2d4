/** Calls the API that an institution serves beside its portal. */
import { SteleError } from '../../primitives/error.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { clientError } from '../errors.ts'
import type { PortalInstitution } from './settings.ts'

export type PortalAddress = Pick<PortalInstitution, 'member' | 'portal'> & {
  /** Another `fetch`, for a portal with a private authority. */
  readonly fetch?: typeof fetch
}

const TIMEOUT_MS = 120_000

/** Names the member, so that no node or other institution accepts the signature. */
export const signedMethod = (member: number, method: string): string => `portal ${member} ${method}`

/** Throws the server's error under its code, or `CLIENT_UNREACHABLE`. */
export function callPortal<T>(
  at: PortalAddress,
  method: string,
  params: object,
  { signal, headers }: { readonly signal?: AbortSignal; readonly headers?: object } = {},
): Promise<T> {
  return postToPortal(at, method, {
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify(params),
    signal: AbortSignal.any([AbortSignal.timeout(TIMEOUT_MS), ...(signal ? [signal] : [])]),
  })
}

/** As `callPortal`, signed by the client's account. Numbers in `params` must be whole. */
export function callPortalSigned<T>(
  client: Client,
  at: PortalAddress,
  method: string,
  params: object,
  { account, signal }: SignedOptions = {},
): Promise<T> {
  const headers = client.signedHeaders(signedMethod(at.member, method), params, account)
  return callPortal(at, method, params, { headers, ...(signal && { signal }) })
}

export async function postToPortal<T>(
  { member, portal, fetch: send = fetch }: PortalAddress,
  method: string,
  request: RequestInit,
): Promise<T> {
  const unreachable = (cause?: unknown): Error =>
    clientError('CLIENT_UNREACHABLE', { retryable: true, details: { member, portal }, cause })
  if (portal === undefined) throw unreachable()
  let answer: T & { readonly error?: ConstructorParameters<typeof SteleError>[0] }
  try {
    const response = await send(`${portal}/api/${method}`, { ...request, method: 'POST' })
    answer = (await response.json()) as typeof answer
  } catch (error) {
    throw error instanceof Error && error.name === 'AbortError' ? error : unreachable(error)
  }
  if (answer.error !== undefined) throw new SteleError(answer.error)
  return answer
}
