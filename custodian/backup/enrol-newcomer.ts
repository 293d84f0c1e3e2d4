/**
 * Enrols a patient and stores the first backup of her file, as one item of a round (ADR 0126).
 *
 * 1. The index lists her identifiers. They lead nowhere yet, because she has no file.
 * 2. The round makes the account and registers the backup.
 * 3. Her file is written.
 *
 * After a crash before step 3, a lookup meets a listed account without a file, and restores that
 * from the chart. If the ledger has no such account, there is nothing to restore. The round may
 * still be pending then, so `Backups.settleEnrolment` runs before another account gets her numbers.
 */
import { storeEntries } from '../../client/actions/store-entries.ts'
import { waitForReceipt } from '../../client/actions/wait-for-receipt.ts'
import { NO_LABELS } from '../../custodian-api/patients/patient-file.ts'
import type { PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { blocksOf, sealBlocks } from '../../custodian-api/patients/tombstone-blocks.ts'
import { institutionTagKeyOf } from '../../institution/charts/institution-tag-key.ts'
import { finish } from '../../institution/enrolment/enrolment.ts'
import { toHex } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { inspectTransaction, type Transaction } from '../../primitives/transaction.ts'
import { withSplitNumbers } from '../patients/joined-numbers.ts'
import type { CustodianKeys } from '../stores/master-key.ts'
import type { Client } from '../../client/create-client.ts'
import type { Logger } from '../../primitives/ports.ts'
import { copyEntry, digestOf, divideFile, markDigest } from './backup-copy.ts'

interface Parts {
  readonly client: Client
  readonly keys: CustodianKeys
  readonly member: number
  readonly timeoutMs: number
  readonly logger: Logger
  readonly signal: AbortSignal
}

/**
 * The custodian must have the account's tag key. Returns the height. Without one, any of the steps
 * may have happened, and the caller finishes them one by one, which also names the fault.
 */
export async function enrolNewcomer(
  parts: Parts,
  enrolment: Transaction,
  claim: PatientIdentity,
): Promise<number | undefined> {
  const { keys, logger } = parts
  const tagKey = await keys.tagKey(enrolment.id)
  if (tagKey === undefined) return undefined
  return keys.patients.reserve(enrolment.id, claim, async (identity) => {
    const timeout = AbortSignal.timeout(parts.timeoutMs)
    const signal = AbortSignal.any([parts.signal, timeout])
    try {
      return await store({ ...parts, signal }, enrolment, tagKey, identity)
    } catch (error) {
      if (!(error instanceof SteleError) && !timeout.aborted) throw error
      const code = timeout.aborted ? 'CLIENT_TIMED_OUT' : errorCode(error)
      logger.info({ account: enrolment.key, code }, 'an enrolment goes on outside a round')
      return undefined
    }
  })
}

/** True once the ledger has the account. False if it has expired, or no round can have enrolled it. */
export async function sendKeptEnrolment(
  { client, keys }: Pick<Parts, 'client' | 'keys'>,
  account: Uint8Array,
): Promise<boolean> {
  const [card] = await keys.enrolments.first(toHex(account), 1)
  const kept = card && (await keys.enrolments.get(card))
  const enrolment = kept && inspectTransaction(kept)
  if (enrolment?.key !== toHex(account) || enrolment.body.call !== 'enrollUnclaimed') return false
  return (await finish(client, enrolment, 'patient')) !== undefined
}

async function store(
  { client, keys, member, signal }: Parts,
  enrolment: Transaction,
  tagKey: Uint8Array,
  stored: PatientIdentity,
): Promise<number> {
  const subject = enrolment.id
  const identity = withSplitNumbers(stored)
  const snapshot = await keys.patients.labels.read(subject, ({ epoch }) => ({
    epoch,
    unsaved: new Map(),
    memosFrom: 0,
  }))
  const copy = { tagKey, file: divideFile({ identity, labels: NO_LABELS })[0]!, replaces: [] }
  const key = await institutionTagKeyOf(keys, client.signer())
  const tags = sealBlocks(key, subject, blocksOf(identity))
  const entry = copyEntry(subject, copy, { tags, note: digestOf(copy) }, client.random)
  const [pack] = await storeEntries(
    client,
    { subject, custodian: member, revision: 0, kinds: [], entries: [entry], enrolment },
    { keepPack: (each) => keys.packs.put(each, client.nowMs()), isConcurrent: true },
    { signal },
  )
  await keys.patients.putIfMissing(subject, stored, () => keys.requireNotErased(subject))
  const mark = { digest: markDigest(tagKey, identity), revision: 0, copies: [toHex(entry.record)] }
  await keys.patients.labels.backedUp(subject, snapshot, mark)
  // Callers go on to prove the account, and proofs are of final blocks.
  return (await waitForReceipt(client, pack!.transaction, { signal })).height
}
