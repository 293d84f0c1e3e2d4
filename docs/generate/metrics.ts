import type { MetricsRegister } from '../../primitives/ports.ts'
import { ROOT, readSources } from './sources.ts'

export interface Metric {
  readonly name: string
  readonly type: 'counter' | 'gauge' | 'histogram'
  readonly help: string
  readonly labels: readonly string[]
  /** File whose factory registers it. */
  readonly path: string
}

/** What an operator should be told, and when. Every metric that a person must act on stands here; a test refuses names that no longer exist. */
export const ALERTS: Readonly<Record<string, string>> = {
  stele_raft_has_leader: '0 for 1 min: page. The node is cut off, or writes have stopped ([runbook](../operators/runbooks.md#availability)).',
  stele_raft_leader_changes: 'More than 3 an hour: warn. Check for slow disks, overload or an unstable network.',
  stele_raft_voters_reachable: 'Any voter missing for 5 min: warn. Two thirds or fewer for 1 min: page, because custodians release no keys. Without a majority, writes stop too.',
  stele_raft_applied_index: 'More than 1,000 behind `stele_raft_commit_index` for 1 min: warn. The node or its disk is too slow.',
  stele_chain_final_height: 'If it stalls while `stele_chain_height` grows, too few members attest. See `stele_chain_finality_lag_seconds`.',
  stele_chain_finality_lag_seconds: 'Above 10: warn. Above 60: page. Reading stops, because keys are released only for final permits.',
  stele_mempool_transactions: 'Above 80 % of `mempool.transactionsMax` for 1 min: warn. At the limit, clients get `CONSENSUS_BUSY`.',
  stele_sync_in_progress: '1 for 30 min: warn. The node is not catching up.',
  stele_node_repair_mode: '1: page. The node is repairing damaged data and does not vote ([runbook](../operators/runbooks.md#repair-mode)).',
  stele_node_held: '1: page. The node diverged and needs an operator ([runbook](../operators/runbooks.md#a-quarantined-node)).',
  stele_node_fenced: '1: page. The node computes a different state from the voters that rejected its blocks ([runbook](../operators/runbooks.md#a-fenced-node)).',
  stele_backup_last_timestamp_seconds: 'Older than `stele_backup_age_limit_seconds` for 1 h: warn ([runbook](../operators/runbooks.md#stelebackupold)).',
  stele_backup_on_own_disk: '1 for 1 h: warn.',
  stele_backup_failed: '1 for 15 min: warn.',
  stele_storage_ok: '0 for 30 s: page ([runbook](../operators/runbooks.md#stelediskhangs)). After a failed write, the process exits instead.',
  stele_ledger_sync_pending_seconds: 'Above 10 for 30 s: page ([runbook](../operators/runbooks.md#stelediskhangs)).',
  stele_ledger_sync_duration_seconds: '99th percentile above 0.5 s for 10 min: warn ([runbook](../operators/runbooks.md#stelediskslow)).',
  stele_mempool_oldest_waiting_seconds: 'Above 15 after a minute without a block: page ([runbook](../operators/runbooks.md#stelewritesstopped)).',
  stele_storage_free_bytes: 'Below 10 GiB for 10 min: warn. The process exits when the disk is full.',
  stele_store_time_left_seconds: 'Below 30 days for 1 h: warn. Below 7 days: page ([runbook](../operators/runbooks.md#stelestorefillssoon)).',
  stele_p2p_connected_nodes: 'Below the number of other voters for 10 min: warn.',
  stele_p2p_gate_refused_total: 'Steady growth means that strangers are connecting, or that a member uses old keys.',
  stele_p2p_faults_total: 'If it grows, check the label `code`. A member misbehaves or runs another version.',
  stele_p2p_bans_total: 'Any increase: warn. Contact that member.',
  stele_p2p_handler_failures_total: 'Any increase is a bug in this node. Please report it.',
  stele_p2p_frames_dropped_total: 'Steady growth, except for reason `unreachable`: warn. A peer or the network is too slow.',
  stele_evidence_total: 'Any increase: page. A member equivocated ([runbook](../operators/runbooks.md#steleevidence)).',
  stele_attestation_contradictions_total: 'Any increase: page. A member follows a different history ([runbook](../operators/runbooks.md#conflicting-attestations)).',
  stele_packs_without_spare: 'Above 0 for 15 min, with four or more voters: page. Bring the missing node back ([runbook](../operators/runbooks.md#stelepackswithoutspare)).',
  stele_packs_at_risk: 'Above 0 for 10 min: page. One more failure makes records unreadable ([runbook](../operators/keys.md#repair)).',
  stele_packs_unreadable: 'Above 0 for 1 min: page ([runbook](../operators/runbooks.md#steletoofewshareholders)).',
  stele_clock_offset_seconds: 'Over 0.5 either way for 10 min: warn. Over 5 for 1 min: page ([runbook](../operators/runbooks.md#steleclockwrong)).',
  stele_custodian_foreign_compactions: 'Above 0: page ([runbook](../operators/runbooks.md#steleforeigncompaction)).',
  stele_custodian_keys_missing: '1: page ([runbook](../operators/runbooks.md#stelecustodiankeysmissing)).',
  stele_service_check_ok: '0 for 2 min: page ([probes](../operators/runbooks.md#probes)).',
  stele_gateway_requests_total: 'Over 5 % with status `5xx` for 5 min: warn.',
  stele_tls_certificate_renewal_due: '1: warn ([runbook](../operators/runbooks.md#stelecertificateexpiring)).',
  stele_tls_certificate_end_timestamp_seconds: 'Less than a day away: page.',
  stele_gateway_staff_renewals_due: 'Above 0: warn ([runbook](../operators/runbooks.md#stelestaffrenewalsdue)).',
  stele_gateway_sender_silent: '1: warn ([runbook](../operators/runbooks.md#stelesendersilent)).',
  stele_custodian_identity_reviews_pending: 'Above 0 for 1 h: warn ([runbook](../operators/runbooks.md#steleidentityreviewspending)).',
  stele_custodian_identity_check_failing: '1 for 26 h: warn ([runbook](../operators/runbooks.md#steleidentitycheckfailing)).',
  stele_gateway_mail_delay_seconds: 'Above 300: warn ([runbook](../operators/runbooks.md#steleemaildelayed)).',
  stele_gateway_queue_blocked: '1 for 2 min: page ([runbook](../operators/runbooks.md#stelequeueblocked)).',
  stele_gateway_queued_oldest_seconds: 'Above 300: page ([runbook](../operators/runbooks.md#stelequeuedelayed)).',
  stele_gateway_queued_warnings_total: 'Any in the last hour: warn ([runbook](../operators/runbooks.md#stelequeuednotcharted)).',
  stele_gateway_held_oldest_seconds: 'Above 3,600: warn ([runbook](../operators/runbooks.md#stelemessagesheld)).',
  stele_erasures_waiting: 'Above 0: page. Undo the erasures that your institution did not ask for ([runbook](../operators/runbooks.md#steleerasurewaiting)).',
  stele_key_recovery_open: '1: page. Cancel the recovery unless your institution started it ([runbook](../operators/keys.md#recover-a-lost-custodian)).',
  stele_account_claims_alarm: '1: page. The operator key may be stolen ([runbook](../operators/runbooks.md#stelemanyclaims)).',
  stele_access_alerts: 'Above 0: notify the privacy officer, who runs `stele alerts` ([thresholds](../staff/audit.md#alerts)).',
  stele_vault_used_bytes: 'Above 80 % of `vault.bytesMax`: warn. A full vault refuses uploads.',
  stele_vault_damage_total: 'Any increase: page. The disk is corrupting data; the vault repairs it from other members.',
  stele_vault_copies_total: 'Outcome `failed` grows for 15 min: warn. New records may reach too few members.',
  stele_mailbox_deliveries_waiting: 'Above 0 for 10 min: warn. A member is not accepting deliveries.',
  stele_rpc_requests_total: 'No `access_permits` calls for 5 min: page ([runbook](../operators/runbooks.md#a-silent-custodian)). Report any `RPC_INTERNAL` with its trace id. `RPC_RATE_LIMITED` means that a caller is too busy.',
  stele_rpc_refusals_total: 'If `RPC_REQUEST_SLOW` or `RPC_CONNECTION_LIMIT` grows, a client is holding connections. Check the proxy\'s access log.',
  stele_rpc_connections: 'Above 1,500 of 2,048: warn. Find the clients that hold them.',
  stele_rpc_request_duration_seconds: '99th percentile above 1 s for 5 min, excluding calls that wait by design: warn.',
  stele_rpc_subscribers_lagged_total: 'Growth means that a subscriber reads too slowly.',
}

