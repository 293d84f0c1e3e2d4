/** Says whose chart is open, switches to another person, and explains an appointment that has ended. */
import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { toHex, type Ward } from 'stele'
import { forgetWard, type HelpedPerson } from 'stele/portal'
import { currentPath, navigate } from '../app/router.ts'
import { useNetwork, type Session } from '../app/session.ts'
import { hospitalsOf } from '../emergency/accounts.ts'
import { useNoticeWatch } from '../emergency/use-notice-watch.ts'
import { takeDraft } from '../sharing/draft.ts'
import { text as common } from '../text/common.ts'
import { text } from '../text/family.ts'
import { text as recoveryText } from '../text/recovery.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { formatDate } from '../ui/format.ts'
import { List, Row } from '../ui/list.tsx'
import { useLoad } from '../ui/load.tsx'
import { Note } from '../ui/page.tsx'
import { Problem } from '../ui/states.tsx'
import { loadHelped, lowestLevel, openWardSession, representedAccounts } from './helped.ts'
import { LockedVeto } from './locked-veto.tsx'
import { speakAbout } from './wording.ts'
import { WhyEnded } from '../representatives/own-appointments.tsx'
import './family.css'

export interface SwitchProps {
  readonly own: Session
  /** The session for the ward whose chart is open. */
  readonly acting: Session | undefined
  readonly isOwnScreen: boolean
  readonly onSwitch: (acting: Session | undefined) => void
}

/** No notice tells that an appointment has reached its last day. */
const RECHECK_MS = 60_000
const CHART_PATHS = ['/home', '/records']

const bornOn = (birthDate: string): string =>
  text.born(birthDate.length === 10 ? formatDate(Date.parse(`${birthDate}T12:00`)) : birthDate)

/** Whether the open session still has the wallet, the accounts and the level that hold now. */
function isUpToDate(acting: Session, own: Session, person: HelpedPerson): boolean {
  const idsOf = (accounts: readonly { subject: Uint8Array; relation: number }[]): string =>
    accounts.map(({ subject, relation }) => toHex(subject) + relation).join()
  return (
    acting.wallet === own.wallet &&
    acting.ward?.level === lowestLevel(own, person) &&
    idsOf(acting.patientAccounts) === idsOf(representedAccounts(person))
  )
}

export function Switch({ own, acting, isOwnScreen, onSwitch }: SwitchProps): JSX.Element {
  const network = useNetwork()
  const helped = useLoad(() => loadHelped(network, own), [own])
  const opening = useChange('read')
  const [isChoosing, setChoosing] = useState(false)
  const checked = useRef<unknown>(undefined)
  const wards = helped.value?.people.filter((each) => representedAccounts(each).length > 0) ?? []
  const hasOwnScreens =
    own.patientAccounts.length + own.suspendedRelations.length > 0 || own.staff !== undefined
  const ward = acting?.ward
  useNoticeWatch(network.client, own.wallet, helped.reload)
  useEffect(() => {
    const timer = ward && setInterval(helped.reload, RECHECK_MS)
    return () => clearInterval(timer)
  }, [ward])

  const open = (person: HelpedPerson | undefined, goesHome: () => boolean): Promise<boolean> =>
    opening.run(async () => {
      const next = person && (await openWardSession(own, person))
      takeDraft()
      speakAbout(next?.ward)
      if (goesHome()) {
        navigate('/')
        // At once, or the screen that was open would load for the other person.
        dispatchEvent(new HashChangeEvent('hashchange'))
      }
      onSwitch(next)
    })
  const choose = (person: HelpedPerson | undefined): Promise<boolean> => {
    setChoosing(false)
    return open(person, () => true)
  }
  useEffect(() => {
    if (helped.value === undefined || opening.isPending || checked.current === helped.value) return
    checked.current = helped.value
    const person = wards.find(({ key }) => key === ward?.key)
    if (acting === undefined) {
      if (!hasOwnScreens && wards[0]) void open(wards[0], () => currentPath() === '/helping')
    } else if (person === undefined) void open(undefined, () => !isOwnScreen)
    else if (!isUpToDate(acting, own, person)) void open(person, () => false)
  }, [helped.value, opening.isPending])

  const shown = isOwnScreen ? undefined : ward
  const mayMissRecords =
    shown && (shown.level !== 'V' || shown.isRestricted) && CHART_PATHS.includes(currentPath())
  const hasNamesake = wards.filter(({ name }) => name === shown?.name).length > 1
  return (
    <>
      {(ward ?? wards[0]) && (
        <div class={shown ? 'switch acting no-print' : 'switch no-print'}>
          <p role="status">
            {shown?.banner ?? text.ownAccount(own.name)}
            {hasNamesake && shown?.birthDate && ` · ${bornOn(shown.birthDate)}`}
          </p>
          <Button busy={opening.isPending} onClick={() => setChoosing(true)}>
            {text.switchPerson}
          </Button>
        </div>
      )}
      <div class="switch-news no-print">
        <LockedVeto own={own} />
        {['pending', 'failed'].includes(opening.state) && (
          <ChangeStatus change={opening} pending={common.loading} />
        )}
        {mayMissRecords && <p class="muted">{text.capped}</p>}
        {helped.value?.isIncomplete && <Note tone="warning">{recoveryText.incomplete}</Note>}
        {helped.error !== undefined && <Problem error={helped.error} onRetry={helped.reload} />}
        {[...Map.groupBy(helped.value?.ended ?? [], ({ label }) => label)].map(([label, ended]) => (
          <Ended key={label} own={own} ended={ended} onChange={helped.reload} />
        ))}
      </div>
      {isChoosing && (
        <Dialog title={text.whose} onClose={() => setChoosing(false)}>
          <List>
            {hasOwnScreens && (
              <Row
                avatar={own.name}
                title={own.name}
                detail={text.you}
                onClick={() => choose(undefined)}
              />
            )}
            {wards.map((each) => (
              <Row
                key={each.key}
                avatar={each.name}
                title={each.name}
                detail={[
                  each.birthDate && bornOn(each.birthDate),
                  hospitalsOf(network, representedAccounts(each)),
                ]
                  .filter(Boolean)
                  .join(' · ')}
                onClick={() => choose(each)}
              />
            ))}
          </List>
          <Button onClick={() => setChoosing(false)}>{common.cancel}</Button>
        </Dialog>
      )}
    </>
  )
}

function Ended(props: {
  readonly own: Session
  readonly ended: readonly Ward[]
  readonly onChange: () => void
}): JSX.Element {
  const { own, ended, onChange } = props
  const acting = own.actingAccounts.find(({ relation }) => relation === ended[0]!.relation)
  // The hospital gives its reason for an account, which may have served another ward too.
  const served = own.wallet.wards
    .list()
    .filter((each) => each.relation === acting?.relation && each.holder)
  const forgetting = useChange()
  const forget = (): Promise<boolean> =>
    forgetting.run(async () => {
      for (const each of ended) forgetWard(own.wallet.wards, each)
      await own.save()
      onChange()
    })
  return (
    <Note>
      <p class="row-title" role="alert">
        {text.ended(ended[0]!.holder!.name, hospitalsOf(useNetwork(), ended))}
      </p>
      <WhyEnded
        acting={served.length === 1 ? acting : undefined}
        name={ended[0]!.holder!.name}
        otherwise={text.endedWhy}
      />
      <Button busy={forgetting.isPending} onClick={forget}>
        {text.understood}
      </Button>
      <ChangeStatus change={forgetting} />
    </Note>
  )
}
