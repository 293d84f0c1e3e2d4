/**
 * Adds a pack to each of several charts, under one signature from each holder (ADR 0122).
 *
 * Every item then runs through `registerPack`, so it meets the same rules and gets the same rows.
 * The receipt must tell a patient nothing about the others: the items emit no events, their results
 * are masked, and the cost shown is constant.
 */
import { equalBytes } from '../../primitives/bytes.ts'
import { chartsCalls, chartsEvents, signersOf } from '../../primitives/calls/charts/charts.ts'
import type { RegisterPackArgs } from '../../primitives/calls/charts/charts.ts'
import { newcomerId, type Newcomer } from '../../primitives/calls/charts/newcomers.ts'
import { hideResults, isRoundWellFormed, packsOf } from '../../primitives/calls/charts/rounds.ts'
import { roundReceiptBytes, type RoundArgs } from '../../primitives/calls/charts/rounds.ts'
import type { SignatureItem } from '../../primitives/signature.ts'
import { accounts } from '../identity/accounts.ts'
import { unclaimedAccount } from '../identity/unclaimed.ts'
import { nodes } from '../membership/tables.ts'
import { call, pass, type ApplyContext, type Call } from '../runtime/contract.ts'
import { COST } from '../runtime/cost.ts'
import type { Reader } from '../runtime/table.ts'
import { refuse } from './codes.ts'
import type { Appendix } from './log.ts'
import { subjectAlarmCounts } from './tables.ts'
import { backlogBytes, OWN_WORK, workToIndex } from './volumes/advance.ts'
import { isDivided } from './volumes/volumes.ts'

/** The holders' signatures. Those of unknown nodes are left out; the check refuses them. */
function roundProofs(
  reader: Reader,
  { chainId, member }: { readonly chainId: Uint8Array; readonly member: number },
  round: RoundArgs,
): SignatureItem[] {
  if (!isRoundWellFormed(round)) return []
  const items = packsOf(round)
  const shared = { member, threshold: round.threshold, packs: items.map(({ pack }) => pack) }
  return signersOf(round).flatMap(({ node, roots, keepsBlobs, signature }) => {
    const publicKey = reader.get(nodes, node)?.attestationKey
    if (publicKey === undefined) return []
    const message = roundReceiptBytes(chainId, { ...shared, roots, blobs: keepsBlobs ? items : [] })
    return [{ publicKey, message, signature }]
  })
}

/** An item's only signatures are those of the round, which its check has verified. */
const itemContext = (context: ApplyContext): ApplyContext => ({
  caller: context.caller,
  block: context.block,
  transactionId: context.transactionId,
  get: (table, ...key) => context.get(table, ...key),
  put: (table, key, value) => context.put(table, key, value),
  delete: (table, ...key) => context.delete(table, ...key),
  isClaimed: (key) => context.isClaimed(key),
  compared: (count) => context.compared(count),
  spent: () => context.spent(),
  annotate: (row) => context.annotate(row),
  verified: () => true,
  emit: () => {},
})

/** A waiting erasure has the check read the chart, and so does the backlog of a large one. */
const mayReadChart = (reader: Reader, subject: Uint8Array): boolean =>
  (reader.get(subjectAlarmCounts, subject) ?? 0) > 0 ||
  (isDivided(reader, subject) && backlogBytes(reader, subject) > 0)

/** Enrols the subject for `register`, and takes that back unless it registers her pack (ADR 0126). */
function withAccount(
  context: ApplyContext,
  subject: Uint8Array,
  newcomer: Newcomer | null,
  register: () => string,
): string {
  if (newcomer === null || context.get(accounts, subject) !== undefined) return register()
  const { caller, block } = context
  const isOwn = equalBytes(subject, newcomerId(block.chainId, caller.account, newcomer))
  // Whoever has seen the enrolment expire relies on it, and enrols the patient under another id.
  if (!isOwn || newcomer.validUntil < block.timeMs) return 'ALONE'
  context.put(accounts, [subject], unclaimedAccount(caller.member, newcomer.sealKey, block.height))
  const code = register()
  if (code !== 'OK') context.delete(accounts, subject)
  return code
}

export function registerRoundWith(packCall: Call<unknown, unknown>): Call<unknown, unknown> {
  const registerPack = packCall as Call<RegisterPackArgs, Appendix>

  /** One pack may fill most of a block. So after the first item, a costly one is left to go alone. */
  function register(context: ApplyContext, item: RegisterPackArgs, isFirst: boolean): string {
    const budget = (context.block.parameters.blockCostMax - OWN_WORK) >>> 1
    if (!isFirst && (context.spent() > budget || mayReadChart(context, item.subject)))
      return 'ALONE'
    const checked = registerPack.check(context, item)
    if ('code' in checked) return checked.code
    if (!isFirst && workToIndex(context, checked.prepared) > budget - context.spent())
      return 'ALONE'
    registerPack.apply(context, item, checked.prepared)
    return 'OK'
  }

  return call({
    args: chartsCalls.registerRound,
    shownCost: COST.transaction,
    proofs: roundProofs,
    check(context, round) {
      const { kind, member } = context.caller
      if (kind !== 'institution') return refuse('NOT_CUSTODIAN')
      if (!isRoundWellFormed(round)) return refuse('PACK_INVALID')
      const proofs = roundProofs(context, { chainId: context.block.chainId, member }, round)
      const isSigned =
        proofs.length > 0 &&
        proofs.length === signersOf(round).length &&
        proofs.every((proof) => context.verified(proof))
      return isSigned ? pass(undefined) : refuse('DEALING_INVALID')
    },
    apply(context, round) {
      const inner = itemContext(context)
      const codes = packsOf(round).map((item, at) =>
        withAccount(inner, item.subject, round.items.newcomer[at]!, () =>
          register(inner, item, at === 0),
        ),
      )
      context.emit('round', chartsEvents.round, { results: hideResults(round, codes) })
    },
  })
}
