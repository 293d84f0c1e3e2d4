/** The limits that stopped sharings have kept, and the way to end them. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { toHex } from 'stele'
import { liftSharingLimits, type Sharing, type SharingGroup } from 'stele/portal'
import { useNetwork, useSession, type OpenWard } from '../app/session.ts'
import { text } from '../text/sharing.ts'
import { Button } from '../ui/button.tsx'
import { Carried, isCarriedAs } from './carried.tsx'
import { EverywhereStatus, useEverywhere } from './everywhere.tsx'
import { namedGroup } from './names.ts'
import { termsSentences } from './sentences.ts'
import { useSharer } from './sharer.ts'

interface Props {
  readonly sharing: Sharing
  readonly onChange: () => void
}

/** A representative never lifts what the patient closed. With a highest level, he lifts only his own. */
export function mayLift({ terms }: SharingGroup, ward: OpenWard | undefined): boolean {
  if (ward === undefined) return true
  return terms
    .flatMap(({ copies }) => copies)
    .every(({ at, consent }) => {
      const author = toHex(consent.author)
      return ward.level === 'V' ? author !== toHex(at.patient) : author === toHex(at.account.id)
    })
}

export function KeptLimits({ sharing, onChange }: Props): JSX.Element | null {
  const network = useNetwork()
  const { ward } = useSession()
  const sharer = useSharer()
  const lifting = useEverywhere()
  const [isOpen, setOpen] = useState(sharing.stopped.some((group) => isCarriedAs(group, 'widened')))
  if (sharing.stopped.length === 0 && !isOpen) return null
  const rows = sharing.stopped.map((group) => {
    const { name } = namedGroup(group, sharing, network)
    const terms = group.terms.flatMap((each) => termsSentences(each, name, sharing, network))
    const lift = (): Promise<void> =>
      lifting.run(() => liftSharingLimits(sharer, group)).then(onChange)
    return (
      <div key={group.key} class="stack tight">
        <p>{text.limits.said(terms.join(' '))}</p>
        <Carried group={group} />
        {mayLift(group, ward) && (
          <Button kind="danger" busy={lifting.change.isPending} onClick={lift}>
            {text.limits.lift(name)}
          </Button>
        )}
      </div>
    )
  })
  return (
    <details class="panel" open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{text.limits.title}</summary>
      {isOpen && (
        <div class="stack">
          <p>{text.limits.lead}</p>
          {rows}
          <EverywhereStatus of={lifting}>{text.limits.lifted}</EverywhereStatus>
        </div>
      )}
    </details>
  )
}
