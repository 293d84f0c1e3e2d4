/** Lets a patient veto while all her accounts are locked, because her other screens are closed then. */
import type { JSX } from 'preact'
import { createClient, type Client } from 'stele'
import { getFamily, vetoPetitions, type FamilyView } from 'stele/family'
import { errorCode } from 'stele/portal'
import { useNetwork, useSession } from '../app/session.ts'
import { usePolling } from '../approvals/use-polling.ts'
import { takeoverSentences } from '../emergency/takeover.ts'
import { IncompleteNote } from '../family/incomplete-note.tsx'
import { text } from '../text/emergency.ts'
import { text as overruleText } from '../text/overrule.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { useLoad } from '../ui/load.tsx'
import { Card } from '../ui/page.tsx'
import { Problem } from '../ui/states.tsx'

const POLL_MS = 10_000

interface RequestCard {
  readonly title: string
  readonly sentence: string
  readonly overrulesVeto: boolean
}

/** One card for each open request, and one for an attestation with the takeover that rests on it. */
function listCards(family: FamilyView, hospital: string): RequestCard[] {
  const requests = family.petitions
    .filter(({ open }) => open)
    .map(({ aim, overrulesVeto = false }) => ({
      title: aim === 'recovery' ? text.requestToMove : text.request,
      sentence: text.at(text.aims[aim], hospital),
      overrulesVeto,
    }))
  const sentence = takeoverSentences(family, hospital).join(' ')
  if (sentence === '') return requests
  return [...requests, { title: text.request, sentence, overrulesVeto: false }]
}

export function LockedRequests(): JSX.Element {
  const network = useNetwork()
  const { wallet, suspendedRelations } = useSession()
  const change = useChange()
  const load = useLoad(async () => {
    const { transport, chain } = network.client
    const lists = suspendedRelations.map(async (relation) => {
      const client = createClient({ transport, chain, account: wallet.account(relation) })
      const hospital = network.institution(wallet.relations[relation]!.member).name
      const family = await getFamily(client)
      const cards = listCards(family, hospital).map((card) => ({ ...card, client }))
      return { cards, isIncomplete: family.incomplete === true }
    })
    const loaded = await Promise.all(lists)
    return {
      cards: loaded.flatMap(({ cards }) => cards),
      isIncomplete: loaded.some(({ isIncomplete }) => isIncomplete),
    }
  }, [suspendedRelations])
  usePolling(load, POLL_MS, true)
  const veto = (client: Client): Promise<boolean> =>
    change.run(async () => {
      await vetoPetitions(client)
        .catch((error: unknown) => {
          // A recovery that goes on despite the veto keeps its own card.
          if (errorCode(error) !== 'CLIENT_VETO_OVERRULED') throw error
        })
        .finally(load.reload)
    })
  return (
    <>
      {load.error !== undefined && <Problem error={load.error} onRetry={load.reload} />}
      {load.value?.isIncomplete && <IncompleteNote />}
      {load.value?.cards.map(({ title, sentence, overrulesVeto, client }, at) => (
        <Card key={at} title={title} tone="warning">
          <p>{sentence}</p>
          {overrulesVeto ? (
            <p>{overruleText.cannotVeto}</p>
          ) : (
            <Button kind="danger" busy={change.isPending} onClick={() => veto(client)}>
              {text.veto}
            </Button>
          )}
        </Card>
      ))}
      <ChangeStatus change={change}>{load.value?.cards.length === 0 && text.vetoed}</ChangeStatus>
    </>
  )
}
