import type { Logger } from '../../primitives/ports.ts'
import type { RpcPorts } from '../../rpc/methods/index.ts'
import type { AccountMonitor } from '../alerts/account-monitor.ts'
import type { AlertLog } from '../alerts/alert-log.ts'
import type { ChartService } from '../charts/chart-service.ts'
import type { Directories } from '../directory/directory-service.ts'
import type { PackMonitor } from '../charts/pack-monitor.ts'
import type { ReleaseCheck } from '../records/release-check.ts'
import type { SteleNode } from '../runtime/stele-node.ts'
import type { VaultService } from '../records/vault-service.ts'
import type { SearchKeyHolder } from '../search/key-holder.ts'
import type { SearchRelay } from '../search/relay.ts'
import { NodeAlerts } from './alerts.ts'
import { NodeAudit } from './audit.ts'
import { NodeCancel } from './cancel.ts'
import { NodeChain } from './chain.ts'
import { NodeChart } from './charts/chart.ts'
import { nodeKeeper } from './charts/keeper.ts'
import { NodeCluster } from './health/cluster.ts'
import { NodeCustody } from './custody.ts'
import { NodeDirectory } from './directory.ts'
import { NodeEvents } from './events.ts'
import { NodeFamily } from './family/family.ts'
import { Head } from './head.ts'
import { NodeIndex } from './search-index.ts'
import { nodeMerges } from './merges.ts'
import { NodeNotes } from './notes.ts'
import { NodeNotices } from './family/notices.ts'
import { presentSources } from './charts/chart-reader.ts'
import { nodeOutage } from './outage.ts'
import { NodePolicy } from './policy.ts'
import { nodeQueue } from './queue.ts'
import { NodeReads } from './reads.ts'
import { NodeReaders } from './readers.ts'
import { NodeRequests } from './requests.ts'
import { NodeSearch } from './search.ts'
import { NodeTransactions } from './transactions.ts'
import { nodeUpkeep, type ReadBackupStatus } from './upkeep.ts'
import { NodeMailbox, NodeVault } from './vault.ts'
import { NodeReadSessions } from './charts/read-sessions.ts'
import { NodeVolumes } from './charts/volumes.ts'

/** Everything RPC asks of a node. */
export function createRpcPorts(node: SteleNode, vault: VaultService, release: ReleaseCheck, charts: ChartService, directories: Directories, monitor: PackMonitor, alerts: AlertLog, accounts: AccountMonitor, searchKeys: SearchKeyHolder, searches: SearchRelay, backupStatus: ReadBackupStatus, logger: Logger): { readonly ports: RpcPorts; readonly cluster: NodeCluster } {
  const head = new Head(node)
  const readers = new NodeReaders(node, head)
  const transactions = new NodeTransactions(node, head)
  const requests = new NodeRequests(node)
  const cancel = new NodeCancel(node, requests, transactions, head)
  cancel.start()
  const chain = new NodeChain(node, head)
  const audit = new NodeAudit(node, vault, head, logger)
  const cluster = new NodeCluster(node, release, head, logger, monitor, accounts)
  const ports: RpcPorts = {
    requests, reads: new NodeReads(node), transactions, cancellations: cancel, chain, identity: readers, records: readers, audit, cluster,
    consents: { list: (patient, page, caller) => readers.consents(patient, page, caller), directives: (patient, page, caller) => readers.directives(patient, page, caller) },
    family: new NodeFamily(node, charts.tagKeys, vault.trail.rows, head),
    note: new NodeNotes(node, charts.notes),
    vault: new NodeVault(node, vault, head), mailbox: new NodeMailbox(node, vault, release),
    queue: nodeQueue(charts.queues),
    notice: new NodeNotices(node, vault.trail.rows, head),
    alert: new NodeAlerts(node, alerts, head),
    search: new NodeSearch(node, searches, head, vault.trail.rows),
    chart: new NodeChart(node, charts, head, transactions),
    directory: new NodeDirectory(node, directories),
    upkeep: nodeUpkeep(node, backupStatus),
    policy: new NodePolicy(() => presentSources(node.parts)),
    merge: nodeMerges(node),
    visit: new NodeReadSessions(node, charts.backlogs),
    keeper: nodeKeeper(charts.questions),
    outage: nodeOutage(node, charts.outages),
    volume: new NodeVolumes(node),
    index: new NodeIndex(node, searchKeys),
    custody: new NodeCustody(node, monitor, head, charts.damage, vault.inventory),
    events: new NodeEvents(node, { chain, transactions, audit }),
  }
  return { ports, cluster }
}
