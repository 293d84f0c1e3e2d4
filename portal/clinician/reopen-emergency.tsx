/** Opens the chart of an emergency again after a lock or a reload. It never declares a new one. */
import type { JSX } from 'preact'
import { toHex } from 'stele'
import { listEmergencies } from 'stele/emergency'
import { useSession, type Session } from '../app/session.ts'
import { work } from '../resume/work.ts'
import { text } from '../text/staff/clinician.ts'
import { Button } from '../ui/button.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Page } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { closeEmergency, emergencyTarget, isUnjustified, openEmergency } from './emergency.ts'
import type { EmergencyToReopen } from './kept-emergency.ts'

/** The SDK would declare a new emergency in the last minute of one, and opening takes time too. */
const LAST_MS = 120_000

/** Throws if the ledger cannot say so, as for an emergency that was declared in an outage. */
async function isStillOpen(
  session: Session,
  { ids, untilMs }: EmergencyToReopen,
): Promise<boolean> {
  const { client } = session.staff!
  const isInTime = (): boolean => client.nowMs() + LAST_MS < untilMs
  if (!isInTime()) return false
  const { emergencies } = await listEmergencies(client)
  const own = emergencies.filter(({ id }) => ids.includes(toHex(id)))
  if (own.some(isUnjustified)) return false
  if (own.length < ids.length) throw new UserError(text.notReopened)
  return isInTime()
}

export function ReopenEmergency(props: {
  readonly before: EmergencyToReopen
  readonly back: string
}): JSX.Element {
  const { before, back } = props
  const session = useSession()
  const reopening = useLoad(
    async (signal) => {
      const isOpen = await isStillOpen(session, before)
      if (signal.aborted) return
      if (!isOpen) return closeEmergency('over')
      // This reads all that the open emergency allows, so also a full chart.
      await openEmergency(session, before, 'resume', () => work.get().emergency === before)
    },
    [before],
  )
  return (
    <Page title={text.breakGlass} back={back}>
      <Loaded load={reopening} label={text.opening}>
        {() => null}
      </Loaded>
      <div class="actions">
        <Button icon="emergency" to={back} onClick={() => emergencyTarget.set(before.target)}>
          {text.declareAgain}
        </Button>
      </div>
    </Page>
  )
}
