/**
 * Asks the ledger for its access decision on one page of a chart, and works out where the next page
 * begins. A large chart is divided into volumes, which are requested one at a time.
 */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import type { ChartRequest } from '../../primitives/calls/charts/chart-requests.ts'
import { localPurposeId } from '../../primitives/calls/directives/directives.ts'
import { firstHalf } from '../../primitives/calls/charts/pack-labels.ts'
import { SteleError } from '../../primitives/error.ts'
import { detailsHash } from '../../privacy/audit-details.ts'
import { createSealKeyPair, type SealKeyPair } from '../../privacy/seal.ts'
import { checkAuditors, decisionOf, depositDetails, openedOf } from '../actions/request-access.ts'
import type { ChartCursor, ChartDecision, ChartRequestInput } from './request-types.ts'
import type { SendOptions } from '../actions/send-transaction.ts'
import { sendAndWait } from '../actions/wait-for-receipt.ts'
import type { WaitOptions } from '../actions/wait-for-receipt.ts'
import { signedOf } from '../charts/sources.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { isOutage } from '../transports/outage.ts'
import { invalidCall } from '../invalid.ts'
import { explainMissingVote, resultOf } from '../failed-call.ts'
import { outageOf } from '../outage/marks.ts'
import { nextVolume, type OnAccounts } from './next-volume.ts'

/** The cursor at the beginning of a volume. Its empty pack id means that nothing was read yet. */
export const START = { pack: new Uint8Array(0), slot: 0 }
/** Stands in if no volume has a permitted entry. The request opens nothing, but is still audited. */
const NO_VOLUME = new Uint8Array(32)

/**
 * Asks a node which volume to request first. A node that cannot tell, such as one of an earlier
 * release, does no harm: a request without a volume gets the whole chart or is refused. Only then
 * does `failure` matter.
 */
async function firstVolume(
  client: Client,
  args: ChartRequest,
  signed: SignedOptions,
  onAccounts: OnAccounts | undefined,
): Promise<{ readonly volume?: Uint8Array | undefined; readonly failure?: SteleError }> {
  if (args.selection.keys.length > 0) return {}
  try {
    const volume = await nextVolume(client, args, undefined, signed, onAccounts)
    return { volume: volume === null ? NO_VOLUME : volume }
  } catch (failure) {
    if (signed.signal?.aborted === true || !(failure instanceof SteleError)) throw failure
    if (isOutage(failure)) throw failure
    return { failure }
  }
}

/**
 * Returns the start of the next volume, or null after the last. It is called after the decision, so
 * that a record which a correction has moved to a later volume is not missed.
 */
async function afterVolume(...asked: Parameters<typeof nextVolume>): Promise<ChartCursor | null> {
  const volume = await nextVolume(...asked)
  // Without a volume, the reader's right may have ended. The reading is not complete then, so it
  // gets another page, on which the ledger must say so.
  return volume === null ? null : { ...START, ...(volume && { volume }) }
}

/** Builds the arguments of the ledger call, with the reader's key pair and the salt of its details. */
export function buildRequest(
  client: Client,
  input: ChartRequestInput,
): { args: ChartRequest; readerKeys: SealKeyPair; salt: Uint8Array } {
  const {
    subject,
    purpose,
    details,
    action = 'read',
    capacity = 'self',
    localPurpose: local,
    after,
  } = input
  const {
    part = action === 'query' ? 'descriptor' : 'body',
    readerKeys = createSealKeyPair(client.random),
  } = input
  // On the ledger an empty list selects everything, so an empty list of the caller's is refused.
  for (const path of ['classes', 'records'] as const) {
    if (input[path]?.length === 0) throw invalidCall(path, 'must not be empty')
  }
  const salt = client.random.bytes(32)
  // A cursor with an empty pack id is the start of a volume.
  const selection = {
    classes: [...(input.classes ?? [])],
    keys: (input.records ?? []).map(firstHalf),
    changedAfter: BigInt(input.changedAfter ?? 0),
    after: after?.pack.length ? { pack: after.pack, slot: after.slot } : null,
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
  return { args, readerKeys, salt }
}

/**
 * Requests one page and waits until the decision is final. The caller must then run `deposit`, also
 * for a denial, to store the request's details for the audit trail. No key share is released before.
 */
export async function decideChart(
  client: Client,
  input: ChartRequestInput,
  options: SendOptions & WaitOptions,
  onAccounts?: OnAccounts,
): Promise<{ readonly decided: ChartDecision; deposit(): Promise<void> }> {
  const outage = outageOf(client)
  // The custodian deposits the details of such a read, once the network is back.
  if (outage !== undefined)
    return {
      decided: await outage.decide(client, input, options, onAccounts),
      deposit: async () => {},
    }
  checkAuditors(input)
  const { args, readerKeys, salt } = buildRequest(client, input)
  const { after } = input
  const signed = signedOf(options)
  const { volume, failure } = after
    ? { volume: after.volume }
    : await firstVolume(client, args, signed, onAccounts)
  const untilFinal = { ...options, until: 'final' } as const
  const sending = volume
    ? sendAndWait(
        client,
        { contract: 'access', call: 'requestVolume', args: { request: args, volume } },
        untilFinal,
      )
    : sendAndWait(client, { contract: 'access', call: 'requestChart', args }, untilFinal)
  const receipt = await sending.catch((error: unknown) => {
    // If the chart needed a volume, the real cause is why no node could name one.
    const lackedVolume = resultOf(error) === 'CHART_IN_VOLUMES' && failure !== undefined
    return explainMissingVote(lackedVolume ? failure : error)
  })
  const decision = decisionOf(receipt)
  const opened = openedOf(receipt)
  if (opened === undefined || !equalBytes(decision.request, receipt.id)) {
    throw clientError('CLIENT_PROOF_MISMATCH', { details: { asked: toHex(receipt.id) } })
  }
  const lastPackOfPage = opened.more ? opened.packs.at(-1) : undefined
  const deposit = (): Promise<void> =>
    depositDetails(client, decision, receipt, salt, input, options)
  // The next page goes on after this page's last entry, or else starts the next volume.
  const hasReadVolume =
    volume !== undefined && volume !== NO_VOLUME && decision.decision === 'permit'
  let next: ChartCursor | null = null
  if (lastPackOfPage !== undefined)
    next = {
      pack: lastPackOfPage.pack,
      slot: lastPackOfPage.slots.at(-1)!,
      ...(volume && { volume }),
    }
  else if (hasReadVolume) {
    const previous = { volume, decidedAt: receipt.height }
    next = await afterVolume(client, args, previous, signed).catch(async (error: unknown) => {
      await deposit()
      throw error
    })
  }
  return { decided: { request: receipt.id, decision, receipt, readerKeys, opened, next }, deposit }
}
