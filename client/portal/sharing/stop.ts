/** Ends a group of consents at all of a patient's hospitals. */
import { equalBytes } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { liftLimits } from '../../actions/directives.ts'
import { outcomeOf, revokeFound } from '../../charts/revoke-found.ts'
import { attempt } from '../../charts/own-accounts.ts'
import { storedConsents } from '../../directives/stored.ts'
import { linkedTo, matchTarget } from '../../directives/targets.ts'
import {
  accountsOf,
  atEach,
  type HospitalOutcome,
  type Sharer,
  type SharerAccount,
} from './accounts.ts'
import type { SharingGroup } from './list.ts'

/** It reads each account again, so it also ends consents that the group's listing did not show. */
export function stopSharing(sharer: Sharer, group: SharingGroup): Promise<HospitalOutcome[]> {
  const { client } = sharer
  const { grantee } = group
  const copies = group.terms.flatMap((each) => each.copies)
  const find = async (at: SharerAccount): Promise<Uint8Array[]> => {
    const here = { tags: at.tags, stored: await storedConsents(client, at) }
    const { at: from, consent: first } = copies[0]!
    const original = { tags: from.tags, stored: [first] }
    const target = grantee ? { grantee } : { consent: first.id }
    const linked = await linkedTo(client, [{ ...here, account: at.account }], target)
    const [, matches] = matchTarget([original, here], target, client.nowMs(), linked)!
    const listed = here.stored.filter(
      ({ id, status, keepsLimits }) =>
        (status === 'active' || (keepsLimits && group.effect === 'deny')) &&
        copies.some(({ consent }) => equalBytes(consent.id, id)),
    )
    return [...new Set([...matches!, ...listed])].map(({ id }) => id)
  }
  return Promise.all(
    accountsOf(sharer).map(async (at) => {
      const found = await attempt(() => find(at), {})
      if (found instanceof SteleError) return outcomeOf(at, [], found)
      return revokeFound(client, at.account, { ...outcomeOf(at, found), account: at.patient }, {})
    }),
  )
}

/** Ends the limits of a group in `Sharing.stopped`, which can open records. */
export function liftSharingLimits(
  { client }: Sharer,
  group: SharingGroup,
): Promise<HospitalOutcome[]> {
  const copies = group.terms.flatMap((each) => each.copies)
  return atEach([...new Set(copies.map(({ at }) => at))], 3, async (at, done) => {
    for (const { consent } of copies.filter((each) => each.at === at)) {
      await liftLimits(client, consent.id, { account: at.account, patient: at.patient })
      done.push(consent.id)
    }
  })
}
