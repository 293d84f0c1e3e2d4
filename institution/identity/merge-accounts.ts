/** Carries out the merge or unmerge of two accounts that a message asks for. */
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

/** Undefined if there is nothing to do: the message is a repeat, or a newer one has overtaken it. */
export async function changeLink(
  { client, door: custodian }: Pick<Institution, 'client' | 'door'>,
  { claim, event, atMs }: Statement,
  own: Candidate,
  other: Candidate,
): Promise<MergeDone | Doubted | undefined> {
  const into = toHex(own.account)
  const from = toHex(other.account)
  const isMerge = event !== 'A37'
  const earlier = [
    ...notesOf(own.identity).links.filter((link) => link.other === from),
    ...notesOf(other.identity).links.filter((link) => link.other === into),
  ]
  if (
    earlier.some(
      (link) => link.atMs > atMs || (Number(link.atMs) === atMs && link.isMerge === isMerge),
    )
  )
    return undefined

  const pair = { from: other.account, into: own.account }
  const { accounts } = await mergedAccounts(client, own.account)
  const isMerged = accounts.map(toHex).includes(from)
  const last = (await listMergeHistory(client, own.account)).findLast(
    (entry) => entry.change !== 'released' && [entry.from, entry.into].includes(from),
  )?.change
  const isDue = isMerge ? !isMerged : isMerged || last === 'asked'
  if (isDue && isMerge) {
    const newest = earlier.toSorted((a, b) => Number(a.atMs - b.atMs)).at(-1)
    const isUndone = last === 'declined' || (last === 'unmerged' && newest?.isMerge !== false)
    if (isUndone) return doubted('merge-undone', [own, other])
    const detailsOf = (ids: readonly Uint8Array[]) =>
      Promise.all(ids.map(async (id) => (await custodian.patient(id)).identity))
    const others = await detailsOf((await mergedAccounts(client, other.account)).accounts)
    // The stored details count too, or a PID with the other's details would merge anybody.
    if (![await detailsOf(accounts), [claim]].every((each) => mayBeOnePerson(each, others)))
      return doubted('merge-mismatch', [own, other], ['name', 'birthDate'])
  }
  let isWaiting = false
  try {
    if (isDue && isMerge) isWaiting = (await mergeAccounts(client, pair)).status === 'waiting'
    else if (isDue) await unmergeAccounts(client, pair)
  } catch (error) {
    if (errorCode(error) === 'UPGRADE_VOTE_MISSING')
      return doubted('merge-unavailable', [own, other])
    if (errorCode(error) === 'CLIENT_TX_FAILED') return doubted('merge-refused', [own, other])
    throw error
  }
  const links = [{ other: from, atMs: BigInt(atMs), isMerge }]
  await custodian.claimIdentity(own.account, withNotes(NO_IDENTITY, { links }), 'add')
  return isDue ? { from, into, action: isMerge ? 'merge' : 'unmerge', isWaiting } : undefined
}
