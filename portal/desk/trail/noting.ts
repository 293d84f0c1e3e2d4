/** Records in a patient's trail that an officer prints or exports it. */
import { useLayoutEffect, useRef } from 'preact/hooks'
import { fromHex } from 'stele'
import { hasStaffCopies, notePrinting, type DeskPatient } from 'stele/portal'
import { useSession } from '../../app/session.ts'
import { printPage } from '../../chart/printing.ts'
import { useStaff } from '../../institution/use-staff.ts'
import { useChange, type Change } from '../../ui/change.tsx'

export interface Noting {
  readonly change: Change
  readonly afterNoting: (handOver: () => void) => Promise<boolean>
  readonly print: () => Promise<boolean>
}

/** While the trail is shown, it also records a print from the browser's menu, which cannot wait. */
export function useNoting(patient: DeskPatient, isShown: boolean): Noting {
  const { client } = useStaff()
  const details = { ...useSession().details, reason: '' }
  const change = useChange('read')
  const isNextPrintNoted = useRef(false)
  async function note(): Promise<void> {
    if (!(await hasStaffCopies(client))) return
    // The ledger refuses this for a suspended account, whose trail an officer must still hand over.
    for (const { account } of patient.accounts)
      await notePrinting(client, { subject: fromHex(account), what: 'trail', details })
  }
  useLayoutEffect(() => {
    function onPrint(): void {
      if (isShown && !isNextPrintNoted.current) void change.run(note)
      isNextPrintNoted.current = false
    }
    addEventListener('beforeprint', onPrint)
    return () => removeEventListener('beforeprint', onPrint)
  }, [client, patient, isShown])
  const afterNoting: Noting['afterNoting'] = (handOver) => change.run(() => note().then(handOver))
  const print = (): Promise<boolean> =>
    afterNoting(() => {
      isNextPrintNoted.current = true
      printPage()
    })
  return { change, afterNoting, print }
}
