/** Has the ledger open one handle, which enters the search in that patient's audit trail. */
import { detailsHash } from '../../privacy/audit-details.ts'
import { createSealKeyPair } from '../../privacy/seal.ts'
import { checkAuditors, decisionOf, depositDetails, openedOf } from '../actions/request-access.ts'
import type { ChartDecision } from '../packs/request-types.ts'
import { sendAndWait } from '../actions/wait-for-receipt.ts'
import type { Client } from '../create-client.ts'
import { resultOf } from '../failed-call.ts'
import { searchClientError } from './errors.ts'
import type { DisclosureInput, SearchHandle, SearchOptions } from './types.ts'

/**
 * `decision.subject` is the account. Undefined if the hit has closed since the nodes gave it, as
 * after a revocation. Handles of the kind `enrolment` are always closed. Throws
 * `CLIENT_SEARCH_OUTDATED` if the hits no longer fit one decision.
 */
export async function discloseHandle(
  client: Client,
  { search, member, handle }: Omit<SearchHandle, 'flagged'>,
  input: DisclosureInput,
  options: SearchOptions = {},
): Promise<Omit<ChartDecision, 'next'> | undefined> {
  checkAuditors(input)
  const readerKeys = createSealKeyPair(client.random)
  const salt = client.random.bytes(32)
  const hash = detailsHash(salt, input.details)
  const args = { search, member, handle, readerKey: readerKeys.publicKey, detailsHash: hash }
  const call = { contract: 'access', call: 'requestHit', args } as const
  const receipt = await sendAndWait(client, call, { ...options, until: 'final' }).catch(
    (error: unknown) => {
      if (resultOf(error) === 'HIT_OUTDATED')
        throw searchClientError('CLIENT_SEARCH_OUTDATED', { member })
      if (resultOf(error) !== 'HIT_CLOSED') throw error
    },
  )
  if (receipt === undefined) return undefined
  const decision = decisionOf(receipt)
  await depositDetails(client, decision, receipt, salt, input, options)
  const opened = openedOf(receipt)!
  // Protocol 2 opens a part instead of refusing.
  if (opened.more) throw searchClientError('CLIENT_SEARCH_OUTDATED', { member })
  return { request: receipt.id, decision, receipt, readerKeys, opened }
}
