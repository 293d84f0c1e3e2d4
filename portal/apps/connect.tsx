/** Loads an application's request, and puts it to the patient or the clinician. */
import type { JSX } from 'preact'
import { describeAppRequest } from 'stele/portal'
import { useNetwork, useSession } from '../app/session.ts'
import { isClinician } from '../clinician/roles.ts'
import { text } from '../text/apps.ts'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Page } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { ClinicianApproval } from './clinician.tsx'
import { explain, type Asking } from './parts.tsx'
import { PatientApproval } from './patient.tsx'
import { keptBy } from '../app/kept-by.ts'

export default function Connect(): JSX.Element {
  const session = useSession()
  const { settings, institution } = useNetwork()
  const at = institution(settings.member)
  const request = new URLSearchParams(location.hash.split('?')[1]).get('request') ?? ''
  const accounts = [...(isClinician(session) ? [session.staff!] : []), ...session.patientAccounts]
  const usable = accounts.filter(({ suspended }) => !suspended)
  const [own] = keptBy({ institution }, at.member, usable, ({ member }) => member)
  const load = useLoad(async (): Promise<Asking> => {
    if (own === undefined) throw new UserError(text.noAccount(at.name))
    const { client } = own
    return { client, at, app: await describeAppRequest(client, at, request).catch(explain) }
  }, [own?.relation, request])
  const Approval = own?.kind === 'patient' ? PatientApproval : ClinicianApproval
  const app = load.value?.app
  return (
    <Page
      title={app ? text.question(app.name) : text.title}
      tabTitle={text.title}
      {...(app && { lead: text.lead(at.name, app.returnsTo) })}
    >
      <Loaded load={load}>{(asking) => <Approval key={request} {...asking} />}</Loaded>
    </Page>
  )
}
