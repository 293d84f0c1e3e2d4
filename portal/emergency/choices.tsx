/** Whether break-glass may open the patient's records, and up to which level. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { getEmergencyChoices, setEmergencyChoices } from 'stele/emergency'
import type { EmergencyChoices, ShownEmergencyChoices } from 'stele/emergency'
import { useNetwork, useSession } from '../app/session.ts'
import { text } from '../text/emergency.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Check, Form } from '../ui/form.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Note } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { requireAll } from './accounts.ts'

/** Where hospitals differ, the form starts from the choices that open least. */
function strictestOf(all: readonly ShownEmergencyChoices[]): EmergencyChoices {
  const level = (['N', 'R', 'V'] as const).find((each) => all.some((one) => one.level === each))
  const hasQuestion = all.some((each) => each.isUnasked || each.currentAllowed !== undefined)
  return {
    ...(hasQuestion && { currentAllowed: all.every(({ currentAllowed }) => currentAllowed) }),
    optedOut: all.some(({ optedOut }) => optedOut),
    level: level ?? 'N',
    allergiesRefused: all.some(({ allergiesRefused }) => allergiesRefused),
  }
}

/** With `onDone`, it is a step of joining. */
export function Choices({ onDone }: { readonly onDone?: () => void }): JSX.Element {
  const { patientAccounts } = useSession()
  const present = useLoad(
    (signal) =>
      Promise.all(
        patientAccounts.map(({ client, subject }) =>
          getEmergencyChoices(client, { signal, patient: subject }),
        ),
      ),
    [patientAccounts],
  )
  return (
    <Card title={onDone ? text.question : text.choices} lead={text.choicesLead}>
      <Loaded load={present}>
        {(all) => <ChoicesForm all={all} onChange={present.reload} onDone={onDone} />}
      </Loaded>
      {onDone && <p class="muted">{text.changeLater}</p>}
      {onDone && <Button onClick={onDone}>{text.later}</Button>}
    </Card>
  )
}

function ChoicesForm(props: {
  readonly all: readonly ShownEmergencyChoices[]
  readonly onChange: () => void
  readonly onDone: (() => void) | undefined
}): JSX.Element {
  const { all } = props
  const network = useNetwork()
  const { patientAccounts, ward } = useSession()
  const isCapped = ward !== undefined && ward.level !== 'V'
  const [chosen, setChosen] = useState(() => strictestOf(all))
  const change = useChange()
  const { optedOut, level, currentAllowed } = chosen
  const allergiesRefused = level === 'N' && chosen.allergiesRefused === true
  const isOlderNetwork = currentAllowed === undefined
  const asksCurrent =
    !isCapped && currentAllowed !== undefined && !optedOut && level === 'N' && !allergiesRefused
  // A box that she cannot see is no answer.
  const answers = isCapped
    ? { optedOut }
    : { optedOut, level, allergiesRefused, ...(asksCurrent && { currentAllowed }) }
  const choose = (part: Partial<EmergencyChoices>): void => {
    if (change.isPending) return setChosen({ ...chosen })
    change.reset()
    setChosen({ ...chosen, ...part })
  }
  const save = (): Promise<boolean> =>
    change.run(async () => {
      const outcomes = await Promise.all(
        patientAccounts.map(({ client, member, subject }) =>
          setEmergencyChoices(client, answers, { patient: subject }).then(
            (now) => ({ member, isRefused: now.optedOut }),
            (error: unknown) => ({ member, isRefused: false, error }),
          ),
        ),
      )
      props.onChange()
      requireAll(network, outcomes)
      if (!optedOut && outcomes.some(({ isRefused }) => isRefused))
        throw new UserError(text.stillRefused)
      props.onDone?.()
    })
  const differs =
    new Set(
      all.map(
        (each) =>
          `${each.optedOut} ${each.level} ${each.allergiesRefused} ${asksCurrent && each.currentAllowed}`,
      ),
    ).size > 1
  return (
    <Form onSubmit={save}>
      {differs && <Note tone="warning">{text.differs}</Note>}
      <div class="stack tight">
        <Check
          label={text.allow}
          hint={text.refusing}
          checked={!optedOut}
          onChange={(on) => choose({ optedOut: !on })}
        />
        {!isCapped && !optedOut && level === 'N' && (
          <Check
            label={text.allergies}
            hint={
              isOlderNetwork ? `${text.allergiesHint} ${text.mayNotBeOffered}` : text.allergiesHint
            }
            checked={!allergiesRefused}
            onChange={(on) => choose({ allergiesRefused: !on })}
          />
        )}
        {asksCurrent && (
          <Check
            label={text.current}
            hint={text.currentHint}
            checked={currentAllowed}
            onChange={(on) => choose({ currentAllowed: on })}
          />
        )}
        {!isCapped && !optedOut && (
          <Check
            label={text.sensitive}
            hint={text.sensitiveHint}
            checked={level !== 'N'}
            onChange={(on) => choose({ level: on ? 'R' : 'N' })}
          />
        )}
        {!isCapped && !optedOut && level !== 'N' && (
          <Check
            label={text.mostPrivate}
            hint={text.mostPrivateHint}
            checked={level === 'V'}
            onChange={(on) => choose({ level: on ? 'V' : 'R' })}
          />
        )}
      </div>
      {all.some(({ others }) => others.length > 0) && <Note>{text.otherRules}</Note>}
      <Button kind="primary" submit busy={change.isPending}>
        {props.onDone ? text.saveAndGoOn : text.saveChoices}
      </Button>
      <ChangeStatus change={change}>{text.saved}</ChangeStatus>
    </Form>
  )
}
