# Unit tests of the alert rules: promtool test rules ops/prometheus/alerts.test.yaml
rule_files:
  - ../alerts.yaml
evaluation_interval: 1m

tests:
  - name: a process stops
    interval: 1m
    input_series:
      - { series: 'up{instance="a",job="stele-custodian"}', values: '1x4 0x10' }
    alert_rule_test:
      - { eval_time: 5m, alertname: SteleDown, exp_alerts: [] }
      - eval_time: 7m
        alertname: SteleDown
        exp_alerts:
          - exp_labels: { severity: page, instance: a, job: stele-custodian }
            exp_annotations:
              summary: a is down; check the last lines of its log
              runbook_url: docs/operators/runbooks.md#steledown

  - name: the leader stays lost
    interval: 1m
    input_series:
      - { series: 'stele_raft_has_leader{instance="a"}', values: '1x4 0x10' }
      - { series: 'stele_node_takes_part{instance="a"}', values: '1x60' }
      - { series: 'stele_raft_has_leader{instance="starting"}', values: '0x15' }
      - { series: 'stele_node_takes_part{instance="starting"}', values: '0x15' }
    alert_rule_test:
      - { eval_time: 5m, alertname: SteleNoLeader, exp_alerts: [] }
      - eval_time: 7m
        alertname: SteleNoLeader
        exp_alerts:
          - exp_labels: { severity: page, instance: a }
            exp_annotations:
              summary: a has no leader; its reads are stale, and writes may have stopped
              runbook_url: docs/operators/runbooks.md#stelenoleader

  - name: two of four voters are left
    interval: 1m
    input_series:
      - { series: 'stele_raft_voters{instance="a"}', values: '4x15' }
      - { series: 'stele_raft_voters_reachable{instance="a"}', values: '3x4 2x10' }
      - { series: 'stele_node_takes_part{instance="a"}', values: '1x60' }
    alert_rule_test:
      - { eval_time: 4m, alertname: SteleQuorumLost, exp_alerts: [] }
      - eval_time: 7m
        alertname: SteleQuorumLost
        exp_alerts:
          - exp_labels: { severity: page, instance: a }
            exp_annotations:
              summary: a cannot reach a majority
              runbook_url: docs/operators/runbooks.md#stelequorumlost

  - name: two of three voters are left
    interval: 1m
    input_series:
      - { series: 'stele_raft_voters{instance="a"}', values: '3x15' }
      - { series: 'stele_raft_voters_reachable{instance="a"}', values: '3x4 2x10' }
      - { series: 'stele_node_takes_part{instance="a"}', values: '1x60' }
    alert_rule_test:
      - { eval_time: 4m, alertname: SteleReleaseStopped, exp_alerts: [] }
      - eval_time: 7m
        alertname: SteleReleaseStopped
        exp_alerts:
          - exp_labels: { severity: page, instance: a }
            exp_annotations:
              summary: a reaches too few members; custodians release no keys, so nobody can read
              runbook_url: docs/operators/runbooks.md#stelereleasestopped

  - name: a clock is ahead
    interval: 1m
    input_series:
      - { series: 'stele_clock_offset_seconds{instance="a"}', values: '4x4 120x10' }
    alert_rule_test:
      - { eval_time: 4m, alertname: SteleClockWrong, exp_alerts: [] }
      - eval_time: 7m
        alertname: SteleClockWrong
        exp_alerts:
          - exp_labels: { severity: page, instance: a }
            exp_annotations:
              summary: the clock of a is more than 5 s off; signed reads fail at 60 s
              runbook_url: docs/operators/runbooks.md#steleclockwrong

  - name: a clock is behind
    interval: 1m
    input_series:
      - { series: 'stele_clock_offset_seconds{instance="a"}', values: '-4x4 -120x10' }
    alert_rule_test:
      - { eval_time: 4m, alertname: SteleClockWrong, exp_alerts: [] }
      - eval_time: 7m
        alertname: SteleClockWrong
        exp_alerts:
          - exp_labels: { severity: page, instance: a }
            exp_annotations:
              summary: the clock of a is more than 5 s off; signed reads fail at 60 s
              runbook_url: docs/operators/runbooks.md#steleclockwrong

  - name: a clock drifts, and another is left to SteleClockWrong
    interval: 1m
    input_series:
      - { series: 'stele_clock_offset_seconds{instance="a"}', values: '0.1x4 -2x20' }
      - { series: 'stele_clock_offset_seconds{instance="b"}', values: '120x25' }
    alert_rule_test:
      - { eval_time: 14m, alertname: SteleClockDrifting, exp_alerts: [] }
      - eval_time: 16m
        alertname: SteleClockDrifting
        exp_alerts:
          - exp_labels: { severity: warn, instance: a }
            exp_annotations:
              summary: the clock of a is more than 0.5 s off, so it does not lead
              runbook_url: docs/operators/runbooks.md#steleclockdrifting

  - name: share holders stay away
    interval: 1m
    input_series:
      - { series: 'stele_packs_unreadable{instance="a"}', values: '0x4 3x10' }
      - { series: 'stele_node_takes_part{instance="a"}', values: '1x60' }
    alert_rule_test:
      - { eval_time: 5m, alertname: SteleTooFewShareHolders, exp_alerts: [] }
      - eval_time: 7m
        alertname: SteleTooFewShareHolders
        exp_alerts:
          - exp_labels: { severity: page, instance: a }
            exp_annotations:
              summary: a reaches too few share holders to open some of its packs; run stele custody status
              runbook_url: docs/operators/runbooks.md#steletoofewshareholders

  - name: a loss is accepted
    interval: 1m
    input_series:
      - { series: 'stele_packs_given_up{instance="a"}', values: '0x70 3x100' }
    alert_rule_test:
      - eval_time: 80m
        alertname: SteleLossAccepted
        exp_alerts:
          - exp_labels: { severity: page, instance: a }
            exp_annotations:
              summary: keys of a were accepted as lost; unless you did that, the operator key is stolen
              runbook_url: docs/operators/runbooks.md#stelelossaccepted
      - { eval_time: 140m, alertname: SteleLossAccepted, exp_alerts: [] }

  - name: packs have no spare holder, which is no news in a small network
    interval: 1m
    input_series:
      - { series: 'stele_packs_without_spare{instance="a"}', values: '0x4 11x30' }
      - { series: 'stele_raft_voters{instance="a"}', values: '4x60' }
      - { series: 'stele_packs_without_spare{instance="small"}', values: '5x60' }
      - { series: 'stele_raft_voters{instance="small"}', values: '3x60' }
    alert_rule_test:
      - { eval_time: 19m, alertname: StelePacksWithoutSpare, exp_alerts: [] }
      - eval_time: 21m
        alertname: StelePacksWithoutSpare
        exp_alerts:
          - exp_labels: { severity: page, instance: a }
            exp_annotations:
              summary: one more lost machine could destroy 11 packs of a; run stele custody status
              runbook_url: docs/operators/runbooks.md#stelepackswithoutspare

  - name: a custodian lacks its keys
    interval: 1m
    input_series:
      - { series: 'stele_custodian_keys_missing{instance="a"}', values: '0x4 1x10' }
    alert_rule_test:
      - { eval_time: 4m, alertname: SteleCustodianKeysMissing, exp_alerts: [] }
      - eval_time: 5m
        alertname: SteleCustodianKeysMissing
        exp_alerts:
          - exp_labels: { severity: page, instance: a }
            exp_annotations:
              summary: the custodian at a lacks keys that the ledger lists; mount its volume or run stele custody recover
              runbook_url: docs/operators/runbooks.md#stelecustodiankeysmissing

  - name: a gateway loses its custodian
    interval: 1m
    input_series:
      - {
          series: 'stele_service_check_ok{instance="a",service="gateway",check="custodian"}',
          values: '1x4 0x10',
        }
    alert_rule_test:
      - { eval_time: 6m, alertname: SteleServiceNotReady, exp_alerts: [] }
      - eval_time: 8m
        alertname: SteleServiceNotReady
        exp_alerts:
          - exp_labels: { severity: page, instance: a, service: gateway, check: custodian }
            exp_annotations:
              summary: the gateway at a fails its check custodian
              runbook_url: docs/operators/runbooks.md#steleservicenotready

  - name: failures rise from 1 % to a third
    interval: 1m
    input_series:
      - {
          series: 'stele_gateway_requests_total{instance="a",listener="fhir",status="2xx"}',
          values: '0+100x40',
        }
      - {
          series: 'stele_gateway_requests_total{instance="a",listener="fhir",status="5xx"}',
          values: '0+1x20 70+50x19',
        }
    alert_rule_test:
      - { eval_time: 20m, alertname: SteleGatewayErrors, exp_alerts: [] }
      - eval_time: 30m
        alertname: SteleGatewayErrors
        exp_alerts:
          - exp_labels: { severity: warn, instance: a, listener: fhir }
            exp_annotations:
              summary: over 5 % of fhir requests fail at a
              runbook_url: docs/operators/runbooks.md#stelegatewayerrors

  - name: a custodian stops polling
    interval: 1m
    input_series:
      - {
          series: 'stele_rpc_requests_total{instance="a",method="access_permits",code="OK"}',
          values: '0+3x10 30x20',
        }
      - { series: 'stele_node_takes_part{instance="a"}', values: '1x60' }
    alert_rule_test:
      - { eval_time: 10m, alertname: SteleCustodianSilent, exp_alerts: [] }
      - eval_time: 20m
        alertname: SteleCustodianSilent
        exp_alerts:
          - exp_labels: { severity: page, instance: a }
            exp_annotations:
              summary: no custodian is polling a; its records cannot be read; check the custodian's log
              runbook_url: docs/operators/runbooks.md#stelecustodiansilent

  - name: the disk fills
    interval: 1m
    input_series:
      - { series: 'stele_storage_free_bytes{instance="a"}', values: '20000000000x4 1000000000x20' }
    alert_rule_test:
      - { eval_time: 14m, alertname: SteleDiskFilling, exp_alerts: [] }
      - eval_time: 16m
        alertname: SteleDiskFilling
        exp_alerts:
          - exp_labels: { severity: warn, instance: a }
            exp_annotations:
              summary: less than 10 GiB free; the node exits when the disk is full
              runbook_url: docs/operators/runbooks.md#stelediskfilling

  - name: a store has few days left, and the others' are many or not known
    interval: 1m
    input_series:
      - {
          series: 'stele_store_time_left_seconds{instance="a",store="vault"}',
          values: '2678400x59 2548800x179 561600x130',
        }
      - {
          series: 'stele_store_time_left_seconds{instance="a",store="ledger"}',
          values: 'NaN+0x370',
        }
      - {
          series: 'stele_store_time_left_seconds{instance="a",store="state"}',
          values: '+Inf+0x370',
        }
    alert_rule_test:
      - { eval_time: 1h, alertname: SteleStoreFillsSoon, exp_alerts: [] }
      - { eval_time: 3h, alertname: SteleStoreFillsThisWeek, exp_alerts: [] }
      - eval_time: 3h
        alertname: SteleStoreFillsSoon
        exp_alerts:
          - exp_labels: { severity: warn, instance: a, store: vault }
            exp_annotations:
              summary: the vault store at a has 29 days left; run stele doctor
              runbook_url: docs/operators/runbooks.md#stelestorefillssoon
      - eval_time: 6h
        alertname: SteleStoreFillsThisWeek
        exp_alerts:
          - exp_labels: { severity: page, instance: a, store: vault }
            exp_annotations:
              summary: the vault store at a has 6 days left; run stele doctor
              runbook_url: docs/operators/runbooks.md#stelestorefillsthisweek

  - name: the feed's alerts hold while the gateway restarts
    interval: 1m
    input_series:
      - {
          series: 'stele_gateway_sender_silent{instance="a",sender="lab"}',
          values: '0 1 stale _ 1',
        }
      - { series: 'stele_gateway_held_oldest_seconds{instance="a"}', values: '3590 3650 stale 0' }
      - { series: 'stele_gateway_mail_delay_seconds{instance="a"}', values: '290 350 stale 0' }
    alert_rule_test:
      - { eval_time: 0m, alertname: SteleEmailDelayed, exp_alerts: [] }
      - eval_time: 3m
        alertname: SteleEmailDelayed
        exp_alerts:
          - exp_labels: { severity: warn, instance: a }
            exp_annotations:
              summary: e-mail to patients has waited at a for over five minutes
              runbook_url: docs/operators/runbooks.md#steleemaildelayed
      - { eval_time: 0m, alertname: SteleSenderSilent, exp_alerts: [] }
      - { eval_time: 0m, alertname: SteleMessagesHeld, exp_alerts: [] }
      - eval_time: 3m
        alertname: SteleSenderSilent
        exp_alerts:
          - exp_labels: { severity: warn, instance: a, sender: lab }
            exp_annotations:
              summary: lab has stopped sending to a
              runbook_url: docs/operators/runbooks.md#stelesendersilent
      - eval_time: 3m
        alertname: SteleMessagesHeld
        exp_alerts:
          - exp_labels: { severity: warn, instance: a }
            exp_annotations:
              summary: messages have been held at a for over an hour
              runbook_url: docs/operators/runbooks.md#stelemessagesheld

  - name: the queue reports what its acknowledgements cannot, from the first message on
    interval: 1m
    input_series:
      - { series: 'stele_gateway_queue_blocked{instance="a"}', values: '1 0 1 1 1 0' }
      - { series: 'stele_gateway_queued_oldest_seconds{instance="a"}', values: '290 350 stale 0' }
      - series: 'stele_gateway_queued_warnings_total{instance="a",sender="lab",code="MESSAGE_HELD"}'
        values: '_ _ 1x80 2x10'
    alert_rule_test:
      - { eval_time: 3m, alertname: SteleQueueBlocked, exp_alerts: [] }
      - { eval_time: 0m, alertname: SteleQueueDelayed, exp_alerts: [] }
      - { eval_time: 1m, alertname: SteleQueuedNotCharted, exp_alerts: [] }
      - { eval_time: 70m, alertname: SteleQueuedNotCharted, exp_alerts: [] }
      - eval_time: 4m
        alertname: SteleQueueBlocked
        exp_alerts:
          - exp_labels: { severity: page, instance: a }
            exp_annotations:
              summary: a cannot recover its queue, and takes no message or write; run stele feed status
              runbook_url: docs/operators/runbooks.md#stelequeueblocked
      - eval_time: 3m
        alertname: SteleQueueDelayed
        exp_alerts:
          - exp_labels: { severity: page, instance: a }
            exp_annotations:
              summary: acknowledged messages have been queued at a for over five minutes
              runbook_url: docs/operators/runbooks.md#stelequeuedelayed
      - eval_time: 3m
        alertname: SteleQueuedNotCharted
        exp_alerts:
          - exp_labels: { severity: warn, instance: a, sender: lab, code: MESSAGE_HELD }
            exp_annotations:
              summary: acknowledged messages from lab were not charted in full (MESSAGE_HELD); see the Feed page
              runbook_url: docs/operators/runbooks.md#stelequeuednotcharted
      - eval_time: 85m
        alertname: SteleQueuedNotCharted
        exp_alerts:
          - exp_labels: { severity: warn, instance: a, sender: lab, code: MESSAGE_HELD }
            exp_annotations:
              summary: acknowledged messages from lab were not charted in full (MESSAGE_HELD); see the Feed page
              runbook_url: docs/operators/runbooks.md#stelequeuednotcharted

  - name: transactions wait and nothing commits, which is neither overload nor rest
    interval: 15s
    input_series:
      - {
          series: 'stele_mempool_oldest_waiting_seconds{instance="halted"}',
          values: '0x20 15+15x20',
        }
      - { series: 'stele_chain_height{instance="halted"}', values: '1+1x20 21x20' }
      - { series: 'stele_node_takes_part{instance="halted"}', values: '1x41' }
      - { series: 'stele_mempool_oldest_waiting_seconds{instance="overloaded"}', values: '40x41' }
      - { series: 'stele_chain_height{instance="overloaded"}', values: '1+9x41' }
      - { series: 'stele_node_takes_part{instance="overloaded"}', values: '1x41' }
      - { series: 'stele_mempool_oldest_waiting_seconds{instance="idle"}', values: '0x41' }
      - { series: 'stele_chain_height{instance="idle"}', values: '7x41' }
      - { series: 'stele_node_takes_part{instance="idle"}', values: '1x41' }
    alert_rule_test:
      - { eval_time: 5m, alertname: SteleWritesStopped, exp_alerts: [] }
      - eval_time: 7m
        alertname: SteleWritesStopped
        exp_alerts:
          - exp_labels: { severity: page, instance: halted }
            exp_annotations:
              summary: valid transactions wait at halted, and no block commits; run stele status --cluster
              runbook_url: docs/operators/runbooks.md#stelewritesstopped

  - name: a sync does not return
    interval: 1m
    input_series:
      - { series: 'stele_ledger_sync_pending_seconds{instance="a"}', values: '0 0 12 0 0 30+60x5' }
      - { series: 'stele_storage_ok{instance="a"}', values: '1x10' }
    alert_rule_test:
      - { eval_time: 3m, alertname: SteleDiskHangs, exp_alerts: [] }
      - eval_time: 6m
        alertname: SteleDiskHangs
        exp_alerts:
          - exp_labels: { severity: page, instance: a }
            exp_annotations:
              summary: a write to the disk of a hangs; the node stores nothing
              runbook_url: docs/operators/runbooks.md#stelediskhangs

  - name: a tenth of the syncs take over half a second
    interval: 1m
    input_series:
      - {
          series: 'stele_ledger_sync_duration_seconds_bucket{instance="slow",le="0.5"}',
          values: '0+90x20',
        }
      - {
          series: 'stele_ledger_sync_duration_seconds_bucket{instance="slow",le="1"}',
          values: '0+100x20',
        }
      - {
          series: 'stele_ledger_sync_duration_seconds_bucket{instance="slow",le="+Inf"}',
          values: '0+100x20',
        }
      - {
          series: 'stele_ledger_sync_duration_seconds_bucket{instance="fast",le="0.5"}',
          values: '0+100x20',
        }
      - {
          series: 'stele_ledger_sync_duration_seconds_bucket{instance="fast",le="1"}',
          values: '0+100x20',
        }
      - {
          series: 'stele_ledger_sync_duration_seconds_bucket{instance="fast",le="+Inf"}',
          values: '0+100x20',
        }
    alert_rule_test:
      - { eval_time: 5m, alertname: SteleDiskSlow, exp_alerts: [] }
      - eval_time: 15m
        alertname: SteleDiskSlow
        exp_alerts:
          - exp_labels: { severity: warn, instance: slow }
            exp_annotations:
              summary: the ledger of slow syncs slowly; check its disk
              runbook_url: docs/operators/runbooks.md#stelediskslow
