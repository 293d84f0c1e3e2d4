/** Asks whether to stop sharing or to remove a refusal, and does it at all hospitals. */
import type { JSX } from 'preact'
import { toHex } from 'stele'
import { stopSharing, type Sharing, type SharingGroup } from 'stele/portal'
import { useNetwork } from '../app/session.ts'
import { text as common } from '../text/common.ts'
import { text } from '../text/sharing.ts'
import { Button } from '../ui/button.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { joinWords } from '../ui/format.ts'
import { Note } from '../ui/page.tsx'
import { EverywhereStatus, useEverywhere } from './everywhere.tsx'
import { LimitedNote } from './limited-note.tsx'
import { hasEnded, isApplication, namedGroup } from './names.ts'
import { useSharerWithSuspended } from './sharer.ts'

/** A group as it was listed when the patient chose it. */
export interface Stopping {
  readonly group: SharingGroup
  readonly sharing: Sharing
}

interface Props extends Stopping {
  readonly onChange: () => void
  readonly onClose: () => void
}

export function StopDialog({ group, sharing, onChange, onClose }: Props): JSX.Element {
  const network = useNetwork()
  const sharer = useSharerWithSuspended()
  const stopping = useEverywhere()
  const { isFinal, needsRetry, change } = stopping
  const { name } = namedGroup(group, sharing, network)
  const isRefusal = group.effect === 'deny'
  const others = alsoCovering(group, sharing).map((each) => namedGroup(each, sharing, network).name)
  const stop = (): Promise<void> => stopping.run(() => stopSharing(sharer, group)).then(onChange)
  const close = (): void => {
    onClose()
    // The button that opened the dialog is gone, so the focus has nowhere to return to.
    if (isFinal) setTimeout(() => document.querySelector<HTMLElement>('h1')?.focus())
  }
  const yes = needsRetry ? common.retry : isRefusal ? text.liftYes : text.stopYes
  return (
    <Dialog title={isRefusal ? text.liftQuestion : text.stopQuestion(name)} onClose={close}>
      {!isFinal && <p>{isRefusal ? text.liftEffect : text.stopEffect}</p>}
      <EverywhereStatus of={stopping} pending={text.stopping}>
        {isRefusal ? text.lifted : text.stopped(name)}
      </EverywhereStatus>
      {!isRefusal && <p>{text.cannotTakeBack}</p>}
      {!isRefusal && <LimitedNote>{text.limited.stop}</LimitedNote>}
      {others.length > 0 && <Note tone="warning">{text.mayStillRead(joinWords(others))}</Note>}
      <div class="actions">
        <Button
          kind={isFinal ? 'primary' : 'danger'}
          busy={change.isPending}
          onClick={isFinal ? close : stop}
        >
          {isFinal ? common.close : yes}
        </Button>
        {!isFinal && (
          <Button busy={change.isPending} onClick={close}>
            {needsRetry ? common.close : common.cancel}
          </Button>
        )}
      </div>
    </Dialog>
  )
}

/** The other permits through which this grantee, or some of its staff, may still read. */
function alsoCovering(group: SharingGroup, { groups, people }: Sharing): SharingGroup[] {
  const memberOf = ({ grantee }: SharingGroup): number | undefined =>
    grantee && ('member' in grantee ? grantee.member : people.get(toHex(grantee.account))?.member)
  const isPerson = ({ grantee }: SharingGroup): boolean => 'account' in (grantee ?? {})
  if (group.effect === 'deny' || isApplication(group)) return []
  return groups.filter((other) => {
    if (other === group || other.effect === 'deny' || isApplication(other)) return false
    if (hasEnded(other)) return false
    if (group.grantee === undefined) return true
    if (other.grantee === undefined) return true
    return isPerson(other) !== isPerson(group) && memberOf(other) === memberOf(group)
  })
}
