/** Runs the checks of the custodian's /readyz, and takes the readings for its metrics. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { PATIENTS_LOST } from '../custodian-api/errors.ts'
import { custodyPassed } from '../custodian-api/succession.ts'
import { checkNode, checkStorage, PROBE_MS } from '../institution/core/health-checks.ts'
import type { HealthCheck } from '../institution/core/health-checks.ts'
import { builtPart } from './lookup/build.ts'
import type { CustodianReadings } from './health/metrics.ts'
import type { Services } from './services.ts'

const KEYS_GONE =
  'CUSTODIAN_KEYS_GONE: `dataDir` has lost its key store; mount its volume and restart, or run stele custody recover'
const NOT_APPLIED = 'not applied yet; no key is released until they are'

/** Returns the result of each check, and passes the current readings to `updateMetrics`. */
export async function checkReadiness(
  services: Services,
  updateMetrics: (readings: Omit<CustodianReadings, 'counts'>) => void,
): Promise<HealthCheck[]> {
  const { config, keyCheck } = services
  const node = await checkNode(services.client)
  // Just after a start, the first comparisons with the ledger are about to end, so wait for them.
  const waitMs = node.ok ? PROBE_MS : 0
  const [tombstoneFault, lacksPatients, areErasuresApplied] = await Promise.all([
    services.tombstones.fault(waitMs),
    services.patients.isLacking(waitMs),
    services.erasures.applied(waitMs).then(
      () => true,
      () => false,
    ),
    Promise.race([
      Promise.all([keyCheck.compared, services.custody.firstRead]),
      sleep(waitMs, undefined, { ref: false }),
    ]),
  ])
  const hasFolder = existsSync(join(config.dataDir, 'keys', 'check'))
  updateMetrics({
    repair: services.repair.progress,
    unlinked: services.linker.unlinked,
    formatOneCount: services.linker.formatOneCount,
    identity: services.identity.readings,
    lookupsBuilt: builtPart(services.keys.stores),
    foreignCompactions: services.compactor.foreign,
    keysMissing: lacksPatients === true || keyCheck.isMissing === true,
  })

  return [
    node,
    await checkStorage(config.dataDir),
    {
      name: 'erasures',
      ok: areErasuresApplied,
      text: areErasuresApplied ? 'applied' : NOT_APPLIED,
    },
    checkPatients(lacksPatients),
    hasFolder ? keyCheck.result : { name: 'keys', ok: false, text: KEYS_GONE },
    ...checkTombstones(tombstoneFault),
    ...checkSuccession(services),
    ...checkJournal(services),
  ]
}

function checkPatients(lacksPatients: boolean | undefined): HealthCheck {
  const name = 'patients'
  if (lacksPatients === undefined)
    return { name, ok: false, text: 'not compared with the ledger yet' }
  return { name, ok: !lacksPatients, text: lacksPatients ? PATIENTS_LOST : 'none found missing' }
}

/** Reports the tombstones only if they have a fault. */
function checkTombstones(fault: string | undefined): HealthCheck[] {
  return fault === undefined ? [] : [{ name: 'tombstones', ok: false, text: fault }]
}

/**
 * Reports a succession, if there is one. A successor stays ready, because it serves its own
 * patients meanwhile.
 */
function checkSuccession({ custody, successionStatus }: Services): HealthCheck[] {
  const { passedTo } = custody.current
  const text = passedTo === undefined ? successionStatus() : custodyPassed(passedTo).message
  return text === undefined ? [] : [{ name: 'succession', ok: true, text }]
}

/** Reports the reads of an outage that are not in the trails. The custodian stays ready. */
function checkJournal({ journal: { unreported, damaged } }: Services): HealthCheck[] {
  if (unreported + damaged === 0) return []
  const lost = damaged > 0 ? `, and ${damaged} are damaged` : ''
  const text = `${unreported} reads of an outage are not in the patients' trails yet${lost}; keep this folder`
  return [{ name: 'journal', ok: true, text }]
}
