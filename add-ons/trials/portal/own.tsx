/** The patient's invitations and trials: read the plan, agree to each version, or leave. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { SteleError } from 'stele'
import { consentToTrial, errorCode, leaveTrial, listOwnTrials, type OwnTrial } from 'stele/portal'
import { useNetwork, useSession, type OwnAccount } from '../../../portal/app/session.ts'
import { text as common } from '../../../portal/text/common.ts'
import { text } from '../../../portal/text/add-ons/trials.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { ChangeStatus, useChange } from '../../../portal/ui/change.tsx'
import { Dialog } from '../../../portal/ui/dialog.tsx'
import { Check } from '../../../portal/ui/form.tsx'
import { joinWords } from '../../../portal/ui/format.ts'
import { Loaded, useLoad } from '../../../portal/ui/load.tsx'
import { Badge, Card, Note, Page } from '../../../portal/ui/page.tsx'
import { Empty, UserError } from '../../../portal/ui/states.tsx'

const TONES = {
  invited: 'info',
  enrolled: 'good',
  'consent-due': 'warning',
  withdrawn: 'info',
} as const

export default function OwnTrials(): JSX.Element {
  const { institution } = useNetwork()
  const { patientAccounts } = useSession()
  const load = useLoad(async () => {
    const unread: string[] = []
    const lists = patientAccounts.map(async (account) => {
      const at = institution(account.member)
      if (at.portal === undefined) return []
      const trials = await listOwnTrials(account.client, at).catch((error: unknown) => {
        if (!(error instanceof SteleError)) throw error
        unread.push(at.name)
        return []
      })
      return trials.map((trial) => ({ trial, account }))
    })
    return { all: (await Promise.all(lists)).flat(), unread }
  }, [patientAccounts])
  return (
    <Page title={text.title} lead={text.lead}>
      <Loaded load={load}>
        {({ all, unread }) => (
          <>
            {unread.length > 0 && (
              <Note tone="warning">
                <p>{text.unread(joinWords(unread))}</p>
                <Button onClick={load.reload}>{common.retry}</Button>
              </Note>
            )}
            {all.length + unread.length === 0 && (
              <Empty icon="pill" title={text.none}>
                <p class="muted">{text.noneHint}</p>
              </Empty>
            )}
            {all.map((each) => (
              <TrialCard key={each.trial.id + each.account.member} {...each} reload={load.reload} />
            ))}
          </>
        )}
      </Loaded>
    </Page>
  )
}

interface CardProps {
  readonly trial: OwnTrial
  readonly account: OwnAccount
  readonly reload: () => void
}

function TrialCard({ trial, account: { client, member }, reload }: CardProps): JSX.Element {
  const { institution } = useNetwork()
  const at = institution(member)
  const sponsor = institution(trial.sponsor).name
  const change = useChange()
  const [answer, setAnswer] = useState<{ kind: 'agreed' | 'declined' | 'left'; to: OwnTrial }>()
  /** A tick counts only for the version at which it was made. */
  const [ticked, setTicked] = useState<number>()
  const [isLeaving, setLeaving] = useState(false)

  const own = answer?.to === trial ? answer.kind : undefined
  const state = own === undefined ? trial.state : own === 'agreed' ? 'enrolled' : 'withdrawn'
  const isAsking = state === 'invited' || state === 'consent-due'
  const agree = (): unknown =>
    change.run(async () => {
      if (ticked !== trial.version) throw new UserError(text.tickFirst)
      await consentToTrial(client, at, trial).catch((error: unknown) => {
        if (errorCode(error) !== 'TRIAL_REFUSED') throw error
        reload()
        throw new UserError(text.outdated)
      })
      setAnswer({ kind: 'agreed', to: trial })
    })
  const leave = (): unknown =>
    change.run(async () => {
      setLeaving(false)
      await leaveTrial(client, at, trial.id)
      setAnswer({ kind: state === 'invited' ? 'declined' : 'left', to: trial })
    })

  return (
    <Card title={trial.document.protocol.title} lead={text.runBy(sponsor, at.name)}>
      {own !== 'declined' && (
        <>
          <p>
            <Badge tone={TONES[state]}>
              {state === 'enrolled' && trial.isLocked ? text.ended : text.states[state]}
            </Badge>
          </p>
          {state === 'consent-due' && (
            <Note tone="warning">
              {trial.changes.map((words, place) => (
                <p key={place} class="written">
                  {words}
                </p>
              ))}
              <p>{text.paused}</p>
            </Note>
          )}
          <Plan trial={trial} />
        </>
      )}
      {isAsking && !trial.isCurrent && <Note>{text.waiting}</Note>}
      {isAsking && trial.isCurrent && (
        <>
          <p>
            {text.data(sponsor)} {text.choice}
          </p>
          <Check
            label={text.understood}
            checked={ticked === trial.version}
            onChange={(isOn) => setTicked(isOn ? trial.version : undefined)}
          />
        </>
      )}
      {state !== 'withdrawn' && (
        <div class="actions">
          {isAsking && trial.isCurrent && (
            <Button kind="primary" busy={change.isPending} onClick={agree}>
              {state === 'invited' ? text.join : text.agreeAgain}
            </Button>
          )}
          <Button
            busy={change.isPending}
            onClick={state === 'invited' ? leave : () => setLeaving(true)}
          >
            {state === 'invited' ? text.decline : text.leave}
          </Button>
        </div>
      )}
      <ChangeStatus change={change}>{own && text[own]}</ChangeStatus>
      {isLeaving && (
        <Dialog title={text.leaveTitle} onClose={() => setLeaving(false)}>
          <p>{text.leaveHint}</p>
          <div class="actions">
            <Button onClick={() => setLeaving(false)}>{text.stay}</Button>
            <Button kind="danger" onClick={leave}>
              {text.leave}
            </Button>
          </div>
        </Dialog>
      )}
    </Card>
  )
}

function Plan({ trial }: { readonly trial: OwnTrial }): JSX.Element {
  const { summary, interventions, eligibility, outcomes } = trial.document.protocol
  const measures = outcomes.map(({ measure, timeFrame }) =>
    timeFrame === undefined ? measure : `${measure} (${timeFrame})`,
  )
  const facts = [
    [text.tested, interventions.join('\n')],
    [text.who, eligibility ?? ''],
    [text.measured, measures.join('\n')],
  ] as const
  const parts = facts.filter(([, words]) => words !== '')
  return (
    <>
      {summary !== undefined && <p class="written">{summary}</p>}
      <details>
        <summary>{text.plan}</summary>
        <div class="stack">
          {parts.map(([label, words]) => (
            <div key={label}>
              <h3>{label}</h3>
              <p class="written">{words}</p>
            </div>
          ))}
        </div>
      </details>
    </>
  )
}