/** Names a source registers itself; a wrong one is a bug in a factory. */
const NAME = /^stele_[a-z0-9_]+$/

/** A metric that one class registers for itself, with a literal name and text. */
const SINGLE = /\b(?:metrics|register)\.(counter|gauge|histogram)\(\s*'(stele_[a-z0-9_]+)',\s*'((?:\\.|[^'\\])*)'(?:,\s*\[([^\]]*)\])?/g

/** Calls every metrics factory of the sources with a register that only writes down what it is asked for, and reads the single registrations besides. */
export async function readMetrics(): Promise<Metric[]> {
  const sources = await readSources()
  const files = sources.filter(({ path }) => /(?:^|\/|-)metrics\.ts$/.test(path))
  const single = sources.filter((source) => !files.includes(source)).flatMap(({ path, code }) => [...code.matchAll(SINGLE)].map(([, type, name, help, labels = '']): Metric => (
    { name: name!, type: type as Metric['type'], help: help!.replaceAll("\\'", "'"), labels: [...labels.matchAll(/'(\w+)'/g)].map(([, label]) => label!), path }
  )))
  const lists = await Promise.all(files.map(async ({ path }) => {
    const module = (await import(new URL(path, ROOT).href)) as Record<string, unknown>
    const found: Metric[] = []
    const add = (type: Metric['type'], name: string, help: string, labels: readonly string[] = []): void => {
      if (!NAME.test(name)) throw new Error(`${path}: ${name} is no name of a metric`)
      found.push({ name, type, help, labels, path })
    }
    const register: MetricsRegister = {
      counter: (name, help, labels) => (add('counter', name, help, labels), { inc: () => undefined }),
      gauge: (name, help, labels) => (add('gauge', name, help, labels), { set: () => undefined }),
      histogram: (name, help, _buckets, labels) => (add('histogram', name, help, labels), { observe: () => undefined }),
    }
    for (const [name, value] of Object.entries(module)) {
      if (/^create\w+Metrics$/.test(name) && typeof value === 'function') (value as (register: MetricsRegister, build: { version: string; node: string }) => unknown)(register, { version: '', node: '' })
    }
    return found
  }))
  return [...lists.flat(), ...single].sort((a, b) => (a.name < b.name ? -1 : 1))
}

