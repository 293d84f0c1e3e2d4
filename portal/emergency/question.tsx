/** Asks a patient whom the default does not cover whether an emergency may show her current items. */
import type { JSX } from 'preact'
import {
  getEmergencyChoices,
  setEmergencyChoices,
  type ShownEmergencyChoices,
} from 'stele/emergency'
import { useNetwork, useSession } from '../app/session.ts'
import { text } from '../text/emergency.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { useLoad } from '../ui/load.tsx'
import { Card, Note } from '../ui/page.tsx'
import { requireAll } from './accounts.ts'

/** Each of her other choices settles the question already. */
const needsAnswer = ({
  isUnasked,
  optedOut,
  level,
  allergiesRefused,
}: ShownEmergencyChoices): boolean =>
  isUnasked === true && !optedOut && level === 'N' && allergiesRefused !== true

export function EmergencyQuestion(): JSX.Element | null {
  const network = useNetwork()
  const { patientAccounts, ward } = useSession()
  const change = useChange()
  const present = useLoad(
    (signal) =>
      Promise.all(
        patientAccounts.map(({ client, subject }) =>
          getEmergencyChoices(client, { signal, patient: subject }),
        ),
      ),
    [patientAccounts],
  )
  if (ward && (ward.level !== 'V' || ward.isRestricted)) return null
  if (present.error !== undefined) return <Note tone="warning">{text.choicesUnread}</Note>
  if (present.value?.some(needsAnswer) !== true) return null
  const answer = (currentAllowed: boolean): Promise<boolean> =>
    change.run(async () => {
      const outcomes = patientAccounts.map(({ client, member, subject }) =>
        setEmergencyChoices(client, { currentAllowed }, { patient: subject }).then(
          () => ({ member }),
          (error: unknown) => ({ member, error }),
        ),
      )
      requireAll(network, await Promise.all(outcomes))
    })
  return (
    <Card title={text.question}>
      <p>{text.currentQuestion}</p>
      {change.state !== 'final' && (
        <div class="actions">
          <Button busy={change.isPending} onClick={() => answer(true)}>
            {text.currentYes}
          </Button>
          <Button busy={change.isPending} onClick={() => answer(false)}>
            {text.currentNo}
          </Button>
        </div>
      )}
      <ChangeStatus change={change}>
        {text.currentSaved} {text.changeLater}
      </ChangeStatus>
    </Card>
  )
}
