/** Asks a study's sites for the noisy size of its cohort, and adds their answers up. */
import type { CohortCount } from '../client/count-types.ts'
import { totalCount, type SiteCount } from '../datasets/count.ts'
import { stepsOf } from '../datasets/criteria.ts'
import { demandLevelFits } from '../datasets/level.ts'
import { dayOf } from '../datasets/series.ts'
import { unreadWarnings } from '../datasets/unread.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { labellerOf } from '../../../gateway/core/labeller.ts'
import { Refusal } from '../../../gateway/core/refusal.ts'
import type { Signer } from '../../../gateway/core/signatures.ts'
import { institutionNames } from './studies-contract.ts'
import { checkedStudy } from './requests.ts'
import { postStep } from './run.ts'
import { demandMayCount } from './site-count.ts'

/** A site that fails ends the count. The other sites answer a repeat for free. */
export async function countCohort(
  context: GatewayContext,
  signer: Signer,
  text: string,
): Promise<CohortCount> {
  const study = checkedStudy(context, text, false)
  const requester = toHex(signer.account)
  await demandMayCount(context, study, { member: context.institution.member, requester })
  const nameOf = await institutionNames(context)
  const body = Buffer.from(JSON.stringify({ requester, text: JSON.stringify(study) }))

  async function ask(member: number): Promise<SiteCount> {
    try {
      for (;;) {
        const { value } = await postStep(context, member, 'count', body, context.signal)
        if (value === undefined) continue
        if (value.cells.length === stepsOf(study).length + 1) return value
        throw new Refusal(422, 'STUDY_TERMS_DIFFER', 'the gateway counted other criteria')
      }
    } catch (error) {
      if (!(error instanceof SteleError)) throw error
      const status = error.retryable ? 503 : 422
      throw new Refusal(status, error.code, `at ${nameOf(member)}, ${error.message}`)
    }
  }

  const answers = await Promise.all(study.sites.map(ask))
  const sites = study.sites.map((member, at) => {
    const { epsilon, countsLeft } = answers[at]!
    return { member, name: nameOf(member), epsilon, countsLeft }
  })
  const total = totalCount(study, answers)
  const unread = unreadWarnings(study, demandLevelFits(study, labellerOf(context)))
  return { day: dayOf(Date.now()), ...total, warnings: [...unread, ...total.warnings], sites }
}
