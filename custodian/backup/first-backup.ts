/**
 * Builds a new patient's first backup, and can stage it while her caller still searches the other
 * institutions (ADR 0170).
 *
 * Staging leaves ciphertext and key shares at the nodes, and nothing on the ledger or in the
 * custodian's folder. If the search stops her enrolment, the nodes delete them like those of any
 * pack that was never registered.
 *
 * A round is the transaction that enrols her and registers the backup. A holder is a node that gets
 * a share of the backup's keys.
 */
import { memorySpool } from '../../client/cipher-spool.ts'
import type { Client } from '../../client/create-client.ts'
import { clientError } from '../../client/errors.ts'
import type { PackKeys, SendBox } from '../../client/packs/deal-keys.ts'
import { groupOf } from '../../client/packs/group-commit.ts'
import type { EntryInput } from '../../client/packs/plan-packs.ts'
import { preparePack } from '../../client/packs/prepare-pack.ts'
import { commitRound, stageRound } from '../../client/packs/send-round.ts'
import { buildTransaction } from '../../client/transaction.ts'
import { NO_LABELS } from '../../custodian-api/patients/patient-file.ts'
import type { PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { blocksOf, sealBlocks } from '../../custodian-api/patients/tombstone-blocks.ts'
import { readInstitutionTagKey } from '../../institution/charts/institution-tag-key.ts'
import { newcomerOf } from '../../primitives/calls/charts/newcomers.ts'
import type { RoundArgs } from '../../primitives/calls/charts/rounds.ts'
import { GROUP_LIMITS } from '../../primitives/custody/group-limits.ts'
import type { Transaction } from '../../primitives/transaction.ts'
import type { CustodianKeys } from '../stores/master-key.ts'
import { copyEntry, hashCopy, divideFile, identityDigest } from './backup-copy.ts'

interface Parts {
  readonly client: Client
  readonly keys: CustodianKeys
  readonly signal: AbortSignal
}

export interface FirstBackup {
  readonly enrolment: Transaction
  readonly tagKey: Uint8Array
  readonly identity: PatientIdentity
}

export interface StagedBackup {
  /** The `identityDigest` of its content. */
  readonly digest: string
  readonly record: Uint8Array
  readonly packKeys: PackKeys
  readonly round: RoundArgs
}

export interface StoredBackup {
  readonly record: Uint8Array
  readonly height: number
}

/**
 * Sends no sealed key share to an absent holder: a round with a newcomer needs every holder's
 * receipt.
 */
const sendBox: SendBox = async () => undefined

/** Builds the chart entry that holds her tag key and identity. Its tags carry her tombstone. */
export async function buildEntry(
  { client, keys }: Parts,
  { enrolment: { id: subject }, tagKey, identity }: FirstBackup,
): Promise<EntryInput> {
  const copy = { tagKey, file: divideFile({ identity, labels: NO_LABELS })[0]!, replaces: [] }
  const key = await readInstitutionTagKey(keys, client.signer())
  const tags = sealBlocks(key, subject, blocksOf(identity))
  return copyEntry(subject, copy, { tags, note: hashCopy(copy) }, client.random)
}

/** Stages the backup as a round of its own. Undefined if it does not fit, or a holder is missing. */
export async function stageBackup(
  parts: Parts,
  backup: FirstBackup,
): Promise<StagedBackup | undefined> {
  const { client, signal } = parts
  const { enrolment, tagKey, identity } = backup
  const group = groupOf(client, {})
  const holders = await group.holders(signal)
  // Staging needs every voting node as a holder, and no planned change of members.
  if (holders.nodes.length < holders.voters.length || holders.planned) return undefined
  const entry = await buildEntry(parts, backup)
  const spool = memorySpool()
  const chart = { subject: enrolment.id, kinds: [] }
  const { args, keys } = await preparePack(chart, [entry], spool, client.random)
  if (args.files.length > 0 || args.size > GROUP_LIMITS.blobBytesMax) return undefined
  const newcomer = newcomerOf(enrolment.body)
  const item = { ...args, revision: 0, importId: client.random.bytes(16), newcomer }
  const offer = { item, keys, blob: await spool.get(0, 0) }
  let round: RoundArgs | undefined
  try {
    round = (await stageRound(client, [offer], { holders, sendBox }, { signal })).args
  } finally {
    // If staging failed, the cached list of holders is dropped. Otherwise her round, and each later
    // newcomer, would wait for the same missing holder.
    if (round === undefined) group.forgetHolders()
  }
  if (round === undefined) return undefined
  return { digest: identityDigest(tagKey, identity), record: entry.record, packKeys: keys, round }
}

/** Keeps the keys, and then commits the round. Throws `CLIENT_TX_FAILED` if the ledger refuses it. */
export async function commitStaged(
  { client, keys, signal }: Parts,
  { record, packKeys, round: args }: StagedBackup,
): Promise<StoredBackup> {
  await keys.packs.put(packKeys, client.nowMs())
  const from = { chain: client.chain.id, account: client.signer() }
  const call = { ...from, contract: 'charts', call: 'registerRound', args } as const
  const transaction = buildTransaction(call, client)
  const { height, results } = await commitRound(client, { args, transaction }, { signal })
  const [result] = results
  if (result === 'OK') return { record, height }
  throw clientError('CLIENT_TX_FAILED', { details: { id: transaction.key, result, height } })
}
