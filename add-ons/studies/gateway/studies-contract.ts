/** The reads and writes on the ledger that the coordinator and the sites share. */
import { getDirectories } from '../../../client/actions/staff/get-directories.ts'
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import { causeOf } from '../../../client/failed-call.ts'
import { datasets, datasetVersions } from '../../../contracts/anonymization/tables.ts'
import type { Reader } from '../../../contracts/index.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { studyTerms, type Offer } from '../datasets/definition.ts'
import { studyError } from '../datasets/errors.ts'
import { equalBytes, fromHex } from '../../../primitives/bytes.ts'
import { datasetTerms } from '../../../primitives/calls/anonymization.ts'
import { encode } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { studyOf } from './stores.ts'

interface Identified {
  readonly id: string
  readonly offer: Offer
}

export const readLedger = <T>(context: GatewayContext, read: (reader: Reader) => T): Promise<T> =>
  remoteState(context.institution.client, 'final').read(read)

/** For what another institution has just written. Throws a retryable error if it is not there yet. */
export async function awaitLedger<T>(
  { institution }: GatewayContext,
  read: (reader: Reader) => T | undefined,
): Promise<T> {
  const found = await remoteState(institution.client, 'final').soon(read)
  if (found !== undefined) return found
  const message = 'the node does not have the previous step yet'
  throw new SteleError({ code: 'DATASET_NOT_FOUND', message, retryable: true })
}

/** Sends what an earlier attempt may have sent already. The contract says so with one of `done`. */
export async function sendOnce(sending: Promise<unknown>, ...done: string[]): Promise<void> {
  try {
    await sending
  } catch (error) {
    if (!done.includes(causeOf(error) ?? '')) throw error
  }
}

export async function defineVersion(
  context: GatewayContext,
  requested: Identified,
  version: number,
): Promise<void> {
  const dataset = fromHex(requested.id)
  const head = await readLedger(context, (reader) => reader.get(datasets, dataset))
  if ((head?.latest ?? 0) >= version) return
  const terms = studyTerms(studyOf(requested), requested.offer.owner)
  const args = { dataset, version, terms }
  const call = { contract: 'anonymization', call: 'define', args } as const
  await sendOnce(sendAndWait(context.institution.client, call), 'DATASET_VERSION_NOT_NEXT')
}

/** The owner could define other terms than the steward approved. */
export async function demandApprovedTerms(
  context: GatewayContext,
  offered: Identified,
  version: number,
): Promise<void> {
  const dataset = fromHex(offered.id)
  const terms = await awaitLedger(context, (reader) =>
    reader.get(datasetVersions, dataset, version),
  )
  const head = await awaitLedger(context, (reader) => reader.get(datasets, dataset))
  const { owner } = offered.offer
  const approved = encode(datasetTerms, studyTerms(studyOf(offered), owner))
  if (head.owner !== owner || !equalBytes(encode(datasetTerms, terms), approved))
    throw studyError('STUDY_TERMS_DIFFER', 'the terms on the ledger are not the approved ones')
}

export async function institutionNames({
  institution: { client },
  signal,
}: GatewayContext): Promise<(member: number) => string> {
  const published = await getDirectories(client, { accounts: [], signal })
  return (member) => published.find((each) => each.member === member)?.name ?? `Member ${member}`
}
