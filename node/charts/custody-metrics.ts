/** Metrics of key shares and key recovery. */
import type { MetricsRegister } from '../../primitives/ports.ts'

export function createCustodyMetrics(register: MetricsRegister) {
  return {
    atRisk: register.gauge(
      'stele_packs_at_risk',
      'Packs of this institution, or of a departed one without a successor, that cannot spare a holder although a new dealing would help',
    ),
    needingEveryHolder: register.gauge(
      'stele_network_packs_needing_every_holder',
      'Packs of any member that need every remaining holder. While there are any, no node may be stopped',
    ),
    total: register.gauge(
      'stele_packs',
      'Packs of this institution, or of a departed one without a successor',
    ),
    unreadable: register.gauge(
      'stele_packs_unreadable',
      'Those of `stele_packs` for which this node reaches fewer share holders than a read needs',
    ),
    givenUp: register.gauge(
      'stele_packs_given_up',
      'Packs whose keys this institution has accepted as lost. While they do not open, no other metric of packs counts them',
    ),
    withoutSpare: register.gauge(
      'stele_packs_without_spare',
      'Those of `stele_packs` that one more lost machine would destroy, unless a holder that is away returns',
    ),
    spareHolders: register.gauge(
      'stele_packs_spare_holders',
      'How many more share holders may fail before one of `stele_packs` is unreadable; 0 without packs',
    ),
    lost: register.gauge('stele_shares_lost', 'Packs whose key shares this node has lost'),
    erasuresWaiting: register.gauge(
      'stele_erasures_waiting',
      "Erasures in this institution's charts that the patient did not sign, and whose delay is running",
    ),
    recoveryOpen: register.gauge(
      'stele_key_recovery_open',
      '1 while a key recovery of this institution is announced or open',
    ),
  }
}
