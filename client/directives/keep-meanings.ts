/** Before a patient erases everything, leaves the meanings of her refusals for her next account. */
import { isRefusal } from '../../primitives/calls/directives/directives.ts'
import { fingerprintKeyOf } from '../../privacy/fingerprint-key.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { fetchMeanings, findMeanings, sendMeanings } from './meanings.ts'
import { directivesIfAny } from './stored.ts'

/** Does nothing without the wallet's tag key, or before protocol 5. Safe to repeat. */
export async function keepMeanings(client: Client, options: SignedOptions): Promise<void> {
  const account = client.signer(options.account)
  const tags = account.tags?.()
  if (tags === undefined) return
  const listed = await directivesIfAny(client, { ...options, consistency: 'linearizable' })
  const found = listed
    .filter(
      ({ status, keepsLimits, terms }) => (status === 'active' || keepsLimits) && isRefusal(terms),
    )
    .flatMap(({ terms }) => [...findMeanings(terms, tags)])
  if (found.length === 0) return
  const key = fingerprintKeyOf(tags)
  const kept = await fetchMeanings(client, account.id, key, options)
  if (kept === undefined) return
  const meanings = new Map([...kept.meanings, ...found])
  await sendMeanings(client, account.id, key, { meanings, sequence: kept.sequence + 1 }, options)
}
