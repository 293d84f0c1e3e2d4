/** One card for each grantee and each refusal, merged over the patient's hospitals. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { learnTagMeanings } from 'stele/family'
import { extendSharing, mayExtendSharing, opensNothing } from 'stele/portal'
import type { SharedTerms, Sharing, SharingGroup } from 'stele/portal'
import { useNetwork, useSession } from '../app/session.ts'
import { LockedRequests } from '../recovery/locked-requests.tsx'
import { text as common } from '../text/common.ts'
import { text as linkText } from '../text/health-links.ts'
import { text as refuseText } from '../text/refuse.ts'
import { text } from '../text/sharing.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Loaded, useLoad, type Load } from '../ui/load.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { Problem, UserError } from '../ui/states.tsx'
import { Carried } from './carried.tsx'
import { Changes } from './changes.tsx'
import { ConsentRule } from './consent-rule.tsx'
import { savingOf, startWith } from './draft.ts'
import { EndedSharings } from './ended.tsx'
import { EverywhereStatus, useEverywhere } from './everywhere.tsx'
import type { Found } from './find-documents.ts'
import { KeptLimits, mayLift } from './kept-limits.tsx'
import { ListState } from './list-state.tsx'
import { Merges } from './merges.tsx'
import { hasEnded, isApplication, namedGroup } from './names.ts'
import { NewDocumentsNote, Unchecked, useNewDocuments } from './new-documents.tsx'
import { Repeats } from './repeats.tsx'
import { termsSentences } from './sentences.ts'
import { usePlaces, useSharer, useSharing } from './sharer.ts'
import { StopDialog, type Stopping } from './stop.tsx'

export default function SharingScreen(): JSX.Element {
  const load = useSharing()
  const found = useNewDocuments(load.value)
  const { wallet, patientAccounts, suspendedRelations, ward } = useSession()
  const suspendedAt = usePlaces()(suspendedRelations.map((at) => wallet.relations[at]!.member))
  const [stopping, setStopping] = useState<Stopping>()
  const cardsOf = (sharing: Sharing, effect: SharingGroup['effect']): JSX.Element[] =>
    sharing.groups
      .filter((group) => group.effect === effect && !hasEnded(group))
      .map((group) => (
        <GroupCard
          key={group.key}
          group={group}
          sharing={sharing}
          found={found}
          onChange={load.reload}
          onStop={() => setStopping({ group, sharing })}
        />
      ))
  const share = (
    <Button kind="primary" icon="plus" to="/sharing/new">
      {text.share}
    </Button>
  )
  return (
    <Page title={text.title} lead={text.lead} actions={patientAccounts.length > 0 && share}>
      {suspendedAt && <Note tone="warning">{text.suspended(suspendedAt)}</Note>}
      {suspendedAt && patientAccounts.length === 0 && <LockedRequests />}
      {!ward && patientAccounts.length > 0 && <Changes />}
      {!ward && <Merges onChange={load.reload} />}
      <Loaded load={load}>
        {(sharing) => (
          <>
            <ListState sharing={sharing} onRetry={load.reload} />
            <ConsentRule />
            <Unchecked found={found} />
            <EndedSharings sharing={sharing} onChange={load.reload} />
            {cardsOf(sharing, 'permit')}
            {cardsOf(sharing, 'deny')}
            <KeptLimits sharing={sharing} onChange={load.reload} />
            {sharing.groups.length > 0 && <Repeats />}
          </>
        )}
      </Loaded>
      {patientAccounts.length > 0 && (
        <Button icon="shield" to="/sharing/refuse">
          {refuseText.title}
        </Button>
      )}
      {!ward && (
        <Button icon="print" to="/sharing/summary">
          {linkText.title}
        </Button>
      )}
      {stopping && (
        <StopDialog {...stopping} onChange={load.reload} onClose={() => setStopping(undefined)} />
      )}
    </Page>
  )
}

interface Listed extends Stopping {
  readonly onChange: () => void
}

function GroupCard(
  props: Listed & { readonly found: Load<Found | undefined>; readonly onStop: () => void },
): JSX.Element {
  const { group, sharing, onStop } = props
  const { grantee } = group
  const { ward } = useSession()
  const named = namedGroup(group, sharing, useNetwork())
  const isRefusal = group.effect === 'deny'
  return (
    <Card
      title={named.name}
      lead={isRefusal ? text.refusalsLead : named.detail}
      {...(isRefusal && { tone: 'warning' })}
    >
      {group.terms.map((terms) => (
        <Terms
          key={JSON.stringify([terms.rules, terms.restriction])}
          {...props}
          terms={terms}
          name={named.name}
        />
      ))}
      <NewDocumentsNote {...props} named={named} />
      <Carried group={group} />
      <div class="actions">
        {(!isRefusal || mayLift(group, ward)) && (
          <Button
            kind="danger"
            label={isRefusal ? text.lift : text.stopWith(named.name)}
            onClick={onStop}
          >
            {isRefusal ? text.lift : text.stop}
          </Button>
        )}
        {grantee && !isApplication(group) && (
          <Button
            to="/sharing/new"
            label={text.changeFor(named.name)}
            onClick={() => startWith({ grantee, ...named })}
          >
            {text.change}
          </Button>
        )}
      </div>
    </Card>
  )
}

function Terms(
  props: Listed & { readonly terms: SharedTerms; readonly name: string },
): JSX.Element {
  const { terms, name, sharing, onChange } = props
  const session = useSession()
  const { institution } = useNetwork()
  const sharer = useSharer()
  const places = usePlaces()
  const extending = useEverywhere()
  const learning = useChange('read')
  const where = places(terms.copies.map(({ at }) => at.member))
  const sentences = termsSentences(terms, name, sharing, useNetwork()).join(' ')
  const isUnnamed = terms.rules.some(({ conditions }) =>
    conditions.some(({ meanings }) => meanings.some(({ kind }) => kind === 'unknown')),
  )
  const isIncomplete = terms.missingAt.length > 0 || extending.needsRetry
  const mayExtend = useLoad(
    async () => isIncomplete && mayExtendSharing(sharer, terms),
    [terms, isIncomplete],
  )
  const extend = (): Promise<void> =>
    extending
      .run(() => extendSharing(sharer, terms, { ...savingOf(session), institution }))
      .then(onChange)
  const learn = (): Promise<boolean> =>
    learning.run(async () => {
      const { account, tags, patient: subject } = terms.copies[0]!.at
      const unknown = tags ? await learnTagMeanings(sharer.client, tags, { account, subject }) : 1
      await session.save()
      onChange()
      if (unknown > 0) throw new UserError(text.namesUnknown)
    })
  return (
    <div class="stack tight">
      {terms.restriction && (
        <Note tone="warning">{text.restriction[terms.restriction](where)}</Note>
      )}
      {terms.restriction ? <p class="muted">{text.wasSetUp(sentences)}</p> : <p>{sentences}</p>}
      {!opensNothing(terms) && <p class="muted">{text.covers(where)}</p>}
      {isUnnamed && (
        <Note>
          <p>{text.findNamesHint}</p>
          <Button busy={learning.isPending} onClick={learn}>
            {text.findNames}
          </Button>
        </Note>
      )}
      {learning.state !== 'idle' && <ChangeStatus change={learning} pending={common.loading} />}
      {!isUnnamed && !isApplication(props.group) && isIncomplete && (
        <Note tone="warning">
          {terms.missingAt.length > 0 && <p>{text.missing(places(terms.missingAt))}</p>}
          {mayExtend.error !== undefined && (
            <Problem error={mayExtend.error} onRetry={mayExtend.reload} />
          )}
          {mayExtend.value === true && (
            <Button busy={extending.change.isPending} onClick={extend}>
              {extending.needsRetry ? common.retry : text.extend}
            </Button>
          )}
        </Note>
      )}
      <EverywhereStatus of={extending}>{text.extended}</EverywhereStatus>
    </div>
  )
}
