/**
 * Carries out the merge or unmerge of two accounts that a message asks for.
 *
 * The patient files keep a link for each such message, with its time, by which a repeated or
 * overtaken message is recognized. A result of `doubted` holds the message for staff to decide.
 */
import {
  listMergeHistory,
  mergeAccounts,
  mergedAccounts,
  unmergeAccounts,
} from '../../client/actions/merges.ts'
import { NO_IDENTITY, notesOf, withNotes } from '../../custodian-api/patients/patient-identity.ts'
import type { Candidate } from '../../custodian-api/patients/patient-matching.ts'
import { toHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Institution } from '../core/institution.ts'
import { doubted, type Doubted } from './doubt.ts'
import { mayBeOnePerson, type Statement } from './identify.ts'

export interface MergeDone {
  readonly from: string
  readonly into: string
  readonly action: 'merge' | 'unmerge'
  /** Both accounts are claimed, and the ledger merges them when both wallets have agreed. */
  readonly isWaiting: boolean
}

/**
 * Merges the other account into the message's own, or unmerges them for an A37. Undefined if there
 * is nothing to do: the message is a repeat, a newer one has overtaken it, or the accounts are
 * already as it asks.
 */
export async function mergeOrUnmerge(
  { client, custodian }: Pick<Institution, 'client' | 'custodian'>,
  { claim, event, atMs }: Statement,
  own: Candidate,
  other: Candidate,
): Promise<MergeDone | Doubted | undefined> {
  const into = toHex(own.account)
  const from = toHex(other.account)
  const isMerge = event !== 'A37'
  const earlierLinks = [
    ...notesOf(own.identity).links.filter((link) => link.other === from),
    ...notesOf(other.identity).links.filter((link) => link.other === into),
  ]
  const isOvertaken = earlierLinks.some((link) => link.atMs > atMs)
  const isRepeat = earlierLinks.some(
    (link) => Number(link.atMs) === atMs && link.isMerge === isMerge,
  )
  if (isOvertaken || isRepeat) return undefined

  const pair = { from: other.account, into: own.account }
  const { accounts } = await mergedAccounts(client, own.account)
  const isMerged = accounts.map(toHex).includes(from)
  const history = await listMergeHistory(client, own.account)
  const lastChange = history.findLast(
    (entry) => entry.change !== 'released' && [entry.from, entry.into].includes(from),
  )?.change
  // An unmerge also withdraws a merge that was asked for and still waits.
  const needsLedgerChange = isMerge ? !isMerged : isMerged || lastChange === 'asked'
  if (needsLedgerChange && isMerge) {
    const newestLink = earlierLinks.toSorted((a, b) => Number(a.atMs - b.atMs)).at(-1)
    // A merge that was declined or undone is not made again, unless a message had undone it.
    const isUndone =
      lastChange === 'declined' || (lastChange === 'unmerged' && newestLink?.isMerge !== false)
    if (isUndone) return doubted('merge-undone', [own, other])
    const readIdentities = (ids: readonly Uint8Array[]) =>
      Promise.all(ids.map(async (id) => (await custodian.patient(id)).identity))
    const otherGroup = await mergedAccounts(client, other.account)
    const otherIdentities = await readIdentities(otherGroup.accounts)
    // The stored details count too, or a PID with the other's details would merge anybody.
    const ownIdentities = await readIdentities(accounts)
    if (
      !mayBeOnePerson(ownIdentities, otherIdentities) ||
      !mayBeOnePerson([claim], otherIdentities)
    )
      return doubted('merge-mismatch', [own, other], ['name', 'birthDate'])
  }
  let isWaiting = false
  try {
    if (needsLedgerChange && isMerge)
      isWaiting = (await mergeAccounts(client, pair)).status === 'waiting'
    else if (needsLedgerChange) await unmergeAccounts(client, pair)
  } catch (error) {
    if (errorCode(error) === 'UPGRADE_VOTE_MISSING')
      return doubted('merge-unavailable', [own, other])
    if (errorCode(error) === 'CLIENT_TX_FAILED') return doubted('merge-refused', [own, other])
    throw error
  }
  // The message is recorded even if it changed nothing, so that an older one counts as overtaken.
  const links = [{ other: from, atMs: BigInt(atMs), isMerge }]
  await custodian.claimIdentity(own.account, withNotes(NO_IDENTITY, { links }), 'add')
  if (!needsLedgerChange) return undefined
  return { from, into, action: isMerge ? 'merge' : 'unmerge', isWaiting }
}
