/** Has the custodian build a study's rows for all patients who have not opted out. */
import { ACCOUNTS_AT_ONCE, type RowsAnswer } from '../../custodian/studies/messages.ts'
import { groupsOf, oncePerPatient } from '../../datasets/federated/merged-people.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { studyError } from '../../datasets/studies/errors.ts'
import type { Period } from '../../datasets/studies/row.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import type { RpcCustodySubjects } from '../../primitives/rpc-types.ts'
import type { GatewayContext } from '../core/context.ts'
import { optOutKey, studyFiles, type Offered } from './stores.ts'

/** Keeps the document of a release within what gateways send each other. */
export const COHORT_MAX = 50_000

export async function buildCohort(
  context: GatewayContext,
  offered: Offered,
  { since, until }: Period,
  request?: Uint8Array,
): Promise<Pick<RowsAnswer, 'consenting' | 'cohort'>> {
  const state = remoteState(context.institution.client, 'final', { signal: context.signal })
  const optOuts = (await (await studyFiles(context, 'optOuts')).get(optOutKey(offered))) ?? []
  const optedOut = new Set((await groupsOf(state, optOuts.map(fromHex))).flat())
  const patients = (await listPatients(context)).filter((account) => !optedOut.has(account))
  const asked = { study: offered.offer.text, request: request ?? null, since: since ?? null, until }
  const all = { consenting: 0, cohort: [] as RowsAnswer['cohort'] }
  for (let at = 0; at < patients.length; at += ACCOUNTS_AT_ONCE) {
    context.signal.throwIfAborted()
    const accounts = patients.slice(at, at + ACCOUNTS_AT_ONCE).map((account) => fromHex(account))
    const part = await context.institution.door.studyRows({ ...asked, accounts }).catch(unwrap)
    if (part.unreadable > 0)
      throw studyError('STUDY_RECORDS_UNREADABLE', "a consenting patient's records cannot be read")
    all.consenting += part.consenting
    all.cohort.push(...part.cohort)
    if (all.cohort.length > COHORT_MAX)
      throw studyError('STUDY_COHORT_LARGE', `the cohort has more than ${COHORT_MAX} patients`)
  }
  return { ...all, cohort: await oncePerPatient(state, all.cohort) }
}

/** Unless the study is at fault, the custodian failed to reach its node, and may succeed later. */
function unwrap(error: unknown): never {
  if (!(error instanceof SteleError) || error.code !== 'CUSTODIAN_REFUSED') throw error
  const [code, message] = [String(error.details['code']), String(error.details['text'])]
  throw new SteleError({ code, message, retryable: !code.startsWith('STUDY_'), cause: error })
}

async function listPatients({ institution, signal }: GatewayContext): Promise<string[]> {
  const accounts = new Set<string>()
  for (let from: RpcCustodySubjects['next'] | undefined; from !== null;) {
    const params = from === undefined ? {} : { from }
    const page: RpcCustodySubjects = await institution.client.callSigned(
      'custody_subjects',
      params,
      { signal },
    )
    for (const account of page.items) accounts.add(account)
    from = page.next
  }
  return [...accounts]
}
