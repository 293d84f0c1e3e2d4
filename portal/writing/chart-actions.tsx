/** The buttons on a chart with which a clinician adds a note, or withdraws their own. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { toHex, type ChartResource } from 'stele'
import { MISTAKES, withdrawDocument, type NamedPatient, type RecordAddress } from 'stele/portal'
import { patientKey, peopleIn, type Item, type Person } from 'stele/summary'
import { currentPath } from '../app/router.ts'
import { useNetwork, useSession } from '../app/session.ts'
import { memory } from '../chart/memory.ts'
import { text as common } from '../text/common.ts'
import { text as menu } from '../text/writing-menu.ts'
import { text } from '../text/staff/writing-staff.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Choice } from '../ui/form.tsx'
import { Note } from '../ui/page.tsx'
import { writesNotes } from './roles.ts'
import { keptBy } from '../app/kept-by.ts'

interface Origin {
  readonly path: string
  readonly person: Person | undefined
  /** Set if the chart names exactly one patient of the clinician's own institution. */
  readonly patient: NamedPatient | undefined
}

/** Whom the form on the screen is for. */
export interface Writing {
  readonly from: Origin | undefined
  readonly patient: NamedPatient | undefined
}

/** The chart from which the form is being opened. */
export const origin = memory<Origin | undefined>(undefined)

export function AddNote({
  resources,
}: {
  readonly resources: readonly ChartResource[]
}): JSX.Element | null {
  const session = useSession()
  const network = useNetwork()
  function start(): void {
    const own = keptBy(network, session.staff!.member, resources, ({ source }) => source.member)
    const [named] = new Set(own.map(patientKey)).size === 1 ? peopleIn(own) : []
    const patient = named?.name
      ? {
          account: toHex(own[0]!.mergedInto ?? own[0]!.subject),
          name: named.name,
          birthDate: named.birthDate,
          numbers: [],
        }
      : undefined
    origin.set({ path: currentPath(), person: named ?? peopleIn(resources)[0], patient })
  }
  if (!writesNotes(session)) return null
  return (
    <Button icon="plus" to="/write" onClick={start}>
      {menu.addNote}
    </Button>
  )
}

export function WithdrawOwn({ item }: { readonly item: Item }): JSX.Element | null {
  const { staff } = useSession()
  const [isDone, setDone] = useState(false)
  const { descriptor, subject, record } = item.resource
  if (!staff || descriptor.writerAccount !== toHex(staff.account.id)) return null
  if (isDone) return <Withdrawn />
  return (
    <Withdraw
      address={{ subject: toHex(subject), record: toHex(record) }}
      onDone={() => setDone(true)}
    />
  )
}

export function Withdrawn(): JSX.Element {
  return (
    <div role="alert">
      <Note tone="warning">{text.withdrawn}</Note>
    </div>
  )
}

export function Withdraw(props: {
  readonly address: RecordAddress
  readonly onDone: () => void
}): JSX.Element {
  const network = useNetwork()
  const { client, member } = useSession().staff!
  const change = useChange()
  const [reason, setReason] = useState<(typeof MISTAKES)[number]>()
  const close = (): void => setReason(undefined)
  const withdraw = (): Promise<void> =>
    withdrawDocument(client, network.institution(member), props.address, reason!).then(props.onDone)
  const options = MISTAKES.map((value) => ({ value, label: text.reasons[value] }))
  return (
    <>
      <Button kind="danger" onClick={() => setReason(MISTAKES[0])}>
        {text.withdraw}
      </Button>
      {reason && (
        <Dialog title={text.withdrawQuestion} onClose={close}>
          <p>{text.withdrawWarning}</p>
          <Choice label={text.why} options={options} value={reason} onChange={setReason} />
          <ChangeStatus change={change} />
          <div class="actions">
            <Button kind="danger" busy={change.isPending} onClick={() => change.run(withdraw)}>
              {text.withdraw}
            </Button>
            <Button onClick={close}>{common.cancel}</Button>
          </div>
        </Dialog>
      )}
    </>
  )
}
