/** The sharings whose hospital has left the network, each with the offer to share with its successor. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { findSuccessorOffer, shareWithSuccessor, stopSharing } from 'stele/portal'
import type { HospitalOutcome, SharedTerms, Sharing, SharingGroup } from 'stele/portal'
import { useNetwork } from '../app/session.ts'
import { text as sharingText } from '../text/sharing.ts'
import { text } from '../text/sharing-ended.ts'
import { Button } from '../ui/button.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Note } from '../ui/page.tsx'
import { startWith } from './draft.ts'
import { EverywhereStatus, useEverywhere } from './everywhere.tsx'
import { hasEnded, namedGroup } from './names.ts'
import { termsSentences } from './sentences.ts'
import { useSharer, useSharerWithSuspended } from './sharer.ts'

interface Acting {
  readonly isBusy: boolean
  /** Makes the change, and then says `result`. */
  readonly act: (work: () => Promise<HospitalOutcome[]>, result: string) => Promise<void>
}

/** The status stands outside the cards, because a card goes when its change is done. */
export function EndedSharings(props: {
  readonly sharing: Sharing
  readonly onChange: () => void
}): JSX.Element {
  const { sharing, onChange } = props
  const network = useNetwork()
  const sharer = useSharerWithSuspended()
  const changing = useEverywhere()
  const [result, setResult] = useState('')
  const acting: Acting = {
    isBusy: changing.change.isPending,
    async act(work, said) {
      setResult(said)
      await changing.run(work)
      onChange()
    },
  }
  const cardOf = (group: SharingGroup): JSX.Element => {
    const { name } = namedGroup(group, sharing, network)
    const departed = network.institution(group.terms[0]!.ended!.member).name
    const remove = (): Promise<void> => acting.act(() => stopSharing(sharer, group), text.removed)
    return (
      <Card key={group.key} title={name} lead={text.ended(departed)}>
        {group.terms.map((terms) => (
          <div key={JSON.stringify([terms.rules, terms.restriction])} class="stack tight">
            <p class="muted">
              {sharingText.wasSetUp(termsSentences(terms, name, sharing, network).join(' '))}
            </p>
            <Offer terms={terms} departed={departed} {...acting} />
          </div>
        ))}
        <Button kind="quiet" label={text.removeFor(name)} busy={acting.isBusy} onClick={remove}>
          {text.remove}
        </Button>
      </Card>
    )
  }
  return (
    <>
      {sharing.groups.filter(hasEnded).map(cardOf)}
      {changing.change.state !== 'idle' && (
        <EverywhereStatus of={changing}>{result}</EverywhereStatus>
      )}
    </>
  )
}

function Offer(
  props: Acting & { readonly terms: SharedTerms; readonly departed: string },
): JSX.Element {
  const { terms, departed, isBusy, act } = props
  const { institution } = useNetwork()
  const sharer = useSharer()
  const found = useLoad(async () => (await findSuccessorOffer(sharer, terms)) ?? null, [terms])
  return (
    <Loaded load={found}>
      {(offer) => {
        if (offer === null) return null
        const { name } = institution(offer.successor)
        const draft = {
          grantee: { member: offer.successor },
          name,
          detail: sharingText.wholeInstitution,
        }
        const share = (): Promise<void> =>
          act(() => shareWithSuccessor(sharer, terms), text.shared(name))
        return (
          <>
            <p>{text.tookOver(name, departed)}</p>
            {offer.refused !== 'none' && (
              <Note tone="warning">{text.refused[offer.refused](name)}</Note>
            )}
            {offer.mayCopy ? (
              <Button kind="primary" busy={isBusy} onClick={share}>
                {text.shareSame(name)}
              </Button>
            ) : (
              <Button to="/sharing/new" onClick={() => startWith(draft)}>
                {text.choose(name)}
              </Button>
            )}
          </>
        )
      }}
    </Loaded>
  )
}
