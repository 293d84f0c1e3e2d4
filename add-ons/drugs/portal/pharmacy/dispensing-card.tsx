/** Shows a scanned pack beside the patient's name, and dispenses it once that is confirmed. */
import type { JSX } from 'preact'
import { dispenseDrug, type DrugPatient } from 'stele/portal'
import { useStaff } from '../../../../portal/institution/use-staff.ts'
import { text } from '../../../../portal/text/add-ons/pharmacy.ts'
import { Button } from '../../../../portal/ui/button.tsx'
import { detailsOf, nameOf } from './patient.tsx'
import { ScanCard, type Outcome } from './scan-card.tsx'
import { useScan } from './use-scan.ts'

export function DispensingCard(props: {
  readonly code: string
  readonly patient: DrugPatient
}): JSX.Element {
  const { client, at } = useStaff()
  const { code, patient } = props
  const params = { code, patient: patient.account }
  const scan = useScan({ step: 'dispense', ...params }, () => dispenseDrug(client, at, params))
  const { stop, recorded } = scan
  const name = nameOf(patient)
  const outcome: Outcome =
    recorded === undefined
      ? { tone: 'info', title: text.confirmTitle(name), advice: [detailsOf(patient), text.notYet] }
      : recorded.isNew
        ? { tone: 'good', title: text.dispensed(name) }
        : { tone: 'info', title: text.hasItAlready(name), advice: [text.nothingChanged] }
  return (
    <ScanCard code={code} scan={scan} outcome={outcome}>
      {!stop && !recorded && (
        <Button kind="primary" onClick={scan.confirm}>
          {text.confirm(name)}
        </Button>
      )}
    </ScanCard>
  )
}
