/** Decides which of a site's patients a result may use. */
import { definitionForm } from '../../../contracts/anonymization/definition-forms.ts'
import { groupsOf } from '../../../datasets/federated/merged-people.ts'
import { findWillingAccounts, type KeptFile } from '../../../datasets/federated/selection.ts'
import { openRequest, useNow } from '../../../datasets/federated/steps.ts'
import { guardTable } from '../datasets/models/guard/guard-table.ts'
import { hashPatients } from '../datasets/models/guard/guard-analysis.ts'
import { planAnalyses, type SiteStudy } from '../datasets/models/plan.ts'
import { remoteState, type RemoteState } from '../../../datasets/remote-state.ts'
import { definitionOf } from '../datasets/definition.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import type { Cohort } from './cohort.ts'
import { readReleased, type PresentAccounts } from './released-results.ts'
import { optOutKey, studyFiles, studyOf, type Offered, type SelectedAnalysis } from './stores.ts'

/** Puts a study's cohort beside all that the site has released. */
export async function readSiteStudy(
  context: GatewayContext,
  offered: Offered,
  { consenting, cohort }: Cohort,
): Promise<SiteStudy> {
  const state = remoteState(context.institution.client, 'final', { signal: context.signal })
  const accounts = cohort.map(({ person }) => person.account)
  const released = await readReleased(context, await readPresentAccounts(state, accounts))
  const rows = new Map(cohort.map(({ person, row }) => [toHex(person.account), row]))
  return { studyId: offered.id, study: studyOf(offered), cohort: { consenting, rows }, released }
}

async function readPresentAccounts(
  state: RemoteState,
  accounts: readonly Uint8Array[],
): Promise<PresentAccounts> {
  const presentAccounts = new Map<string, string>()
  for (const [at, group] of (await groupsOf(state, accounts)).entries())
    for (const merged of group) presentAccounts.set(merged, toHex(accounts[at]!))
  return presentAccounts
}

/**
 * Returns the patients that a table or any analysis will use, and throws if the table or the main
 * model is refused. They are compared with earlier results now, before the ledger shows their number.
 */
export async function usablePatients(
  context: GatewayContext,
  offered: Offered,
  built: Cohort,
): Promise<{ readonly used: Cohort['cohort']; readonly analyses?: SelectedAnalysis[] }> {
  const site = await readSiteStudy(context, offered, built)
  if (site.study.model === undefined) {
    await guardTable(site.study, site.cohort.rows, site.released)
    return { used: built.cohort }
  }
  const plans = await planAnalyses(site)
  const mainRefusal = plans[0]!.refusal
  if (mainRefusal !== undefined) throw new SteleError(mainRefusal)
  const analyses = plans.map(({ rows, eligible, flow, refusal }) => ({
    accounts: [...rows.keys()],
    eligibleHash: hashPatients(eligible),
    flow,
    refusal,
  }))
  const accounts = new Set(analyses.flatMap((analysis) => analysis.accounts))
  const used = built.cohort.filter(({ person }) => accounts.has(toHex(person.account)))
  return { used, analyses }
}

/** Rows can wait for days for another site, so consents and opt-outs are checked again. */
export async function stillWilling(
  context: GatewayContext,
  offered: Offered,
  { request, persons }: KeptFile,
): Promise<PresentAccounts> {
  const { client, member } = context.institution
  const state = remoteState(client, 'final', { signal: context.signal })
  const open = await openRequest(state, request, definitionForm(definitionOf(studyOf(offered))))
  const willing = await findWillingAccounts(state, persons, await useNow(client, open, member))
  const accounts = persons.map(({ account }) => account)
  const presentAccounts = await readPresentAccounts(state, accounts)
  const optOuts = (await (await studyFiles(context, 'optOuts')).get(optOutKey(offered))) ?? []
  if (willing.length < persons.length || optOuts.some((account) => presentAccounts.has(account)))
    throw new SteleError({
      code: 'DATASET_CONSENT_ENDED',
      message: 'a selected patient has withdrawn',
    })
  return presentAccounts
}

/**
 * Adds the model to each patient's list of uses. Counts leave the site even if the model is then
 * refused, so this comes first. All attempts at a request have the same `readMs`, and count once.
 */
export async function noteUse(
  context: GatewayContext,
  offered: Offered,
  accounts: readonly string[],
  readMs: number,
): Promise<void> {
  const cases = await studyFiles(context, 'cases')
  await cases.exclusive(offered.id, async () => {
    const times = { ...(await cases.get(offered.id))?.times }
    for (const account of accounts) times[account] = [...new Set(times[account]).add(readMs)]
    await cases.put(offered.id, { week: 0, times })
  })
}
