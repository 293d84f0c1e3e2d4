/** The decision on one page of a chart, apart from the deposit of its details. */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { localPurposeId } from '../../primitives/calls/directives.ts'
import { firstHalf } from '../../primitives/calls/pack-labels.ts'
import { SteleError } from '../../primitives/error.ts'
import { detailsHash } from '../../privacy/audit-details.ts'
import { createSealKeyPair } from '../../privacy/seal.ts'
import { checkAuditors, decisionOf, depositDetails, openedOf } from '../actions/request-access.ts'
import type { ChartDecision, ChartRequestInput } from '../actions/request-chart.ts'
import type { SendOptions } from '../actions/send-transaction.ts'
import { sendAndWait } from '../actions/wait-for-receipt.ts'
import type { WaitOptions } from '../actions/wait-for-receipt.ts'
import type { Client } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { resultOf } from '../failed-call.ts'

/** The caller must run `deposit`, also for a denial. No key share is released before it. */
export async function decideChart(
  client: Client,
  input: ChartRequestInput,
  options: SendOptions & WaitOptions,
): Promise<{ readonly decided: ChartDecision; deposit(): Promise<void> }> {
  checkAuditors(input)
  const {
    subject,
    purpose,
    details,
    action = 'read',
    capacity = 'self',
    localPurpose: local,
  } = input
  const {
    part = action === 'query' ? 'descriptor' : 'body',
    readerKeys = createSealKeyPair(client.random),
  } = input
  // On the ledger an empty list selects everything.
  for (const path of ['classes', 'records'] as const) {
    if (input[path]?.length === 0)
      throw clientError('CLIENT_CALL_INVALID', { details: { path, rule: 'must not be empty' } })
  }
  const salt = client.random.bytes(32)
  const selection = {
    classes: [...(input.classes ?? [])],
    keys: (input.records ?? []).map(firstHalf),
    changedAfter: BigInt(input.changedAfter ?? 0),
    after: input.after ?? null,
  }
  const readerKey = readerKeys.publicKey
  const args = {
    subject,
    selection,
    part,
    action,
    purpose,
    localPurpose: local === undefined ? null : localPurposeId(local.system, local.code),
    capacity,
    readerKey,
    detailsHash: detailsHash(salt, details),
  }
  const receipt = await sendAndWait(
    client,
    { contract: 'access', call: 'requestChart', args },
    { ...options, until: 'final' },
  ).catch(explainMissingVote)
  const [decision, opened] = [decisionOf(receipt), openedOf(receipt)]
  if (opened === undefined || !equalBytes(decision.request, receipt.id)) {
    throw clientError('CLIENT_PROOF_MISMATCH', { details: { asked: toHex(receipt.id) } })
  }
  const last = opened.more ? opened.packs.at(-1) : undefined
  const next = last === undefined ? null : { pack: last.pack, slot: last.slots.at(-1)! }
  return {
    decided: { request: receipt.id, decision, receipt, readerKeys, opened, next },
    deposit: () => depositDetails(client, decision, receipt, salt, input, options),
  }
}

/** Under protocol 1 the contract only says that it does not know the call. */
export function explainMissingVote(cause: unknown): never {
  if (resultOf(cause) !== 'CALL_UNKNOWN') throw cause
  throw new SteleError({
    code: 'UPGRADE_VOTE_MISSING',
    message:
      'this network has not switched to charts yet; its members must vote with `stele member upgrade`',
    cause,
  })
}
