/** Readiness checks that the custodian and the gateway share. */
import type { Client } from '../../client/create-client.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { freeBytesOf } from '../../storage/disk-space.ts'

/** One result of /readyz. `text` never holds personal data: probes need no token. */
export interface HealthCheck {
  readonly name: string
  readonly ok: boolean
  readonly text: string
}

/** A probe waits this long for another process, in ms. */
export const PROBE_MS = 3_000

const PROBLEMS: Readonly<Record<string, string>> = {
  CLIENT_UNREACHABLE: 'no node responds; start it, or correct `rpc`',
  CLIENT_NETWORK_DOWN: 'too few nodes are connected; see `stele doctor`',
  CLIENT_TIMED_OUT: 'the node did not confirm a read in time; see its /readyz',
  NO_LEADER: 'the node has no leader, or has stalled; see its /readyz',
  RPC_UNAUTHENTICATED:
    'the node refuses the signature; if the operator key was rotated, install the new operator.json, else check both clocks',
}

/** One signed, linearizable read tests the link, the leader, the clocks and the operator key. */
export async function checkNode(client: Client): Promise<HealthCheck> {
  // The gateway asks one node after another, and Prometheus gives up on a scrape after 10 s.
  const signal = AbortSignal.timeout(2 * PROBE_MS)
  try {
    const once = { timeoutMs: PROBE_MS, retries: 0, signal }
    await client.callSigned('chart_erasures', { consistency: 'linearizable' }, once)
    return { name: 'node', ok: true, text: 'confirms signed reads' }
  } catch (error) {
    const code = signal.aborted ? 'CLIENT_TIMED_OUT' : (errorCode(error) ?? 'unknown')
    if (code === 'RPC_METHOD_UNKNOWN') return { name: 'node', ok: true, text: 'runs release 0.1.0' }
    return {
      name: 'node',
      ok: false,
      text: `${code}: ${certificateProblem(error) ?? PROBLEMS[code] ?? 'a read failed'}`,
    }
  }
}

/** Explains an error to the operator, if the node's TLS certificate caused it. */
export function certificateProblem(error: unknown): string | undefined {
  const isOurs = error instanceof SteleError && error.code === 'CLIENT_UNREACHABLE'
  const code = isOurs ? error.details['certificate'] : undefined
  if (typeof code !== 'string') return undefined
  const next = code === 'CERT_HAS_EXPIRED' ? 'renew it' : 'check `rpcTls.ca`'
  return `the node's TLS certificate cannot be verified (${code}); ${next}`
}

/**
 * Below this, the storage check fails. Leaves room for the writes that are under way, and for
 * erasures.
 */
const FREE_MIB_MIN = 64

export function judgeStorage(freeBytes: bigint): HealthCheck {
  const free = freeBytes >> 20n
  const ok = free >= FREE_MIB_MIN
  return { name: 'storage', ok, text: `${ok ? '' : 'only '}${free} MiB free` }
}

export const checkStorage = (folder: string): Promise<HealthCheck> =>
  freeBytesOf(folder).then(judgeStorage, (error: unknown) => ({
    name: 'storage',
    ok: false,
    text: `${errorCode(error)}: \`dataDir\` cannot be measured`,
  }))
