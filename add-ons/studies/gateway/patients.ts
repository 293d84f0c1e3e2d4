/** Shows a patient the approved studies and the use of their data, and takes their opt-outs. */
import type { PatientStudy } from '../client/study-types.ts'
import { releases } from '../../../contracts/anonymization/tables.ts'
import { studyError } from '../datasets/errors.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { listOffers } from './approvals.ts'
import { isErased } from '../../../gateway/core/erased.ts'
import { readLedger } from './studies-contract.ts'
import { siteNamesOf } from './site-names.ts'
import { offeredStudies, optOutKey, studyFiles, studyOf, type Offered } from './stores.ts'

async function usesOf(
  context: GatewayContext,
  offered: Offered,
  account: string,
): Promise<number[]> {
  const { series, model } = studyOf(offered)
  if (series !== undefined || model !== undefined)
    return [...((await (await studyFiles(context, 'cases')).get(offered.id))?.times[account] ?? [])]
  const times: number[] = []
  for (const release of offered.releases) {
    const places = await (await studyFiles(context, 'placed')).get(release)
    if (places?.[account] === undefined) continue
    const found = await readLedger(context, (reader) => reader.get(releases, fromHex(release)))
    if (found?.state === 'accepted') times.push(Number(found.timeMs))
  }
  return times
}

async function viewFor(
  context: GatewayContext,
  offered: Offered,
  account: string,
): Promise<PatientStudy> {
  const { id, researcher, institution } = offered
  const optOuts = (await (await studyFiles(context, 'optOuts')).get(optOutKey(offered))) ?? []
  const usedMs = await usesOf(context, offered, account)
  const optedOut = optOuts.includes(account)
  const study = studyOf(offered)
  const siteNames = siteNamesOf(context, study)
  return { id, study, siteNames, researcher, institution, usedMs, optedOut }
}

/** No researcher's text reaches patients before a steward has approved it. */
export async function studiesOfPatient(
  context: GatewayContext,
  account: string,
): Promise<PatientStudy[]> {
  if (await isErased(context, account)) return []
  const studies: PatientStudy[] = []
  for (const offered of await listOffers(context)) {
    if (offered.decision === 'waiting') continue
    const view = await viewFor(context, offered, account)
    if (offered.decision === 'approved' || view.usedMs.length > 0) studies.push(view)
  }
  return studies
}

interface Choice {
  readonly study: string
  readonly optOut: boolean
  /**
   * The patient saw the study at another hospital. This site selects as soon as its own steward
   * approves, so it takes her choice before that, and answers without the study's text.
   */
  readonly early?: boolean
}

export async function setOptOut(
  context: GatewayContext,
  account: string,
  { study, optOut, early }: Choice,
): Promise<PatientStudy | Pick<PatientStudy, 'optedOut'>> {
  const offered = await (await offeredStudies(context)).get(study)
  if (offered === undefined && early)
    throw studyError(
      'STUDY_UNKNOWN',
      'one of your hospitals lacks this study so far; try again later',
    )
  if (offered === undefined || (offered.decision === 'waiting' && !early))
    throw studyError('STUDY_UNKNOWN', 'no approved study has this id')
  const store = await studyFiles(context, 'optOuts')
  const key = optOutKey(offered)
  await store.exclusive(key, async () => {
    const others = ((await store.get(key)) ?? []).filter((each) => each !== account)
    await store.put(key, optOut ? [...others, account] : others)
  })
  return early ? { optedOut: optOut } : viewFor(context, offered, account)
}
