/**
 * Finds a patient's own transactions in a block. Nodes give a block's body only to members, so this
 * asks for her audit trail and her consents, as her other screens do.
 */
import { fromHex, listAudit, listConsents, listPatientConsents, toHex } from 'stele'
import { lookUpBlock, type VerifiedBlock } from 'stele/portal'
import type { OwnAccount } from '../app/session.ts'
import { transactionKind, type TransactionKind } from './transaction-kind.ts'

/** A transaction's id in hex, and its kind. */
type KnownTransaction = readonly [string, TransactionKind]

/** Returns only transactions whose receipts this device has verified. */
export async function findOwnTransactions(
  accounts: readonly OwnAccount[],
  block: VerifiedBlock,
  signal: AbortSignal,
): Promise<KnownTransaction[]> {
  const lists = accounts.flatMap((account) => [
    findReads(account, block, signal),
    findConsentChanges(account, block, signal),
  ])
  return (await Promise.all(lists)).flat()
}

async function findReads(
  { client, subject }: OwnAccount,
  { height }: VerifiedBlock,
  signal: AbortSignal,
): Promise<KnownTransaction[]> {
  // A page of the trail holds all entries of its last block, whatever its limit.
  const { entries } = await listAudit(client, { subject, atHeight: height, limit: 1, signal })
  return entries
    .filter((entry) => entry.height === height && entry.bundle !== undefined)
    .map(({ decision, outage }) => [toHex(decision.request), outage ? 'outageRead' : 'read'])
}

/** A consent names the transaction that made it and, if it is a grant, that of its last change. */
async function findConsentChanges(
  { client, account, member, subject: patient }: OwnAccount,
  block: VerifiedBlock,
  signal: AbortSignal,
): Promise<KnownTransaction[]> {
  const [grants, all] = await Promise.all([
    listConsents(client, { patient, signal }),
    listPatientConsents(client, { account, patient, member, tags: undefined }, { signal }),
  ])
  const changedHere = grants.filter(({ changedAt }) => changedAt === block.height)
  // A consent that was changed later may have been made here.
  const maybeMadeHere = all.filter(({ changedAt = Infinity, version, status }) =>
    version === 1 && status === 'active' ? changedAt === block.height : changedAt >= block.height,
  )
  const ids = new Set([
    ...changedHere.map(({ changedBy }) => changedBy),
    ...maybeMadeHere.map(({ id }) => toHex(id)),
  ])
  const known: KnownTransaction[] = []
  for (const id of ids) {
    const found = await lookUpBlock(client, { transaction: fromHex(id) }, { signal })
    if (found.kind === 'verified' && found.block.hash === block.hash)
      known.push([id, transactionKind(found.transaction!)])
  }
  return known
}
