/** A JWK Set at a URL, cached for no longer than its response allows. */
import { createLocalJWKSet, errors, type JSONWebKeySet, type JWTVerifyGetKey } from 'jose'
import { errorCode } from '../../primitives/error.ts'
import { NotPublic, type fetchPublic } from '../clients/public-fetch.ts'
import { Refusal } from '../core/refusal.ts'

const CACHED_MS_MAX = 600_000
/** An unknown `kid` fetches the set again, but a stranger must not cause a fetch with each token. */
const REFETCH_PAUSE_MS = 30_000
const FETCH_MS_MAX = 5_000
const BYTES_MAX = 1024 * 1024
const UNTRUSTED = /SELF_SIGNED|UNABLE_TO_(?:GET_ISSUER|VERIFY)|CERT_UNTRUSTED/

interface Fetched {
  readonly keys: JWTVerifyGetKey
  readonly askedMs: number
  readonly lifetimeMs: number
}

/** `onFailure` gets the cause of each failed fetch. The caller gets it as `GATEWAY_KEYS_UNAVAILABLE`. */
export function remoteKeySet(
  url: URL,
  onFailure: (cause: string) => void,
  get: typeof fetchPublic = (at, init) => fetch(at, { ...init, redirect: 'manual' }),
): JWTVerifyGetKey {
  let cached: Fetched | undefined
  let fetching: Promise<Fetched> | undefined
  const refetch = (): Promise<Fetched> =>
    (fetching ??= fetchKeySet(url, get)
      .then((fetched) => (cached = fetched))
      .catch((error: unknown) => {
        const cause = causeOf(error)
        onFailure(cause)
        const message = `the key set at ${url.origin} could not be fetched: ${cause}`
        throw new Refusal(503, 'GATEWAY_KEYS_UNAVAILABLE', message)
      })
      .finally(() => (fetching = undefined)))

  return async (header, token) => {
    const ageMs = performance.now() - (cached?.askedMs ?? 0)
    if (cached === undefined || ageMs >= cached.lifetimeMs)
      return (await refetch()).keys(header, token)
    try {
      return await cached.keys(header, token)
    } catch (error) {
      if (!(error instanceof errors.JWKSNoMatchingKey) || ageMs < REFETCH_PAUSE_MS) throw error
      return (await refetch()).keys(header, token)
    }
  }
}

/** The freshness that is left of a response, as RFC 9111 defines it for a private cache. */
export function lifetimeMsOf(headers: Headers): number {
  const control = headers.get('cache-control') ?? headers.get('pragma') ?? ''
  if (/\bno-(?:store|cache)\b/i.test(control)) return 0
  const maxAges = [...control.matchAll(/(?:^|[,\s])max-age="?([^,"\s]*)/gi)]
  const expires = headers.get('expires')
  let statedMs = CACHED_MS_MAX
  if (maxAges.length > 0) statedMs = 1000 * Math.min(...maxAges.map(([, text]) => Number(text)))
  else if (expires !== null)
    statedMs = Date.parse(expires) - (Date.parse(headers.get('date') ?? '') || Date.now())
  const leftMs = statedMs - 1000 * Math.max(Number(headers.get('age')), 0)
  // A value that cannot be read makes this NaN, and the response stale.
  return leftMs > 0 ? Math.min(leftMs, CACHED_MS_MAX) : 0
}

class BadAnswer extends Error {}

async function fetchKeySet(url: URL, get: typeof fetchPublic): Promise<Fetched> {
  const askedMs = performance.now()
  const { status, headers, body } = await get(url, {
    headers: { accept: 'application/json, application/jwk-set+json' },
    signal: AbortSignal.timeout(FETCH_MS_MAX),
  })
  if (status !== 200) {
    await body?.cancel()
    throw new BadAnswer(`the server answered with the status ${status}`)
  }
  const chunks: Uint8Array[] = []
  let bytes = 0
  for await (const chunk of body ?? []) {
    bytes += chunk.length
    if (bytes > BYTES_MAX) throw new BadAnswer('the answer is larger than 1 MiB')
    chunks.push(chunk)
  }
  try {
    const json = JSON.parse(new TextDecoder().decode(Buffer.concat(chunks))) as JSONWebKeySet
    return { keys: createLocalJWKSet(json), askedMs, lifetimeMs: lifetimeMsOf(headers) }
  } catch {
    throw new BadAnswer('the answer is not a JWK Set')
  }
}

function causeOf(error: unknown): string {
  if (error instanceof BadAnswer) return error.message
  const { name, cause } = error as Error
  if (name === 'TimeoutError') return `the server did not answer in ${FETCH_MS_MAX / 1000} seconds`
  const code = errorCode(cause) ?? name
  if (cause instanceof NotPublic) return 'its address is not public; register the JWK Set itself'
  if (UNTRUSTED.test(code))
    return `its TLS certificate is not trusted (${code}); start the gateway with NODE_EXTRA_CA_CERTS set to the certificate of its authority`
  if (code.includes('CERT')) return `its TLS certificate is not valid (${code})`
  return `the server cannot be reached (${code})`
}
