/** Decides which of a site's patients a model may use. */
import type { Study } from '../client/study-types.ts'
import { definitionForm } from '../../../contracts/anonymization/definition-forms.ts'
import { groupsOf } from '../../../datasets/federated/merged-people.ts'
import { findWillingAccounts, type KeptFile } from '../../../datasets/federated/selection.ts'
import { openRequest, useNow } from '../../../datasets/federated/steps.ts'
import type { Patients } from '../datasets/models/differences.ts'
import { incompleteText, modelFloor } from '../datasets/models/risk.ts'
import { isComplete } from '../datasets/models/variables.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { definitionOf } from '../datasets/definition.ts'
import { studyError } from '../datasets/errors.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import type { Cohort } from './cohort.ts'
import { compareWithModels, compareWithTables } from './earlier-models.ts'
import { optOutKey, studyFiles, studyOf, type Offered } from './stores.ts'

/** Those with every value. They are compared now, before the ledger shows how many they are. */
export async function usablePatients(
  context: GatewayContext,
  study: Study,
  cohort: Cohort['cohort'],
): Promise<Cohort['cohort']> {
  const complete = cohort.filter(({ row }) => isComplete(row))
  if (complete.length < modelFloor(study)) {
    const rows = cohort.map(({ row }) => row)
    throw studyError('STUDY_COHORT_SMALL', incompleteText(study, rows))
  }
  const accounts = complete.map(({ person }) => person.account)
  const patients = await groupsOf(remoteState(context.institution.client, 'final'), accounts)
  await compareWithModels(context, study, patients)
  await compareWithTables(context, study, patients)
  return complete
}

/** Rows can wait for days for another site, so consents and opt-outs are checked again. */
export async function stillWilling(
  context: GatewayContext,
  offered: Offered,
  { request, persons }: KeptFile,
): Promise<Patients> {
  const { client, member } = context.institution
  const state = remoteState(client, 'final', { signal: context.signal })
  const open = await openRequest(state, request, definitionForm(definitionOf(studyOf(offered))))
  const willing = await findWillingAccounts(state, persons, await useNow(client, open, member))
  const accounts = persons.map(({ account }) => account)
  const patients = await groupsOf(state, accounts)
  const optOuts = new Set(await (await studyFiles(context, 'optOuts')).get(optOutKey(offered)))
  if (willing.length < persons.length || patients.flat().some((account) => optOuts.has(account)))
    throw new SteleError({
      code: 'DATASET_CONSENT_ENDED',
      message: 'a selected patient has withdrawn',
    })
  return patients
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
