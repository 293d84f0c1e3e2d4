/** What break-glass has opened, with its caution, its countdown and the second step. */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { EMERGENCY_CAUTION, HISTORY_CAUTION, outageCaution } from 'stele/emergency'
import { SUMMARY_CAUTION } from 'stele/portal'
import { navigate } from '../app/router.ts'
import { useSession } from '../app/session.ts'
import { useShown } from '../chart/held-chart.ts'
import { usePrinting } from '../chart/printing.ts'
import { ChartNotice } from '../outage/chart-notice.tsx'
import { useOpenSinceMs } from '../outage/status.ts'
import { work } from '../resume/work.ts'
import { text } from '../text/staff/clinician.ts'
import { text as outageText } from '../text/staff/outage.ts'
import { text as common } from '../text/common.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Note, Page } from '../ui/page.tsx'
import { Countdown } from './countdown.tsx'
import {
  closeEmergency,
  emergency,
  emergencyTarget,
  openEmergency,
  type Emergency,
} from './emergency.ts'
import { MatchNotice } from './matches.tsx'
import { PatientChart } from './patient-chart.tsx'
import { ReopenEmergency } from './reopen-emergency.tsx'

const BACK = '/break-glass'

export default function EmergencyChart(): JSX.Element | null {
  const open = emergency.use()
  const before = work.get().emergency
  useEffect(() => {
    if (open === undefined && before === undefined) navigate(BACK, { replace: true })
  }, [open, before])
  if (open === undefined && before) return <ReopenEmergency before={before} back={BACK} />
  if (open !== 'over') return open ? <Opened open={open} /> : null
  return (
    <Page title={text.overTitle} back={BACK}>
      <Note tone="warning">{text.over}</Note>
    </Page>
  )
}

function Opened({ open }: { readonly open: Emergency }): JSX.Element {
  const { target, untilMs, isFull, isUnchecked } = open
  const chart = useShown(open.chart)
  const session = useSession()
  const [isAsking, setAsking] = useState(false)
  const extending = useChange()
  async function extend(): Promise<void> {
    if (await extending.run(() => openEmergency(session, open, 'full'))) setAsking(false)
  }
  const { caution = '', outageSinceMs } = chart
  // The notice of an outage says the same as the caution's first words, in local time.
  const otherCautions =
    outageSinceMs === undefined ? caution : caution.replace(outageCaution(outageSinceMs), '')
  const isInOutage = useOpenSinceMs() !== undefined
  const notices = (
    <>
      {outageSinceMs !== undefined && (
        <ChartNotice sinceMs={outageSinceMs} onReopen={() => emergencyTarget.set(target)} />
      )}
      <Note tone="warning">
        <p class="actions">
          <strong>{isFull ? text.fullChart : text.summary}</strong>
          <Countdown untilMs={untilMs} />
        </p>
        <Caution words={otherCautions} />
        <MatchNotice {...target} />
        {isUnchecked && <p>{text.notChecked}</p>}
      </Note>
    </>
  )
  const actions = (
    <>
      {!isFull && <Button onClick={() => setAsking(true)}>{text.extend}</Button>}
      <Button kind="quiet" onClick={() => closeEmergency()}>
        {text.closeChart}
      </Button>
    </>
  )
  return (
    <>
      <PatientChart back={BACK} {...{ target, chart, actions, notices }} />
      {isAsking && (
        <Dialog title={text.extendTitle} onClose={() => setAsking(false)}>
          <p>{(isInOutage ? outageText : text).extendTold}</p>
          <ChangeStatus change={extending} pending={text.opening} />
          <div class="actions">
            <Button busy={extending.isPending} onClick={() => setAsking(false)}>
              {common.cancel}
            </Button>
            <Button kind="danger" busy={extending.isPending} onClick={extend}>
              {text.extend}
            </Button>
          </div>
        </Dialog>
      )}
    </>
  )
}

/** Shows the urgent cautions, and folds away the long ones that most charts have. */
function Caution({ words }: { readonly words: string }): JSX.Element {
  const standing = [EMERGENCY_CAUTION, SUMMARY_CAUTION, HISTORY_CAUTION].filter((each) =>
    words.includes(each),
  )
  const urgent = standing.reduce((rest, each) => rest.replace(each, ''), words).trim()
  return (
    <>
      {urgent && (
        <p>
          <strong>{urgent}</strong>
        </p>
      )}
      <details open={usePrinting()}>
        <summary>{text.mayBeIncomplete}</summary>
        <p>{standing.join(' ')}</p>
      </details>
    </>
  )
}