const cell = (text: string): string => text.replaceAll('|', '\\|')

/** docs/reference/metrics.md. */
export async function renderMetrics(): Promise<string> {
  const metrics = await readMetrics()
  const rows = metrics.map(({ name, type, help, labels, path }) => `| \`${name}\` | ${type} | ${labels.map((label) => `\`${label}\``).join(', ') || '–'} | ${cell(help)} | ${cell(ALERTS[name] ?? '–')} | ${path} |`)
  return `# Metrics

<!-- Generated by \`node docs/generate.ts\` from the metrics factories in the sources and the alerts in docs/generate/metrics.ts. Do not edit. -->

Metrics let an operator watch the health and load of a hospital's services, and this page lists them all.
The node, the custodian and the gateway serve Prometheus metrics at \`GET /metrics\` on their
\`admin.port\`. [Monitoring](../operators/monitoring.md) covers probes, alert rules and dashboards. The custodian
serves \`stele_custodian_*\`, the gateway \`stele_gateway_*\`, both \`stele_service_*\`, all three \`stele_tls_*\`, and the node the rest.

Names follow etcd for consensus, and CometBFT for the chain, mempool and peers. No label contains a
person, an account, a record or text from a peer.

The node also exports prom-client's \`process_*\` and \`nodejs_*\` metrics. The other two export
only start time, resident memory and CPU time. Watch these:

- \`process_start_time_seconds\`: page if it changes more than twice in 15 min. The node is in a
  crash loop, for example because its disk is full.
- \`nodejs_eventloop_lag_p99_seconds\`: 0.05 when idle; warn above 0.2 for 5 min. The node is overloaded, which can
  cause elections.
- \`process_resident_memory_bytes\`.

| metric | type | labels | meaning | alert | registered in |
|---|---|---|---|---|---|
${rows.join('\n')}
`
}
