/** Ends a group of consents at all of a patient's hospitals. */
import { equalBytes } from '../../../primitives/bytes.ts'
import { revokeConsent } from '../../actions/consent.ts'
import { storedConsents } from '../../directives/stored.ts'
import { matchTarget } from '../../directives/targets.ts'
import { accountsOf, atEach, type HospitalOutcome, type Sharer } from './accounts.ts'
import type { SharingGroup } from './list.ts'

const ATTEMPTS = 3

/** It reads each account again, so it also ends consents that the group's listing did not show. */
export function stopSharing(sharer: Sharer, group: SharingGroup): Promise<HospitalOutcome[]> {
  const { client } = sharer
  const { grantee } = group
  const copies = group.terms.flatMap((each) => each.copies)
  return atEach(accountsOf(sharer), ATTEMPTS, async (at, done) => {
    const here = { tags: at.tags, stored: await storedConsents(client, at) }
    const { at: from, consent: first } = copies[0]!
    const original = { tags: from.tags, stored: [first] }
    const target = grantee ? { grantee } : { consent: first.id }
    const [, matches] = matchTarget([original, here], target, client.nowMs())!
    const listed = here.stored.filter(
      ({ id, status }) =>
        status === 'active' && copies.some(({ consent }) => equalBytes(consent.id, id)),
    )
    for (const { id } of new Set([...matches!, ...listed])) {
      await revokeConsent(client, id, { account: at.account })
      done.push(id)
    }
  })
}
