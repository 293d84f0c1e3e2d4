/** `stele study list`, which depends on who asks. */
import { provenStanding } from '../../../client/portal/standing.ts'
import { listOfferedStudies, listOwnStudies } from '../client/studies.ts'
import { withPortal, type PortalOptions } from '../../../cli/support/open-portal.ts'
import { print, printJson, table } from '../../../cli/support/output.ts'
import { dayText } from '../../../cli/support/usage.ts'
import { patientStudies, showPatientStudies } from './patients.ts'

export const list = (options: PortalOptions): Promise<void> =>
  withPortal(options, async (portal) => {
    const { client, at } = portal
    const show = <T>(items: readonly T[], header: string[], row: (item: T) => string[]): void => {
      if (options.json === true) printJson({ items })
      else print(items.length === 0 ? 'there are no studies' : table([header, ...items.map(row)]))
    }
    const { kind, role } = (await provenStanding(client, client.signer().id)) ?? {}
    if (kind === 'patient') return showPatientStudies(await patientStudies(portal), options.json)
    if (role === 'researcher' || role === 'public-health-officer') {
      const header = ['STUDY', 'ID', 'REQUESTED', 'STATE', 'NOTE']
      return show(await listOwnStudies(client, at), header, (each) => [
        each.study.name,
        each.id.slice(0, 8),
        dayText(each.requestedMs),
        each.state,
        each.message,
      ])
    }
    const header = ['STUDY', 'ID', 'RECEIVED', 'FROM', 'DECISION']
    show(await listOfferedStudies(client, at), header, (each) => [
      each.study.name,
      each.id.slice(0, 8),
      dayText(each.receivedMs),
      `${each.researcher}, ${each.institution}`,
      each.decision,
    ])
  })
