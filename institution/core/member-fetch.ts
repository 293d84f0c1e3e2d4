/**
 * Calls an address that another member chose. It gets no token and no client certificate, cannot
 * redirect, and must first say that it is that member's. So a record that names a third member's
 * server, or one inside our network, causes one fixed request whose answer nobody sees.
 */
import { X509Certificate } from 'node:crypto'
import { exchange } from '../../client/transports/exchange.ts'
import { encodeRequest } from '../../client/transports/json-rpc.ts'
import { connectionOptions } from '../../host/node-access.ts'
import { SteleError } from '../../primitives/error.ts'

export interface AnnouncedServer {
  readonly kind: 'node' | 'portal'
  readonly origin: string
  /** The chain's id, in hex. */
  readonly chain: string
  readonly member: number
  readonly authorities: readonly Uint8Array[]
}

interface Identity {
  readonly chain?: unknown
  readonly member?: unknown
}

const IDENTITY_REQUESTS = {
  node: { path: '/rpc', method: 'POST', content: { body: encodeRequest(1, 'node_info', {}) } },
  portal: { path: '/settings.json', method: 'GET', content: {} },
} as const
const ANSWER_BYTES_MAX = 256 * 1024
const TIMEOUT_MS = 10_000

const toPem = (der: Uint8Array): string => new X509Certificate(der).toString()

/**
 * Returns a `fetch` for one announced server. `ca` is the file of the authorities that this
 * institution trusts for every member.
 */
export function memberFetch(server: AnnouncedServer, ca: string | undefined): typeof fetch {
  let tlsFetch: typeof fetch | undefined
  let isConfirmed = false
  const send: typeof fetch = (input, init) => {
    tlsFetch ??= connectionOptions({ ca, authorities: server.authorities.map(toPem) }).fetch
    return tlsFetch(input, { ...init, redirect: 'error' })
  }
  return async (input, init) => {
    if (new URL(String(input)).origin !== server.origin) throw foreignServerError(server)
    if (!isConfirmed) await requireMembersServer(server, send, init?.signal)
    isConfirmed = true
    return send(input, init)
  }
}

/** Asks the server whose it is, and throws unless it names the expected chain and member. */
async function requireMembersServer(
  server: AnnouncedServer,
  send: typeof fetch,
  signal?: AbortSignal | null,
): Promise<void> {
  const { path, method, content } = IDENTITY_REQUESTS[server.kind]
  const request = {
    url: server.origin + path,
    method,
    content: () => ({ headers: { 'content-type': 'application/json' }, ...content }),
    bytesMax: () => ANSWER_BYTES_MAX,
    signal: AbortSignal.any([AbortSignal.timeout(TIMEOUT_MS), ...(signal ? [signal] : [])]),
  }
  let answer: (Identity & { readonly result?: Identity }) | null
  try {
    answer = JSON.parse(new TextDecoder().decode((await exchange(request, send)).body))
  } catch (error) {
    throw error instanceof SyntaxError || error instanceof SteleError
      ? foreignServerError(server)
      : error
  }
  const statedIdentity = server.kind === 'node' ? answer?.result : answer
  if (statedIdentity?.chain !== server.chain || statedIdentity.member !== server.member)
    throw foreignServerError(server)
}

/** Fails as `fetch` does, so that callers count the member as unreachable and try the next. */
function foreignServerError({ member, origin }: AnnouncedServer): Error {
  const cause = new SteleError({
    code: 'CUSTODIAN_ADDRESS_FOREIGN',
    message: 'the server does not belong to the member that announced it',
    details: { member, origin },
  })
  return new TypeError('fetch failed', { cause })
}
