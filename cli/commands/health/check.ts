/** Checks one service from its configuration file. Only that kind of file's schema is loaded. */
import type { ConfigKind } from '../../support/config-kind.ts'
import { usage } from '../../support/usage.ts'
import { errorCode } from '../../../primitives/error.ts'
import { ANSWER_MS, get, shakeHands, type Listener } from './probe.ts'

export interface Target {
  readonly service: ConfigKind | 'backup'
  readonly path: string
}

export interface Question {
  readonly ready?: boolean
  readonly exclude?: readonly string[]
}

export interface Health {
  readonly service: Target['service']
  readonly status: 'alive' | 'ready' | 'not ready' | 'down'
  readonly reasons: readonly string[]
}

type Verdict = Omit<Health, 'service'>

const ALIVE: Verdict = { status: 'alive', reasons: [] }
const down = (reason: string): Verdict => ({ status: 'down', reasons: [reason] })

/** A service that is down is a result. A fault in its file throws `CONFIG_*` or `USAGE_CHOICE`. */
export async function checkService({ service, path }: Target, question: Question): Promise<Health> {
  if (service === 'backup') return { service, ...(await checkBackup(path)) }
  const { admin, other } = await readListeners(service, path)
  if (admin !== undefined && admin.port !== 0) {
    const liveness = await checkAlive(admin, (body) => body === 'ok\n')
    if (liveness.status === 'down' || question.ready !== true) return { service, ...liveness }
    return { service, ...(await checkReady(admin, question.exclude ?? [])) }
  }
  if (question.ready === true || other === undefined || other.port === 0)
    throw usage(`the ${service} has no fixed port for this check; set admin.port in ${path}`)
  // This listener has no /livez, but its refusal also shows that the process responds.
  return { service, ...(await checkAlive(other, () => true)) }
}

/** The service's health listener, and another one that can stand in for it. */
async function readListeners(
  service: ConfigKind,
  path: string,
): Promise<{ readonly admin: Listener | undefined; readonly other?: Listener | undefined }> {
  if (service === 'node') {
    const { admin, rpc } = (await import('../../../node/config/config.ts')).loadConfig(path)
    return { admin, other: rpc }
  }
  if (service === 'custodian') {
    const { loadCustodianConfig } = await import('../../../custodian-api/config/config.ts')
    return { admin: loadCustodianConfig(path).admin }
  }
  const { loadGatewayConfig } = await import('../../../gateway/config/config.ts')
  const { admin, portal, fhir, tls } = loadGatewayConfig(path)
  const listener = portal ?? fhir!
  return { admin, other: { ...listener, tls: listener.tls ?? tls } }
}

async function checkAlive(listener: Listener, isOwn: (body: string) => boolean): Promise<Verdict> {
  const where = `${listener.host}:${listener.port}`
  try {
    // The event loop answers the handshake, so it is a sign of life that needs no client certificate.
    if (listener.tls?.clientCa !== undefined) {
      await shakeHands(listener)
      return ALIVE
    }
    const { body } = await get(listener, '/livez')
    return isOwn(body) ? ALIVE : down(`another program answers at ${where}`)
  } catch (error) {
    return down(`${where} ${explainFailure(error)}`)
  }
}

async function checkReady(admin: Listener, exclude: readonly string[]): Promise<Verdict> {
  const { STELE_TLS_CERTIFICATE: certificate, STELE_TLS_KEY: key } = process.env
  let client: { cert: string | Buffer; key: string | Buffer } | undefined
  if (admin.tls?.clientCa !== undefined) {
    if (!certificate || !key)
      throw usage('admin.tls has a clientCa; set STELE_TLS_CERTIFICATE and STELE_TLS_KEY')
    client = (await import('../../../host/tls.ts')).readKeyPair(certificate, key)
  }
  const query = new URLSearchParams(exclude.map((name) => ['exclude', name]))
  try {
    const { status, body } = await get(admin, `/readyz?${query}`, client)
    if (status === 200) return { status: 'ready', reasons: [] }
    const failed = [...body.matchAll(/^\[-\](\S+) (.*)$/gm)]
    return { status: 'not ready', reasons: failed.map(([, name, text]) => `${name}: ${text}`) }
  } catch (error) {
    return { status: 'not ready', reasons: [`/readyz ${explainFailure(error)}`] }
  }
}

function explainFailure(error: unknown): string {
  const code = errorCode(error) ?? String(error)
  if (code === 'ECONNREFUSED') return 'refuses connections'
  if ((error as Error).name === 'AbortError') return `gave no answer in ${ANSWER_MS / 1000} s`
  return `gave no answer (${code})`
}

/** The backup service has no readiness. The node and `stele doctor` judge its backups. */
async function checkBackup(path: string): Promise<Verdict> {
  const config = (await import('../../../node/config/config.ts')).loadConfig(path)
  if (config.backup === undefined) throw usage(`${path} schedules no backups`)
  const { heartbeatAgeMs, SILENCE_MS_MAX } = await import('../../../node/backup/heartbeat.ts')
  const ageMs = heartbeatAgeMs(config)
  if (ageMs === undefined) return down('it is not running')
  if (ageMs > SILENCE_MS_MAX) return down(`it has been silent for ${Math.round(ageMs / 1000)} s`)
  return ALIVE
}
