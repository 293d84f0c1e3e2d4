/** Asks the patient to check what was set up with a device that has been shut out. */
import type { JSX } from 'preact'
import { setDirective, toHex } from 'stele'
import { confirmKeyChange, removeAccountKey } from 'stele/family'
import { listOpenKeyReviews, type OpenKeyReview } from 'stele/portal'
import { useNetwork } from '../app/session.ts'
import { termsSentences } from '../sharing/sentences.ts'
import { useSharer } from '../sharing/sharer.ts'
import { text } from '../text/key-review.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { formatMoment, joinWords } from '../ui/format.ts'
import { useLoad } from '../ui/load.tsx'
import { Card } from '../ui/page.tsx'
import { Problem } from '../ui/states.tsx'
import { LeftSharing } from '../representatives/left-sharing.tsx'
import { text as recovery } from '../text/recovery.ts'
import { text as acting } from '../text/representatives.ts'
import { useHelperNames, type NameFinder } from '../family/use-names.ts'

function findings(
  { change, guardians, representatives, answers, incomplete }: OpenKeyReview,
  findName: NameFinder,
): string[] {
  const lead = change.cause === 'handover' ? acting.nowYours : text.kept
  const names = (ids: readonly Uint8Array[]): string =>
    joinWords(ids.map((id) => findName(id) ?? text.noName))
  return [
    change.pausedUpTo === null ? lead : text.paused,
    change.pausedUpTo !== null && text.pausedForOthers,
    guardians.length > 0 ? text.contactsKept : change.guardians.length > 0 && text.contactsEnded,
    change.representatives.length > 0 && text.representativesEnded(names(change.representatives)),
    representatives.length > 0 && text.representativesKept(names(representatives)),
    answers.length > 0 && text.answers,
    incomplete === true && recovery.incomplete,
  ].filter((each) => each !== false)
}

export function KeyReviews(): JSX.Element {
  const network = useNetwork()
  const sharer = useSharer()
  const { client } = sharer
  const reviews = useLoad((signal) => listOpenKeyReviews(sharer, signal), [sharer])
  const findName = useHelperNames(sharer)
  const change = useChange()
  const button = (label: string, send: () => Promise<unknown>): JSX.Element => {
    const run = (): Promise<boolean> =>
      change.run(async () => {
        await send().finally(reviews.reload)
      })
    return (
      <Button busy={change.isPending} onClick={run}>
        {label}
      </Button>
    )
  }
  const card = (review: OpenKeyReview): JSX.Element => {
    const { at, lifted, otherKeys } = review
    const signed = { account: at.account }
    const removeKeys = async (): Promise<void> => {
      for (const key of otherKeys) await removeAccountKey(client, key, signed)
    }
    return (
      <Card
        key={at.relation}
        title={text.title(network.institution(at.member).name)}
        tone="warning"
      >
        {findings(review, findName).map((sentence) => (
          <p key={sentence}>{sentence}</p>
        ))}
        {review.change.cause === 'handover' && <LeftSharing />}
        {lifted.map(({ id, version, terms, rules, liftedMs }) => (
          <div key={`${toHex(id)}@${version}`}>
            <p>
              {text.lifted(formatMoment(liftedMs))}{' '}
              {termsSentences(
                { rules, choices: undefined },
                '',
                { people: new Map() },
                network,
              ).join(' ')}
            </p>
            {button(text.restore, () => setDirective(client, terms, signed))}
          </div>
        ))}
        {otherKeys.length > 0 && (
          <div>
            <p>{text.otherKeys}</p>
            {button(text.removeKeys, removeKeys)}
          </div>
        )}
        <p class="muted">{text.hint}</p>
        <div class="actions">
          <Button to="/sharing">{text.seeSharing}</Button>
          {button(text.confirm, () => confirmKeyChange(client, review.change, signed))}
        </div>
      </Card>
    )
  }
  return (
    <>
      {reviews.error !== undefined && <Problem error={reviews.error} onRetry={reviews.reload} />}
      {reviews.value?.map(card)}
      <ChangeStatus change={change}>{text.saved}</ChangeStatus>
    </>
  )
}
