/** Runs a study's checks for its steward, before she decides. Nothing is recorded or leaves the site. */
import type { Random } from '../../../../primitives/ports.ts'
import { createSigner } from '../../../../primitives/signature.ts'
import type { ReleaseCheck } from '../../client/model-types.ts'
import { alignEarlierModels, findCloseColumn } from './differences.ts'
import { guardTable } from './guard/guard-table.ts'
import { planAnalyses, toRefusal, type PlannedAnalysis, type SiteStudy } from './plan.ts'
import { modelSession, type History } from './session.ts'

type Verdict = Pick<ReleaseCheck, 'refusal' | 'possibleRefusal'>

export async function rehearseTable({ study, cohort, released }: SiteStudy): Promise<ReleaseCheck> {
  const verdict = await judge(guardTable(study, cohort.rows, released))
  return { patients: cohort.rows.size, withheld: 0, ...verdict }
}

export async function rehearseModels(site: SiteStudy, random: Random): Promise<ReleaseCheck[]> {
  const checks: ReleaseCheck[] = []
  for (const plan of await planAnalyses(site)) {
    const { analysis, eligible, rows, refusal } = plan
    const patients = refusal === undefined ? rows.size : eligible.size
    checks.push({
      ...(analysis.name !== undefined && { analysis: analysis.name }),
      patients,
      withheld: eligible.size - patients,
      ...(await foreseeFit(plan, random)),
    })
  }
  return checks
}

/** A single site can run the whole fit. One of several cannot know the totals that the fit checks. */
async function foreseeFit(plan: PlannedAnalysis, random: Random): Promise<Verdict> {
  const { analysis, rows, earlier, refusal } = plan
  if (refusal !== undefined) return { refusal }
  if (analysis.study.sites.length === 1) return judge(fitAlone(plan, random))
  const closeColumn = await findCloseColumn(analysis.study, rows, earlier)
  return closeColumn === undefined ? {} : { possibleRefusal: toRefusal(closeColumn) }
}

async function judge(check: Promise<void>): Promise<Verdict> {
  try {
    await check
    return {}
  } catch (error) {
    return { refusal: toRefusal(error) }
  }
}

/** Runs the site's session with itself under a throwaway key, and discards the result. */
async function fitAlone(
  { analysis, rows, flow, earlier }: PlannedAnalysis,
  random: Random,
): Promise<void> {
  const member = analysis.study.sites[0]!
  const signer = createSigner(random.bytes(32))
  const sites = [{ member, keys: [signer.publicKey] }]
  const party = {
    chain: random.bytes(32),
    request: random.bytes(32),
    member,
    signer,
    sites,
    random,
  }
  const history: History = {
    earlier: await alignEarlierModels(analysis.study, rows, earlier),
    reserve: () => Promise.resolve(true),
    release: () => undefined,
    record: () => Promise.resolve(),
    forgetValues: () => Promise.resolve(),
  }
  const data = { rows: [...rows.values()], incomplete: flow.incomplete, flow, history }
  const session = modelSession(party, analysis, data)
  let turn = await session.next()
  while (turn.done !== true) turn = await session.next([turn.value])
}
