/** A patient's studies, at every institution of the wallet. */
import { siteName } from '../client/site-names.ts'
import { listPatientStudies, setEarlyStudyOptOut, setStudyOptOut } from '../client/studies.ts'
import type { PatientStudy } from '../client/study-types.ts'
import { studyError } from '../datasets/errors.ts'
import {
  ownAccounts,
  withPortal,
  type OpenPortal,
  type PortalOptions,
} from '../../../cli/support/open-portal.ts'
import { print, printJson, table } from '../../../cli/support/output.ts'
import { dayText } from '../../../cli/support/usage.ts'
import { analysisRows } from './model-text.ts'

type AtHospital = PatientStudy & { readonly member: number }

export function showPatientStudies(items: readonly AtHospital[], json: boolean | undefined): void {
  if (json === true) return printJson({ items })
  if (items.length === 0) return print('your hospitals have approved no study')
  const rows = items.map(({ id, study, siteNames, member, institution, usedMs, optedOut }) => [
    study.name,
    id.slice(0, 8),
    study.title,
    institution,
    siteName(siteNames, member),
    usedMs.map(dayText).join(', ') || 'never',
    optedOut ? 'yes' : 'no',
  ])
  print(
    table([['STUDY', 'ID', 'TITLE', 'BY', 'HOSPITAL', 'YOUR DATA WAS USED', 'OPTED OUT'], ...rows]),
  )
  // A study that several of her hospitals approved is described once.
  const studies = new Map(items.map(({ id, study }) => [id, study]))
  for (const [id, study] of studies) {
    if (study.model)
      print(`\n${table([['study', `${study.name} (${id.slice(0, 8)})`], ...analysisRows(study)])}`)
  }
}

export async function patientStudies(portal: OpenPortal): Promise<AtHospital[]> {
  const lists = ownAccounts(portal).map(async ({ client, at }) =>
    (await listPatientStudies(client, at)).map((each) => ({ ...each, member: at.member })),
  )
  return (await Promise.all(lists)).flat()
}

/** Applies to every study of that name, at every hospital. */
export const optOut = (
  wanted: string,
  options: PortalOptions & { readonly undo?: boolean },
): Promise<void> =>
  withPortal(options, async (portal) => {
    const meant = (await patientStudies(portal)).filter(
      ({ id, study }) => study.name === wanted || (wanted.length >= 8 && id.startsWith(wanted)),
    )
    if (meant.length === 0)
      throw studyError('STUDY_UNKNOWN', 'your hospitals have approved no such study')
    const changed: AtHospital[] = []
    for (const { client, at } of ownAccounts(portal)) {
      for (const { id, member } of meant.filter((each) => each.member === at.member)) {
        const choice = { study: id, optOut: options.undo !== true }
        changed.push({ ...(await setStudyOptOut(client, at, choice)), member })
      }
    }
    for (const copies of Map.groupBy(meant, ({ id }) => id).values()) {
      const unlisted = ownAccounts(portal).filter(({ at }) =>
        copies.every(({ member }) => member !== at.member),
      )
      await setEarlyStudyOptOut(unlisted, copies[0]!, options.undo !== true)
    }
    showPatientStudies(changed, options.json)
  })
