/** Receives or unpacks what was scanned. After a receipt, it offers to unpack the container. */
import type { JSX } from 'preact'
import { receiveDrug, unpackDrug } from 'stele/portal'
import { useStaff } from '../../../../portal/institution/use-staff.ts'
import { text } from '../../../../portal/text/add-ons/pharmacy.ts'
import { Button } from '../../../../portal/ui/button.tsx'
import { ScanCard, type Outcome } from './scan-card.tsx'
import { useScan } from './use-scan.ts'

export function HandlingCard(props: {
  readonly step: 'receive' | 'unpack'
  readonly code: string
}): JSX.Element {
  const { client, at } = useStaff()
  const { code } = props
  const scan = useScan({ step: props.step, code }, (step, isSetAside) =>
    (step === 'receive' ? receiveDrug : unpackDrug)(client, at, { code, isSetAside }),
  )
  const { step, inspection, stop, recorded } = scan
  const words = step === 'receive' ? text.received : text.unpacked
  const outcome: Outcome = recorded?.isSetAside
    ? { tone: 'warning', title: words.aside, advice: [text.keepApart] }
    : recorded?.isNew
      ? { tone: 'good', title: words.now }
      : { tone: 'info', title: words.before, advice: [text.nothingChanged] }
  const canUnpack = recorded && step === 'receive' && inspection!.isContainer
  return (
    <ScanCard code={code} scan={scan} outcome={outcome}>
      {stop?.canSetAside ? (
        <Button onClick={scan.confirm}>{words.confirmAside}</Button>
      ) : (
        canUnpack && <Button onClick={() => scan.start('unpack')}>{text.unpackNow}</Button>
      )}
    </ScanCard>
  )
}
