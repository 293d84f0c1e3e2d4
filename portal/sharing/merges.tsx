/** Tells a patient that a hospital has merged accounts of hers, and takes her decisions on that. */
import type { JSX } from 'preact'
import { agreeToMerge, fromHex, releaseRefusals, toHex } from 'stele'
import { applyToMerged, listOwnMerges, type OwnMerge, type Sharer } from 'stele/portal'
import { useSession } from '../app/session.ts'
import { text } from '../text/merges.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { useLoad, type Load } from '../ui/load.tsx'
import { Card, Note } from '../ui/page.tsx'
import { savingOf } from './draft.ts'
import { EverywhereStatus, useEverywhere } from './everywhere.tsx'
import { usePlaces, useSharer } from './sharer.ts'

const short = (id: string): string => id.slice(0, 8)

function useMerges(): Load<OwnMerge[]> & { readonly sharer: Sharer } {
  const { patientAccounts } = useSession()
  const relations = patientAccounts.flatMap((each) => (each.suspended ? [] : [each.relation]))
  const sharer = { ...useSharer(), relations }
  return { ...useLoad(() => listOwnMerges(sharer), [patientAccounts]), sharer }
}

function Unheld({ load }: { readonly load: Load<OwnMerge[]> }): JSX.Element | null {
  const places = usePlaces()
  if (load.error !== undefined) return <p class="muted">{text.unread}</p>
  const members = load.value?.flatMap(({ at, unheld }) => unheld.map(() => at.member)) ?? []
  return members.length === 0 ? null : <Note tone="warning">{text.unheld(places(members))}</Note>
}

export const UnheldAccounts = (): JSX.Element => <Unheld load={useMerges()} />

/** Says where a merged file of hers is not erased yet, for as long as staff have not decided. */
export function UndecidedAccounts(): JSX.Element | null {
  const { value = [], error } = useMerges()
  const places = usePlaces()
  if (error !== undefined) return <p class="muted">{text.unread}</p>
  const waiting = value.filter(({ erasure }) => erasure !== undefined)
  if (waiting.length === 0) return null
  return (
    <Note>
      {text.undecided(places(waiting.map(({ at }) => at.member)))}{' '}
      {waiting[0]!.erasure!.areClosed && text.closedMeanwhile}
    </Note>
  )
}

export function Merges({ onChange }: { readonly onChange: () => void }): JSX.Element {
  const load = useMerges()
  const session = useSession()
  const places = usePlaces()
  const answering = useChange()
  const applying = useEverywhere()
  const { sharer, value: merges = [], reload } = load
  const joined = merges.filter(({ held }) => held.length > 0)
  const apply = (): Promise<void> =>
    applying
      .run(() => applyToMerged(sharer, savingOf(session)))
      .then(reload)
      .then(onChange)
  const button = (label: string, send: () => Promise<unknown>): JSX.Element => (
    <Button busy={answering.isPending} onClick={() => answering.run(() => send().then(reload))}>
      {label}
    </Button>
  )
  const decisionsOf = ({ at: { account, member }, questions, kept }: OwnMerge): JSX.Element => {
    const answer = (other: string, agrees: boolean) => () =>
      agreeToMerge(sharer.client, { other: fromHex(other), agrees }, { account })
    const release = () => releaseRefusals(sharer.client, { account: account.id }, { account })
    const id = short(toHex(account.id))
    return (
      <Card key={id} title={text.title(places([member]))} lead={text.ownNumber(id)} tone="warning">
        {questions.map(({ other, agreed }) => (
          <div key={other} class="stack tight">
            <p>{agreed ? text.agreed : text.question(short(other))}</p>
            <div class="actions">
              {!agreed && button(text.agree, answer(other, true))}
              {button(text.decline, answer(other, false))}
            </div>
          </div>
        ))}
        {kept > 0 && <p>{text.kept}</p>}
        {kept > 0 && button(text.release, release)}
      </Card>
    )
  }
  return (
    <>
      <Unheld load={load} />
      {merges.filter(({ questions, kept }) => questions.length + kept > 0).map(decisionsOf)}
      {answering.state !== 'idle' && <ChangeStatus change={answering} />}
      {joined.length > 0 && (
        <Card title={text.title(places(joined.map(({ at }) => at.member)))} lead={text.held}>
          {joined.some(({ inherited }) => inherited > 0) && (
            <Note tone="warning">{text.inherited}</Note>
          )}
          <Button busy={applying.change.isPending} onClick={apply}>
            {text.apply}
          </Button>
          <EverywhereStatus of={applying}>{text.applied}</EverywhereStatus>
        </Card>
      )}
    </>
  )
}
