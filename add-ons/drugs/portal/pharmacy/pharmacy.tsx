/** The pharmacy's three jobs, each by scanning: receive a delivery, unpack a case, dispense a pack. */
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import { hasDrugRole, type DrugPatient, type ScanStep } from 'stele/portal'
import { useSession } from '../../../../portal/app/session.ts'
import { text } from '../../../../portal/text/add-ons/pharmacy.ts'
import type { IconName } from '../../../../portal/ui/icon.tsx'
import { List, Row } from '../../../../portal/ui/list.tsx'
import { Card, Page } from '../../../../portal/ui/page.tsx'
import { WhileOn } from '../parts.tsx'
import { DispensingCard } from './dispensing-card.tsx'
import { HandlingCard } from './handling-card.tsx'
import { ChosenPatient, FindPatient } from './patient.tsx'
import { Scanner } from './scanner.tsx'

const JOBS: readonly (readonly [ScanStep, IconName])[] = [
  ['receive', 'inbox'],
  ['unpack', 'upload'],
  ['dispense', 'pill'],
]

export default function Pharmacy(): JSX.Element {
  const { client, role } = useSession().staff!
  const [step, choose] = useState<ScanStep>()
  const jobs = JOBS.filter(([job]) => job !== 'dispense' || hasDrugRole('dispense', role))
  const { title, lead } = step === undefined ? text : text.jobs[step]
  function content(): ComponentChildren {
    if (step === 'dispense') return <Dispensing />
    if (step !== undefined)
      return (
        <Scanner label={text.jobs[step].code}>
          {(code) => <HandlingCard step={step} code={code} />}
        </Scanner>
      )
    return (
      <Card>
        <List>
          {jobs.map(([job, icon]) => (
            <Row
              key={job}
              icon={icon}
              title={text.jobs[job].title}
              detail={text.jobs[job].lead}
              onClick={() => choose(job)}
            />
          ))}
        </List>
      </Card>
    )
  }
  return (
    <Page title={title} lead={lead} {...(step && { back: () => choose(undefined) })}>
      <WhileOn key={step} client={client} off={text.off}>
        {content()}
      </WhileOn>
    </Page>
  )
}

/** The scans belong to one patient, and go when the next one is chosen. */
function Dispensing(): JSX.Element {
  const [patient, choose] = useState<DrugPatient>()
  if (patient === undefined) return <FindPatient onChoose={choose} />
  return (
    <>
      <ChosenPatient patient={patient} onChange={() => choose(undefined)} />
      <Scanner label={text.jobs.dispense.code}>
        {(code) => <DispensingCard code={code} patient={patient} />}
      </Scanner>
    </>
  )
}
