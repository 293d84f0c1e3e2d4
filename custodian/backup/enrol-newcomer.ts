/**
 * Enrols a patient and stores the first backup of her file, as one item of a round (ADR 0126).
 *
 * 1. The index lists her identifiers. They lead nowhere yet, because she has no file.
 * 2. The round makes the account and registers the backup, which `stageNewcomer` may have staged.
 * 3. Her file is written.
 *
 * After a crash before step 3, a lookup meets a listed account without a file, and restores that
 * from the chart. If the ledger has no such account, there is nothing to restore. The round may
 * still be pending then, so `Backups.settleEnrolment` runs before another account gets her numbers.
 *
 * A round is one transaction that several concurrent writes share. To stage a backup is to send its
 * ciphertext and key shares to the nodes ahead of that. Her claim is the identity that the sender
 * states.
 */
import { storeEntries } from '../../client/actions/store-entries.ts'
import {
  mergeIdentities,
  NO_IDENTITY,
  storedForm,
  type PatientIdentity,
} from '../../custodian-api/patients/patient-identity.ts'
import { timeoutSignal } from '../../primitives/async/timeout-signal.ts'
import { finish } from '../../institution/enrolment/enrolment.ts'
import { toHex } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { inspectTransaction, type Transaction } from '../../primitives/transaction.ts'
import { withSplitNumbers } from '../patients/joined-numbers.ts'
import type { CustodianKeys } from '../stores/master-key.ts'
import type { Client } from '../../client/create-client.ts'
import type { Logger } from '../../primitives/ports.ts'
import { identityDigest } from './backup-copy.ts'
import { buildEntry, commitStaged, stageBackup } from './first-backup.ts'
import type { FirstBackup, StagedBackup, StoredBackup } from './first-backup.ts'

interface EnrolmentServices {
  readonly client: Client
  readonly keys: CustodianKeys
  readonly member: number
  readonly timeoutMs: number
  readonly logger: Logger
  readonly signal: AbortSignal
}

/** Stages the backup that `enrolNewcomer` will store, unless other patients' numbers change her claim. */
export function stageNewcomer(
  services: EnrolmentServices,
  claimed: FirstBackup,
): Promise<StagedBackup | undefined> {
  const identity = withSplitNumbers(storedForm(mergeIdentities(NO_IDENTITY, claimed.identity)))
  return tryInTime(services, claimed.enrolment, 'a first backup was not staged early', (signal) =>
    stageBackup({ ...services, signal }, { ...claimed, identity }),
  )
}

/**
 * Takes the three steps above, and returns the height of the enrolment. The custodian must already
 * have the account's tag key.
 *
 * Undefined means that any of the steps may have happened. The caller then finishes them one by
 * one, which also names the fault.
 */
export async function enrolNewcomer(
  services: EnrolmentServices,
  enrolment: Transaction,
  claim: PatientIdentity,
  staged: StagedBackup | undefined,
): Promise<number | undefined> {
  const { keys } = services
  const tagKey = await keys.tagKey(enrolment.id)
  if (tagKey === undefined) return undefined
  return keys.patients.reserve(enrolment.id, claim, (identity) =>
    tryInTime(services, enrolment, 'an enrolment goes on outside a round', (signal) =>
      commitEnrolment({ ...services, signal }, { enrolment, tagKey, identity }, staged),
    ),
  )
}

/** Runs a step that has a slower substitute. If it is refused or late, this logs `failure`. */
async function tryInTime<T>(
  { logger, signal, timeoutMs }: EnrolmentServices,
  enrolment: Transaction,
  failure: string,
  step: (signal: AbortSignal) => Promise<T>,
): Promise<T | undefined> {
  const timeout = timeoutSignal(timeoutMs)
  try {
    return await step(AbortSignal.any([signal, timeout]))
  } catch (error) {
    if (!(error instanceof SteleError) && !timeout.aborted) throw error
    const code = timeout.aborted ? 'CLIENT_TIMED_OUT' : errorCode(error)
    logger.info({ account: enrolment.key, code }, failure)
    return undefined
  }
}

/**
 * Sends the account's stored enrolment again. Returns true once the ledger has the account, and
 * false if the transaction has expired or no round can have enrolled it.
 */
export async function sendKeptEnrolment(
  { client, keys }: Pick<EnrolmentServices, 'client' | 'keys'>,
  account: Uint8Array,
): Promise<boolean> {
  const [card] = await keys.enrolments.first(toHex(account), 1)
  if (card === undefined) return false
  const transaction = await keys.enrolments.get(card)
  if (transaction === undefined) return false
  const enrolment = inspectTransaction(transaction)
  if (enrolment.key !== toHex(account) || enrolment.body.call !== 'enrollUnclaimed') return false
  const outcome = await finish(client, enrolment, 'patient')
  return outcome !== undefined
}

/** Commits the round, writes her patient file, and notes the backup. Returns the height. */
async function commitEnrolment(
  services: EnrolmentServices,
  { enrolment, tagKey, identity: stored }: FirstBackup,
  staged: StagedBackup | undefined,
): Promise<number> {
  const { keys } = services
  const subject = enrolment.id
  const identity = withSplitNumbers(stored)
  const snapshot = await keys.patients.labels.read(subject, ({ epoch }) => ({
    epoch,
    unsaved: new Map(),
    memosFrom: 0,
  }))
  const digest = identityDigest(tagKey, identity)
  const { record, height } =
    staged?.digest === digest
      ? await commitStaged(services, staged)
      : await joinRound(services, { enrolment, tagKey, identity })
  await keys.patients.putIfMissing(subject, stored, () => keys.requireNotErased(subject))
  const mark = { digest, revision: 0, copies: [toHex(record)] }
  await keys.patients.labels.backedUp(subject, snapshot, mark)
  return height
}

/** Stores a backup that was not staged, in a round that other writes may share. */
async function joinRound(services: EnrolmentServices, backup: FirstBackup): Promise<StoredBackup> {
  const { client, keys, member, signal } = services
  const { enrolment } = backup
  const subject = enrolment.id
  const entry = await buildEntry(services, backup)
  const [pack] = await storeEntries(
    client,
    { subject, custodian: member, revision: 0, kinds: [], entries: [entry], enrolment },
    { keepPack: (each) => keys.packs.put(each, client.nowMs()), isConcurrent: true },
    { signal },
  )
  return { record: entry.record, height: pack!.height }
}
