/** Runs all of the doctor's checks. */
import { askCluster, askGatewayMetrics, askMetrics } from './ask.ts'
import { checkAuthority } from './authority.ts'
import { checkBackup } from './backup.ts'
import { checkClock } from './clock.ts'
import { checkDurability } from './durability.ts'
import { checkFeed } from './feed.ts'
import { checkCertificates, checkDisks, checkPermissions } from './files.ts'
import type { Finding } from './finding.ts'
import { checkGrowth } from './growth.ts'
import { checkMail } from './mail.ts'
import { checkMllp } from './mllp.ts'
import { checkKeyStore, checkPeers, checkShares, checkVersions } from './network.ts'
import { checkOutageReading } from './outage-reading.ts'
import { checkProcesses } from './processes.ts'
import { loadSite } from './site.ts'
import { checkNetworkShares } from './network-shares.ts'

/** `paths` are configuration files or their folders; `otherNodes` are URLs to compare clocks with. */
export async function examine(
  paths: readonly string[],
  otherNodes: readonly string[] = [],
): Promise<Finding[]> {
  const { site, findings } = loadSite(paths)
  const [processes, metrics, cluster, gatewayMetrics] = await Promise.all([
    checkProcesses(site),
    askMetrics(site),
    askCluster(site),
    askGatewayMetrics(site),
  ])
  const [clock, peers] = await Promise.all([
    checkClock(site, metrics.value, otherNodes),
    checkPeers(site, cluster.value),
  ])
  return [
    ...findings,
    ...processes,
    ...checkKeyStore(site, metrics.value?.get('packs')),
    clock,
    ...checkDisks(site),
    ...(await checkGrowth(site)),
    ...checkPermissions(site),
    ...checkCertificates(site),
    ...checkMllp(site),
    ...checkFeed(gatewayMetrics),
    ...(await checkMail(site)),
    ...(await checkBackup(site)),
    ...peers,
    ...checkOutageReading(metrics.value),
    ...checkShares(metrics, cluster.value),
    ...checkNetworkShares(cluster.value, site.paths.custodian),
    ...checkDurability(cluster),
    ...checkVersions(cluster),
    ...checkAuthority(cluster),
  ]
}
