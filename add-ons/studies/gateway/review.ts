/** Tells a steward what a study would use and reveal, and whether her site would refuse it. */
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { systemRandom } from '../../../host/system.ts'
import type { EarlierResult } from '../client/model-types.ts'
import type { StudyRisk } from '../client/study-types.ts'
import { dataWarnings } from '../datasets/findings.ts'
import { countShared, type PatientSet } from '../datasets/models/guard/released.ts'
import type { SiteStudy } from '../datasets/models/plan.ts'
import { rehearseModels, rehearseTable } from '../datasets/models/rehearse.ts'
import { modelRisk } from '../datasets/models/risk.ts'
import { riskOf } from '../datasets/risk.ts'
import { listOffers } from './approvals.ts'
import { buildCohort, periodNow } from './cohort.ts'
import { readSiteStudy } from './model-patients.ts'
import { studyOf, type Offered } from './stores.ts'

/** Only a steward of this site may see the answer, since a refusal tells a fact about a patient. */
export async function assessRisk(context: GatewayContext, offered: Offered): Promise<StudyRisk> {
  const study = studyOf(offered)
  const built = await buildCohort(context, offered, periodNow(study))
  const { consenting, cohort, tallies } = built
  const rows = cohort.map(({ row }) => row)
  const risk = study.model ? modelRisk(study, consenting, rows) : riskOf(study, consenting, rows)
  const warnings = [...risk.warnings, ...(tallies ? dataWarnings(study, tallies.flags) : [])]
  // A weekly count has noise, so it is not compared with other results.
  if (study.series !== undefined) return { ...risk, warnings }

  const site = await readSiteStudy(context, offered, built)
  const checks = study.model
    ? await rehearseModels(site, systemRandom)
    : [await rehearseTable(site)]
  const earlier = listEarlierResults(await listOffers(context), site)
  return { ...risk, warnings, checks, earlier }
}

function listEarlierResults(
  offers: readonly Offered[],
  { cohort, released }: SiteStudy,
): EarlierResult[] {
  const present = new Set(cohort.rows.keys())
  const describe = (offered: Offered, patients: PatientSet): Omit<EarlierResult, 'kind'> => ({
    id: offered.id,
    name: studyOf(offered).name,
    patients: patients.size,
    shared: countShared(patients, present),
  })
  const results: EarlierResult[] = []
  for (const offered of offers) {
    for (const { studyId, analysis, patients } of released.models) {
      if (studyId !== offered.id) continue
      results.push({ ...describe(offered, patients), kind: 'model', ...(analysis && { analysis }) })
    }
    for (const { release, patients } of released.tables) {
      if (!offered.releases.includes(release)) continue
      results.push({ ...describe(offered, patients), kind: 'table' })
    }
  }
  return results.filter(({ shared }) => shared > 0).toSorted((a, b) => b.shared - a.shared)
}
