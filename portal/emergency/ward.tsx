/** One person for whom the user is a contact: their name, and asking for emergency access. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { startPetition, type PetitionView } from 'stele/family'
import { useNetwork, useSession } from '../app/session.ts'
import { text as common } from '../text/common.ts'
import { text } from '../text/contacts.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { formatMoment } from '../ui/format.ts'
import { Row } from '../ui/list.tsx'
import { Note } from '../ui/page.tsx'
import { clientOf, hospitalsOf, requireAll } from './accounts.ts'
import { ReadForm, type WardChart } from './ward-chart.tsx'
import type { WardAccount } from './ward-chart.tsx'

interface Props {
  readonly accounts: readonly WardAccount[]
  readonly onChange: () => void
}

function stateOf({ state, approvals, needed, readyMs, untilMs }: PetitionView): string {
  if (readyMs === null) return text.collecting(approvals.length, needed)
  return state === 'waiting'
    ? text.waiting(formatMoment(readyMs))
    : text.ready(formatMoment(untilMs))
}

export function WardRow(
  props: Props & { readonly onRead: (chart: WardChart) => void },
): JSX.Element {
  const { accounts, onChange, onRead } = props
  const network = useNetwork()
  const client = clientOf(useSession())
  const [isAsking, setAsking] = useState(false)
  const change = useChange()
  const { name } = accounts[0]!
  const states = new Set(accounts.flatMap(({ access }) => (access ? [stateOf(access)] : [])))
  const readable = accounts.filter(
    ({ access, hasAgreed }) => hasAgreed && access?.state === 'ready',
  )
  const ask = (): Promise<boolean> => {
    setAsking(false)
    return change.run(async () => {
      const outcomes = await Promise.all(
        accounts.map(({ subject, account, member }) =>
          startPetition(client, { subject, aim: 'access' }, { account }).then(
            () => ({ member }),
            (error: unknown) => ({ member, error }),
          ),
        ),
      )
      onChange()
      requireAll(network, outcomes)
    })
  }
  return (
    <Row icon="person" title={name} detail={hospitalsOf(network, accounts)}>
      {[...states].map((state) => (
        <Note key={state}>{state}</Note>
      ))}
      {readable.length > 0 && <ReadForm accounts={readable} onRead={onRead} />}
      {accounts.some(({ hasAgreed }) => !hasAgreed) && (
        <Button
          kind="danger"
          icon="emergency"
          busy={change.isPending}
          onClick={() => setAsking(true)}
        >
          {accounts.some(({ access, hasAgreed }) => access && !hasAgreed) ? text.approve : text.ask}
        </Button>
      )}
      <ChangeStatus change={change}>{states.size > 0 && text.asked}</ChangeStatus>
      {isAsking && (
        <Dialog title={text.askTitle} onClose={() => setAsking(false)}>
          <p>{text.askHint}</p>
          <div class="actions">
            <Button onClick={() => setAsking(false)}>{common.cancel}</Button>
            <Button kind="danger" onClick={ask}>
              {text.askConfirm}
            </Button>
          </div>
        </Dialog>
      )}
    </Row>
  )
}
