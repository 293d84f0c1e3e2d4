/** A site's answer to a cohort count. It needs no approval, so noise and a budget protect it. */
import type { Study } from '../client/study-types.ts'
import { certifiedFacts, policyAllows } from '../../../contracts/access/policy.ts'
import { readAccount } from '../../../contracts/identity/accounts.ts'
import type { Reader } from '../../../contracts/index.ts'
import { protocolAt } from '../../../contracts/membership/protocol.ts'
import { parameters } from '../../../contracts/membership/tables.ts'
import { policyJudge } from '../../../contracts/policy/judge.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { cohortOnly, withNoise, type SiteCount } from '../datasets/count.ts'
import { stepsOf } from '../datasets/criteria.ts'
import { studyError } from '../datasets/errors.ts'
import { demandLevelFits } from '../datasets/level.ts'
import type { Period } from '../datasets/outcome.ts'
import { fromHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { NO_END } from '../../../primitives/calls/directives/directives.ts'
import { sha256Hex } from '../../../primitives/hash.ts'
import { POLICY_PROTOCOL } from '../../../primitives/protocol.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { labellerOf } from '../../../gateway/core/labeller.ts'
import { NO_PATIENTS } from '../../../gateway/core/lifetime.ts'
import { ppmOf, PrivacyBudget, type Spent } from '../../../gateway/core/privacy-budget.ts'
import { buildCohort, periodNow, secretUniform } from './cohort.ts'
import { parseSentStudy } from './sent-study.ts'
import type { ParamsOf } from './steps.ts'
import { studyFiles } from './stores.ts'

interface Asker {
  readonly member: number
  /** The researcher's account, in hex. */
  readonly requester: string
}

/** The rule by which the ledger admits the request for a study. */
export function mayRequest(
  reader: Reader,
  timeMs: bigint,
  { member, requester: id }: Asker,
  purpose: Study['purpose'],
): boolean {
  const requester = fromHex(id)
  const account = readAccount(reader, requester)
  if (account?.suspended !== false || account.member !== member) return false
  const sources = { reader, timeMs, parameters: reader.get(parameters)! }
  if (protocolAt(reader, NO_END) < POLICY_PROTOCOL) {
    const facts = certifiedFacts(reader, requester, member, timeMs)
    return policyAllows(sources.parameters.policy, purpose, facts)
  }
  const use = { requester, action: 'export', purpose, emergency: false, custodian: member } as const
  return policyJudge(sources, use).on('research', 'N').allowed
}

export async function demandMayCount(
  context: GatewayContext,
  study: Study,
  asker: Asker,
): Promise<void> {
  if (study.privacy.confidentiality !== 'N')
    throw studyError(
      'STUDY_INVALID',
      'a count needs privacy.confidentiality N, because sensitive records are read only after a steward has approved',
    )
  demandLevelFits(study, labellerOf(context))
  const state = remoteState(context.institution.client, 'linearizable', { signal: context.signal })
  const isAllowed = await state.read((reader) =>
    mayRequest(reader, state.notBefore(Date.now()), asker, study.purpose),
  )
  if (!isAllowed)
    throw studyError('STUDY_DENIED', "the consortium's policy does not allow this role and purpose")
}

export async function count(
  context: GatewayContext,
  member: number,
  { requester, text }: ParamsOf<'count'>,
): Promise<SiteCount> {
  const study = parseSentStudy(text)
  if (!study.sites.includes(context.institution.member))
    throw studyError('STUDY_INVALID', 'the study is not for this institution')
  await demandMayCount(context, study, { member, requester })
  const period = periodNow(study)
  return releaseCount(context, { member, study, period }, async (counted) => {
    const offered = { offer: { owner: member, text: JSON.stringify(counted) } }
    // No limit on the size, because the refusal would tell a count without noise.
    const { cohort, tallies } = await buildCohort(context, offered, period, { rowsMax: Infinity })
    if (tallies === undefined)
      throw studyError('STUDY_TERMS_DIFFER', 'the custodian must be upgraded before it can count')
    return [...stepsOf(study).map((step) => tallies.removed.get(step) ?? 0), cohort.length]
  })
}

/**
 * Charges for a question, and then counts. Each patient is in one cell of `exactCells`. A repeat
 * gets the stored answer even if the records have changed, since a new charge would show that.
 */
export async function releaseCount(
  context: GatewayContext,
  asked: { readonly member: number; readonly study: Study; readonly period: Period },
  exactCells: (counted: Study) => Promise<number[]>,
): Promise<SiteCount> {
  const { member, study, period } = asked
  const { epsilon, memberBudget, totalBudget } = context.config.cohortCounts
  if (totalBudget === 0) {
    const message = 'counts are off; the site can turn them on with cohortCounts.totalBudget'
    throw studyError('STUDY_BUDGET_SPENT', message)
  }
  const counted = cohortOnly(study)
  const { purpose, cohort, codeSets, columns } = counted
  const identity = [member, epsilon, period, purpose, cohort, codeSets, columns]
  const question = sha256Hex(utf8Bytes(JSON.stringify(identity)))
  const budget = budgetOf(context)
  const limits = { epsilon, clientBudget: memberBudget, totalBudget }
  const memberLeft = await budget.charge(limits, { client: `member ${member}`, question })
  const totalLeft = await budget.withState(async ({ total }) => ppmOf(totalBudget) - total)
  const countsLeft = Math.max(0, Math.floor(Math.min(memberLeft, totalLeft) / ppmOf(epsilon)))

  const answers = await studyFiles(context, 'counts')
  return answers.exclusive(question, async () => {
    const stored = await answers.get(question)
    const cells = stored ?? withNoise(await exactCells(counted), epsilon, secretUniform)
    if (stored === undefined) await answers.put(question, cells)
    return { cells, epsilon, countsLeft }
  })
}

function budgetOf(context: GatewayContext): PrivacyBudget {
  const refusal = (spent: 'client' | 'total'): Error => {
    const [whose, key] = spent === 'client' ? ["your institution's", 'member'] : ['the', 'total']
    const message = `${whose} privacy budget for counts is spent; only the site can raise cohortCounts.${key}Budget`
    return studyError('STUDY_BUDGET_SPENT', message)
  }
  const empty = (): Spent => ({ total: 0, clients: {} })
  return new PrivacyBudget(
    { name: 'studies-budget', lifetime: NO_PATIENTS, empty, refusal },
    context,
  )
}
