/** Checks that the node, the custodian and the gateway run and are ready. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { dirname, resolve } from 'node:path'
import { ASK_MS, askLocal, attempt, type Answer, type Listener } from './ask.ts'
import { findingsOf, type Finding } from './finding.ts'
import { checkIdentity } from './identity.ts'
import { checkLinks } from './links.ts'
import type { Part, Site } from './site.ts'

const COMMANDS = { node: 'start', custodian: 'custodian', gateway: 'gateway' }

/** Opens a connection and closes it again. */
export function dial(to: { host: string; port: number } | { path: string }): Promise<Answer<true>> {
  return attempt(async () => {
    const socket = connect(to)
    socket.setTimeout(ASK_MS / 2, () => socket.destroy(new Error('timed out')))
    await once(socket, 'connect')
    socket.destroy()
    return true as const
  })
}

export async function checkProcesses(site: Site): Promise<Finding[]> {
  const { node, custodian, gateway } = site
  const service = gateway?.fhir ?? gateway?.portal
  const all = await Promise.all([
    node && checkProcess(site, 'node', node.admin),
    // The gateway's readiness covers a custodian on another machine.
    custodian?.remote
      ? undefined
      : custodian && checkProcess(site, 'custodian', custodian.admin, { path: custodian.socket }),
    service &&
      checkProcess(site, 'gateway', gateway?.admin, { host: service.host, port: service.port }),
  ])
  return all.flatMap((each) => each ?? [])
}

/** `service` shows whether a process without a fixed admin port runs. */
async function checkProcess(
  site: Site,
  part: Part,
  admin: Listener | undefined,
  service?: Parameters<typeof dial>[0],
): Promise<Finding[]> {
  const found = findingsOf(part)
  const path = site.paths[part]!
  const start = `Read the end of its log, then start it: stele ${COMMANDS[part]} --config ${path}`
  if (admin === undefined || admin.port === 0) {
    const answer = service && (await dial(service))
    if (answer && 'reason' in answer)
      return [found.fail(`is not running (${answer.reason})`, start)]
    return [found.skipped('has no fixed port for /readyz', `Set admin.port in ${path}.`)]
  }
  const tls = admin.tls && { certificate: resolve(dirname(path), admin.tls.certificate) }
  const answer = await attempt(() => askLocal(site, { ...admin, tls }, '/readyz'))
  const where = `${admin.host}:${admin.port}`
  if ('reason' in answer) {
    if (answer.reason === 'ECONNREFUSED') return [found.fail(`is not running at ${where}`, start)]
    if (answer.reason === 'CERT_HAS_EXPIRED') {
      const text = `runs at ${where}, but its certificate has expired`
      return [found.fail(text, 'Renew it, then send the process SIGHUP.')]
    }
    const next = tls
      ? 'If the certificate was replaced, send the process SIGHUP. With clientCa, set rpcTls.'
      : `Read its log, and check which process has the port: ss -ltnp`
    return [found.fail(`gives no answer at ${where} (${answer.reason})`, next)]
  }
  const { status, body } = answer.value
  if (status === 200 && body === 'ready\n') {
    const work = part === 'custodian' ? await checkCustodianWork(site, { ...admin, tls }) : []
    return [found.ok('is ready'), ...work]
  }
  const failed = [...body.matchAll(/^\[-\](\S+) (.*)$/gm)]
  if (failed.length === 0)
    return [found.fail(`another program answers at ${where}`, 'Find it with: ss -ltnp')]
  const next = 'Look the check up in docs/operators/runbooks.md#probes.'
  return failed.map(([, name, text]) =>
    found.fail(`is not ready: ${name}: ${text}`, name === 'tombstones' ? REPAIR_TOMBSTONES : next),
  )
}

const REPAIR_TOMBSTONES =
  'Restore each file from a copy, or else delete it: the running custodian then rebuilds it from the ledger. See docs/operators/runbooks.md#a-damaged-tombstone.'

/** Reads from the custodian's metrics what its background work has left open. */
async function checkCustodianWork(site: Site, admin: Listener): Promise<Finding[]> {
  const tokenFile = site.custodian?.statusTokenFile
  const answer = await attempt(() => askLocal(site, admin, '/metrics', { tokenFile }))
  if ('reason' in answer || answer.value.status !== 200) {
    const reason = 'reason' in answer ? answer.reason : `HTTP ${answer.value.status}`
    const text = `the custodian gives no metrics (${reason})`
    return ['links', 'identity'].map((check) => findingsOf(check).skipped(text, 'Read its log.'))
  }
  const { body } = answer.value
  return [...checkLinks(body), ...checkIdentity(body, site.paths.custodian!)]
}
