/** Has the custodian build a study's rows for all patients who have not opted out. */
import type { Study } from '../client/study-types.ts'
import {
  ACCOUNTS_AT_ONCE,
  type BareRowsAnswer,
  type RowsAnswer,
} from '../../../custodian-api/messages/studies.ts'
import { groupsOf, oncePerPatient } from '../../../datasets/federated/merged-people.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { studyError } from '../datasets/errors.ts'
import { demandLevelFits, textWithout } from '../datasets/level.ts'
import type { Period } from '../datasets/outcome.ts'
import { dayOf } from '../datasets/series.ts'
import { tally, unreadFlag, type Tallies } from '../datasets/tallies.ts'
import { systemRandom } from '../../../host/system.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { RpcCustodySubjects } from '../../../primitives/rpc-types.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { uniformFromBytes } from '../../../privacy/dp/uniform.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { labellerOf } from '../../../gateway/core/labeller.ts'
import { optOutKey, studyFiles, studyOf, type OwnedText } from './stores.ts'

/** Keeps the document of a release within what gateways send each other. */
export const COHORT_MAX = 50_000

/** The second request lets the custodian prove consents while it reads the first one's charts. */
const REQUESTS_AT_ONCE = 2

export const secretUniform = uniformFromBytes(systemRandom.bytes)

export interface Cohort extends Pick<RowsAnswer, 'consenting' | 'cohort'> {
  /** Undefined if the custodian runs an earlier release. */
  readonly tallies: Tallies | undefined
}

interface CohortOptions {
  readonly request?: Uint8Array
  readonly rowsMax?: number
  /** For tallies that leave the site. */
  readonly floor?: number
}

/** Up to today. For a series, the last seven days. */
export const periodNow = ({ series }: Study): Period => ({
  since: series && dayOf(Date.now() - 6 * DAY_MS),
  until: dayOf(Date.now()),
})

export async function buildCohort(
  context: GatewayContext,
  offered: OwnedText,
  { since, until }: Period,
  { request, rowsMax = COHORT_MAX, floor }: CohortOptions = {},
): Promise<Cohort> {
  const state = remoteState(context.institution.client, 'final', { signal: context.signal })
  const optOuts = (await (await studyFiles(context, 'optOuts')).get(optOutKey(offered))) ?? []
  const optedOut = new Set((await groupsOf(state, optOuts.map(fromHex))).flat())
  const patients = (await listPatients(context)).filter((account) => !optedOut.has(account))
  const study = studyOf(offered)
  const unread = demandLevelFits(study, labellerOf(context))
  const text = unread.length > 0 ? textWithout(study, unread) : offered.offer.text
  const asked = { study: text, request: request ?? null, since: since ?? null, until }
  const batches = Array.from(
    { length: Math.ceil(patients.length / ACCOUNTS_AT_ONCE) },
    (_, at) => at,
  )
  const parts: (BareRowsAnswer & Partial<RowsAnswer>)[] = []
  let rows = 0
  await forEachBounded(batches, REQUESTS_AT_ONCE, async (at) => {
    context.signal.throwIfAborted()
    const accounts = patients.slice(at * ACCOUNTS_AT_ONCE, (at + 1) * ACCOUNTS_AT_ONCE).map(fromHex)
    const part = await context.institution.custodian.studyRows({ ...asked, accounts }).catch(unwrap)
    if (part.unreadable > 0)
      throw studyError('STUDY_RECORDS_UNREADABLE', "a consenting patient's records cannot be read")
    parts[at] = part
    rows += part.cohort.length
    if (rows > rowsMax)
      throw studyError('STUDY_COHORT_LARGE', `the cohort has more than ${rowsMax} patients`)
  })
  const outcomes = parts.flatMap((part) => part.outcomes ?? [])
  const { flags, ...counts } = tally(outcomes, floor)
  return {
    consenting: parts.reduce((sum, { consenting }) => sum + consenting, 0),
    cohort: await oncePerPatient(
      state,
      parts.flatMap(({ cohort }) => cohort),
    ),
    tallies: parts.every((part) => part.outcomes !== undefined)
      ? { ...counts, flags: [...flags, ...unread.map(unreadFlag)].toSorted() }
      : undefined,
  }
}

/** Unless the study is at fault, the custodian failed to reach its node, and may succeed later. */
function unwrap(error: unknown): never {
  if (!(error instanceof SteleError) || error.code !== 'CUSTODIAN_REFUSED') throw error
  const code = String(error.details['code'])
  const message = String(error.details['text'])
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
