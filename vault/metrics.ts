import type { MetricsRegister } from '../primitives/ports.ts'

/** Metrics of the vault. Alert on any damage, on copies that fail for long, and on used bytes near the quota. */
export function createVaultMetrics(register: MetricsRegister) {
  const damage = register.counter('stele_vault_damage_total', 'Damage found in stored blobs since the node started', ['part'])
  // From 0 on: a series that appears with its first event shows no increase.
  for (const part of ['hashes', 'chunk']) damage.inc({ part }, 0)
  return {
    damage,
    storeFailures: register.counter('stele_vault_store_failures_total', 'Requests to the object store that failed after their retries'),
    usedBytes: register.gauge('stele_vault_used_bytes', 'Bytes of blobs and uploads on this node'),
    quotaBytes: register.gauge('stele_vault_quota_bytes', 'The configured vault.bytesMax'),
    passProgress: register.gauge('stele_vault_pass_progress_ratio', 'How far the scrub, the removal of unregistered blobs and the completion of copies have come, from 0 to 1', ['pass']),
    copies: register.counter('stele_vault_copies_total', 'Copies of record versions to other members', ['outcome']),
    mailboxEntries: register.gauge('stele_mailbox_entries', 'Expiring mailbox entries and tombstones, such as sealed keys'),
    mailboxWaiting: register.gauge('stele_mailbox_deliveries_waiting', 'Pending mailbox deliveries to members that did not respond'),
  }
}
export type VaultMetrics = ReturnType<typeof createVaultMetrics>
