/** The choices on paper that wait for a second officer, as the ledger holds them. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import {
  decidePaperChoice,
  findPaperPeople,
  introducePaperPatient,
  listPaperProposals,
} from 'stele/portal'
import type { PaperProposal } from 'stele/portal'
import { useSession } from '../app/session.ts'
import { usePolling } from '../approvals/use-polling.ts'
import { deskRoleOf } from '../desk/roles.ts'
import { useStaff } from '../institution/use-staff.ts'
import { text } from '../text/staff/paper-staff.ts'
import { text as sharing } from '../text/sharing.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Check } from '../ui/form.tsx'
import { formatMoment } from '../ui/format.ts'
import { Loaded, useLoad, type Load } from '../ui/load.tsx'
import { Card, Note } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { explainOvertaken, PaperForm } from './form.tsx'

const POLL_MS = 15_000

/** Empty for a clerk. A choice stays listed until the page is left, so that its outcome can be read. */
export function useWaitingChoices(): Load<readonly PaperProposal[]> {
  const { client, at } = useStaff()
  const isOfficer = deskRoleOf(useSession()) !== 'clerk'
  const [seen] = useState(() => new Map<string, PaperProposal>())
  const listed = useLoad(async () => {
    if (!isOfficer) return []
    const { waiting } = await listPaperProposals(client, at)
    for (const each of waiting) seen.set(each.id, each)
    return [...seen.values()]
  }, [client])
  usePolling(listed, POLL_MS, isOfficer)
  return listed
}

export function WaitingChoice(props: {
  readonly proposal: PaperProposal
  readonly onDone?: () => void
}): JSX.Element {
  const { proposal, onDone } = props
  const { id, kind, patient, officer, timeMs, obstacle, adds, ends } = proposal
  const { client, at } = useStaff()
  const people = useLoad(() => findPaperPeople(client, [...adds, ...ends], [officer]), [id])
  const [isCompared, setCompared] = useState(false)
  const [outcome, setOutcome] = useState<string>()
  const change = useChange()
  const naming = useChange()

  async function sendName(): Promise<void> {
    if (await naming.run(() => introducePaperPatient(client, at, patient.account))) onDone?.()
  }
  async function decide(approves: boolean): Promise<void> {
    if (approves && !isCompared) throw new UserError(text.notCompared)
    await decidePaperChoice(client, id, approves).catch(explainOvertaken)
    if (approves && kind === 'consent') await sendName()
    else onDone?.()
    setOutcome(approves ? text.approved : text.declined)
  }

  return (
    <Card title={text.waiting(patient.name)}>
      {outcome === undefined && (
        <Loaded load={people}>
          {(named) => (
            <>
              <p>
                {text.recordedBy(named.get(officer)?.name ?? sharing.unnamed, formatMoment(timeMs))}
              </p>
              <PaperForm effect={proposal} people={named} patient={patient} />
              {obstacle === undefined ? (
                <Check label={text.compared} checked={isCompared} onChange={setCompared} />
              ) : (
                <Note>{text.reason(obstacle)}</Note>
              )}
              <div class="actions">
                {obstacle === undefined && (
                  <Button
                    kind="primary"
                    busy={change.isPending}
                    onClick={() => change.run(() => decide(true))}
                  >
                    {text.approve}
                  </Button>
                )}
                <Button
                  kind="danger"
                  busy={change.isPending}
                  onClick={() => change.run(() => decide(false))}
                >
                  {text.decline}
                </Button>
              </div>
            </>
          )}
        </Loaded>
      )}
      <ChangeStatus change={change}>{outcome}</ChangeStatus>
      {naming.state === 'failed' && (
        <Note tone="warning">
          <p>{text.nameMissing}</p>
          <Button onClick={sendName}>{text.sendName}</Button>
        </Note>
      )}
    </Card>
  )
}
