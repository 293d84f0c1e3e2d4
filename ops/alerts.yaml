# Prometheus alert rules for Stele. See docs/metrics.md for the metrics and docs/runbooks.md for
# what to do.
#
# The name of the scrape job must begin with "stele". Give it one target per node: admin.host and
# admin.port. SteleVaultFilling and SteleMempoolFilling assume the defaults of vault.bytesMax and
# mempool.transactionsMax; if you change those settings, change the rules too.
groups:
  - name: stele
    rules:
      # Also covers a failed or full disk, which makes the node exit.
      - { alert: SteleDown, expr: 'up{job=~"stele.*"} == 0 or absent(up{job=~"stele.*"})', for: 1m, labels: { severity: page }, annotations: { summary: "{{ $labels.instance }} is down; check the last lines of its log" } }
      # A node in a crash loop is up too briefly to trigger the other rules.
      - { alert: SteleDiesAgain, expr: 'changes(process_start_time_seconds{job=~"stele.*"}[15m]) > 2', labels: { severity: page }, annotations: { summary: "{{ $labels.instance }} keeps restarting; check the last lines of its log" } }
      - { alert: SteleNoLeader, expr: 'stele_raft_has_leader == 0 and stele_node_takes_part == 1', for: 1m, labels: { severity: page }, annotations: { summary: "{{ $labels.instance }} has no leader; writes are waiting" } }
      - { alert: SteleLeaderUnsteady, expr: 'increase(stele_raft_leader_changes[1h]) > 3', labels: { severity: warn }, annotations: { summary: "the leader changes too often; check disks and network" } }
      - { alert: SteleVotersMissing, expr: 'stele_raft_voters_reachable < stele_raft_voters and stele_node_takes_part == 1', for: 5m, labels: { severity: warn }, annotations: { summary: "{{ $labels.instance }} cannot reach every voter" } }
      - { alert: SteleQuorumLost, expr: 'stele_raft_voters_reachable * 2 <= stele_raft_voters and stele_node_takes_part == 1', for: 1m, labels: { severity: page }, annotations: { summary: "{{ $labels.instance }} cannot reach a majority" } }
      # Writes may still succeed, for example with one of three members down, or two of six.
      - { alert: SteleReleaseStopped, expr: 'stele_raft_voters_reachable * 3 <= stele_raft_voters * 2 and stele_node_takes_part == 1', for: 1m, labels: { severity: page }, annotations: { summary: "{{ $labels.instance }} reaches too few members; custodians release no keys, so nobody can read" } }
      # A custodian has no health port, but it polls its node every `waitMs` (default: 20 s).
      # RPC_INTERNAL is included because that series exists from startup; OK appears only after a call.
      # Exclude nodes that no custodian polls: {instance!="…",method="access_permits",…}.
      - { alert: SteleCustodianSilent, expr: 'sum by (instance) (increase(stele_rpc_requests_total{method="access_permits",code=~"OK|RPC_INTERNAL"}[5m])) == 0 and on (instance) stele_node_takes_part == 1', for: 2m, labels: { severity: page }, annotations: { summary: "no custodian is polling {{ $labels.instance }}; its records cannot be read; check the custodian's log" } }
      - { alert: SteleFinalityLate, expr: 'stele_chain_finality_lag_seconds > 10 and stele_node_takes_part == 1', for: 1m, labels: { severity: warn }, annotations: { summary: "blocks are committed but not certified; no keys are released" } }
      - { alert: SteleFinalityStopped, expr: 'stele_chain_finality_lag_seconds > 60 and stele_node_takes_part == 1', labels: { severity: page }, annotations: { summary: "no certificate for a minute; reading has stopped" } }
      - { alert: SteleBehind, expr: 'stele_raft_commit_index - stele_raft_applied_index > 1000', for: 1m, labels: { severity: warn }, annotations: { summary: "{{ $labels.instance }} is falling behind" } }
      - { alert: SteleSyncLong, expr: 'stele_sync_in_progress == 1', for: 30m, labels: { severity: warn }, annotations: { summary: "{{ $labels.instance }} is not catching up" } }
      - { alert: SteleMempoolFilling, expr: 'stele_mempool_transactions > 0.8 * 10000', for: 1m, labels: { severity: warn }, annotations: { summary: "the mempool of {{ $labels.instance }} is nearly full; clients will get CONSENSUS_BUSY" } }
      - { alert: SteleOverloaded, expr: 'nodejs_eventloop_lag_p99_seconds{job=~"stele.*"} > 0.2', for: 5m, labels: { severity: warn }, annotations: { summary: "{{ $labels.instance }} is overloaded; elections may follow" } }
      - { alert: SteleRepair, expr: 'stele_node_repair_mode == 1', labels: { severity: page }, annotations: { summary: "{{ $labels.instance }} is repairing damaged data and does not vote" } }
      - { alert: SteleHeld, expr: 'stele_node_held == 1', labels: { severity: page }, annotations: { summary: "{{ $labels.instance }} diverged and is quarantined; run stele hold show" } }
      - { alert: SteleFenced, expr: 'stele_node_fenced == 1', labels: { severity: page }, annotations: { summary: "{{ $labels.instance }} computes a different state from the voters that rejected its blocks" } }
      - { alert: SteleDiskFilling, expr: 'stele_storage_free_bytes < 10737418240', for: 10m, labels: { severity: warn }, annotations: { summary: "less than 10 GiB free; the node exits when the disk is full" } }
      - { alert: StelePacksAtRisk, expr: 'stele_packs_at_risk > 0', for: 10m, labels: { severity: page }, annotations: { summary: "packs of {{ $labels.instance }} cannot spare a holder and are not being repaired; run stele custody status" } }
      - { alert: SteleKeyRecovery, expr: 'stele_key_recovery_open == 1', labels: { severity: page }, annotations: { summary: "a key recovery is open for {{ $labels.instance }}; unless you started it, run stele custody cancel" } }
      - { alert: SteleAccessAlert, expr: 'stele_access_alerts > 0', labels: { severity: warn }, annotations: { summary: "{{ $labels.kind }} at {{ $labels.instance }}; the privacy officer should run stele alerts" } }
      - { alert: SteleVaultFilling, expr: 'stele_vault_used_bytes > 0.8 * 107374182400', for: 10m, labels: { severity: warn }, annotations: { summary: "the vault of {{ $labels.instance }} is nearly full; a full vault refuses records" } }
      - { alert: SteleVaultDamage, expr: 'increase(stele_vault_damage_total[1h]) > 0', labels: { severity: page }, annotations: { summary: "{{ $labels.instance }} found corrupt blobs; check the disk" } }
      - { alert: SteleCopiesFail, expr: 'increase(stele_vault_copies_total{outcome="failed"}[15m]) > 0', for: 15m, labels: { severity: warn }, annotations: { summary: "{{ $labels.instance }} keeps failing to copy records to other members" } }
      - { alert: SteleMailWaits, expr: 'stele_mailbox_deliveries_waiting > 0', for: 10m, labels: { severity: warn }, annotations: { summary: "a member is not accepting mailbox deliveries" } }
      - { alert: StelePeersMissing, expr: 'stele_p2p_connected_nodes < stele_raft_voters - 1 and stele_node_takes_part == 1', for: 10m, labels: { severity: warn }, annotations: { summary: "{{ $labels.instance }} is not connected to every other node" } }
      - { alert: StelePeerBanned, expr: 'increase(stele_p2p_bans_total[1h]) > 0', labels: { severity: warn }, annotations: { summary: "{{ $labels.instance }} banned a peer for protocol faults; contact that member" } }
      - { alert: SteleFramesDropped, expr: 'rate(stele_p2p_frames_dropped_total{reason!="unreachable"}[5m]) > 1', for: 15m, labels: { severity: warn }, annotations: { summary: "{{ $labels.instance }} is dropping messages ({{ $labels.reason }}); a peer or the network is too slow" } }
      - { alert: StelePeerFaults, expr: 'increase(stele_p2p_faults_total[15m]) > 10', labels: { severity: warn }, annotations: { summary: "a peer is violating the protocol: {{ $labels.code }}" } }
      - { alert: SteleConnectionsMany, expr: 'stele_rpc_connections > 1500', for: 1m, labels: { severity: warn }, annotations: { summary: "{{ $labels.instance }} is near its limit of 2,048 RPC connections; find the clients that hold them" } }
      # The excluded methods wait by design, for a block, a permit, an alert or copies.
      - { alert: SteleRpcSlow, expr: 'histogram_quantile(0.99, sum by (instance, le) (rate(stele_rpc_request_duration_seconds_bucket{method!~"tx_send|tx_wait|access_permits|alert_list|vault_commit"}[5m]))) > 1', for: 5m, labels: { severity: warn }, annotations: { summary: "the 99th percentile of RPC latency at {{ $labels.instance }} is above 1 s" } }
      - { alert: SteleInternalErrors, expr: 'increase(stele_rpc_requests_total{code="RPC_INTERNAL"}[15m]) > 0', labels: { severity: warn }, annotations: { summary: "RPC calls failed with internal errors; report the trace ids from the log" } }
      - { alert: SteleContradiction, expr: 'increase(stele_attestation_contradictions_total[1h]) > 0', labels: { severity: page }, annotations: { summary: "a member attested to a different block; it or this node follows another history" } }
      - { alert: SteleEvidence, expr: 'increase(stele_evidence_total[1h]) > 0', labels: { severity: page }, annotations: { summary: "a member equivocated; its keys may be stolen" } }
