/** Tells the ledger which refusals a wallet has signed for each of its merged accounts. */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { isRefusal } from '../../primitives/calls/directives/directives.ts'
import { getMergeStatus } from '../actions/on-demand.ts'
import { sendAndWait } from '../actions/wait-for-receipt.ts'
import type { Client } from '../create-client.ts'
import { splitIncluded } from './included.ts'
import { isCurrent, meansTheSame, storedDirectives, translated } from './stored.ts'
import type { PatientAccount, StoredConsent } from './stored.ts'

const versionOf = ({ id, version }: StoredConsent) => ({ id, version })

/** A refusal of one of `held` that has an exact copy at `at` stops closing all of that account. */
export async function restateRefusals(
  client: Client,
  at: PatientAccount,
  held: readonly PatientAccount[],
): Promise<void> {
  const own = held.filter(({ patient, account }) => equalBytes(patient, account.id))
  if (!own.some((each) => each !== at && each.member === at.member)) return
  const signed = { account: at.account, consistency: 'linearizable' } as const
  const { merged = [], inherited } = await getMergeStatus(client, at.patient, signed)
  if (inherited === 0) return
  const nowMs = client.nowMs()
  const refusalsAt = async (place: PatientAccount): Promise<StoredConsent[]> =>
    (await storedDirectives(client, place)).filter(
      (each) => isCurrent(each, nowMs) && isRefusal(each.terms),
    )
  const copies = (await refusalsAt(at)).filter(({ author }) => equalBytes(author, at.patient))
  for (const from of own.filter((each) => each !== at && merged.includes(toHex(each.patient)))) {
    const items = (await refusalsAt(from)).flatMap((refusal) => {
      const terms = translated(splitIncluded(refusal.terms).base, from.tags, at.tags)
      const copy =
        terms && copies.find((each) => meansTheSame(splitIncluded(each.terms).base, terms, nowMs))
      return copy ? [{ refusal: versionOf(refusal), copy: versionOf(copy) }] : []
    })
    const call = { contract: 'identity', call: 'restateRefusals', args: { items } } as const
    if (items.length > 0) await sendAndWait(client, call, { account: from.account })
  }
}
