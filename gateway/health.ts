/** The gateway's readiness: a node of the network, its custodian, and what only writes need. */
import { setTimeout as sleep } from 'node:timers/promises'
import { isCustodianLeaving } from '../custodian-api/succession.ts'
import { checkNode, PROBE_MS, type HealthCheck } from '../institution/core/health-checks.ts'
import { awaitsRecovery } from '../institution/core/retry.ts'
import { errorCode } from '../primitives/error.ts'
import { DirectorySignature } from './auth/directory-signature.ts'
import { Availability } from './core/availability.ts'
import type { GatewayContext, OpenOutage } from './core/context.ts'
import { OutageReading } from './core/outage-reading.ts'
import { NETWORK_DOWN } from './core/refusal.ts'

/** No account has this id, so the custodian gives nothing out. */
const NOBODY = new Uint8Array(32)

export function gatewayHealth(context: GatewayContext): Promise<HealthCheck[]> {
  const { institution } = context
  const outage = context.service(OutageReading).current
  if (outage !== undefined) return healthInOutage(context, outage)
  return Promise.all([
    checkNode(institution.client),
    checkCustodian(institution.custodian.tagKey(NOBODY)),
    checkWrites(context),
  ])
}

/** Only `writes` fails, so that a load balancer keeps the gateway while own charts can be read. */
async function healthInOutage(
  context: GatewayContext,
  { untilMs }: OpenOutage,
): Promise<HealthCheck[]> {
  // The refusals have their own schedule, and must have begun before a probe says so.
  await context.service(Availability).catchUpWithOutage()
  const { custodian } = context.institution
  const reading = `this hospital's own charts can be read until ${new Date(untilMs).toISOString()}`
  return [
    { name: 'node', ok: true, text: `the network is down, but ${reading}` },
    // A custodian that was started in the outage gives no tag keys, but knows its patients.
    await checkCustodian(custodian.identity(NOBODY)),
    { name: 'writes', ok: false, text: `${NETWORK_DOWN}; ${reading}` },
  ]
}

/** Combines all that writes need into one check, which a load balancer can exclude by its name. */
async function checkWrites(context: GatewayContext): Promise<HealthCheck> {
  const [writes, text] = await Promise.all([
    context.service(Availability).check(),
    context.service(DirectorySignature).fault(),
  ])
  return writes.ok && text !== undefined ? { ...writes, ok: false, text } : writes
}

async function checkCustodian(probe: Promise<unknown>): Promise<HealthCheck> {
  const asked = probe.then(
    () => undefined,
    (error: unknown) => {
      // Reads go on, and the check `writes` says that custody has passed.
      if (isCustodianLeaving(error)) return undefined
      return awaitsRecovery(error) ? 'CUSTODIAN_KEYS_MISSING' : (errorCode(error) ?? 'unknown')
    },
  )
  const code = await Promise.race([asked, sleep(PROBE_MS, 'CUSTODIAN_UNREACHABLE', { ref: false })])
  const text = code === undefined ? 'responds' : `${code}: start the custodian, or see its /readyz`
  return { name: 'custodian', ok: code === undefined, text }
}
