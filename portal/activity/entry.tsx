/** One entry of the activity: the records, the explanation and the proof. */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { explainAccess, getProof, toHex } from 'stele'
import { isOfUnconfirmedOfficer, isOpeningCause, type BlockQuery } from 'stele/portal'
import { navigate } from '../app/router.ts'
import { momentWords, usePrinting } from '../chart/printing.ts'
import { shownRequester } from '../ledger/shown.ts'
import { BlockPage } from '../network/block.tsx'
import { usePlaces } from '../sharing/sharer.ts'
import { text } from '../text/activity-entry.ts'
import { text as blockText } from '../text/block.ts'
import { text as common, roleName } from '../text/common.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { download } from '../ui/download.ts'
import { Select } from '../ui/form.tsx'
import { formatMoment, formatNumber, formatTime } from '../ui/format.ts'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Facts, Note, Page } from '../ui/page.tsx'
import { isOwn, selectedEntry, useFeed } from './feed.ts'
import { OpenedRecords } from './opened.tsx'
import { useOwnPageHeader } from './own-header.ts'
import { Badges } from './rows.tsx'
import { entrySentence, isEmergency } from './sentence.ts'
import type { Decision, Entry } from './trail.ts'
import { useSession } from '../app/session.ts'

interface Props {
  readonly entry: Entry
}

interface RequestProps {
  readonly request: Decision
}

interface LeadsToBlock {
  readonly onOpenBlock: (request: Decision) => void
}

export default function EntryScreen(): JSX.Element {
  const entry = selectedEntry(useFeed(true))
  useOwnPageHeader()
  useEffect(() => {
    if (entry === undefined) navigate('/activity', { replace: true })
  }, [entry])
  if (entry === undefined) return <></>
  return <EntryPage entry={entry} back="/activity" />
}

/** A privacy officer sees it too. */
export function EntryPage({
  entry,
  back,
}: Props & { readonly back: string | (() => void) }): JSX.Element {
  const places = usePlaces()
  const format = usePrinting() ? momentWords : formatMoment
  const { staff } = useSession()
  const { requester, member, count, decisions, listed } = entry
  // The query stays out of the address, because the browser's history would keep a transaction id.
  const [block, setBlock] = useState<{ query: BlockQuery; knownHeight?: number }>()
  const requesterId = toHex(entry.decision.requester)
  useEffect(() => {
    shownRequester.set(requesterId)
    return () => shownRequester.set(undefined)
  }, [requesterId])
  if (block !== undefined) {
    return (
      <BlockPage
        {...block}
        onOpen={(query) => setBlock({ query })}
        onBack={() => setBlock(undefined)}
      />
    )
  }
  const openBlock = ({ decision, height }: Decision): void =>
    setBlock({ query: { transaction: decision.request }, knownHeight: height })
  const { timeMs } = decisions[0]!
  const facts: [string, string][] = [
    [text.when, timeMs === undefined ? text.undated : format(timeMs)],
    [text.place, places([member])],
  ]
  if (decisions.length > 1) facts.splice(1, 0, [text.began, format(decisions.at(-1)!.timeMs!)])
  if (entry.outage) facts.push([text.reported, format(entry.outage.reportedMs)])
  if (requester?.role) facts.push([text.role, roleName(requester.role)])
  return (
    <Page title={text.entry} back={back}>
      <Card {...(isEmergency(entry) && { tone: 'danger' })}>
        <p class="row-title">{entrySentence(entry)}</p>
        <Badges entry={entry} />
        <Facts items={facts} />
      </Card>
      {!isOwn(entry) && <OwnWords entry={entry} />}
      {Boolean(count) && <OpenedRecords entry={entry} />}
      {listed.count > 0 && (
        <OpenedRecords entry={{ ...entry, ...listed }} title={text.onlyListed} />
      )}
      <Requests entry={entry} onOpenBlock={openBlock} />
      {!isOwn(entry) && entry.client !== staff?.client && <p class="muted">{text.concern}</p>}
    </Page>
  )
}

function OwnWords({ entry: { details, detailsState } }: Props): JSX.Element {
  if (detailsState === 'invalid') return <Note tone="warning">{text.badDetails}</Note>
  if (detailsState === 'not-for-us') return <Note>{text.sealedReason}</Note>
  if (details === undefined) return <Note>{text.noDetails}</Note>
  const said = [
    [text.reason, details.reason],
    [text.name, details.who],
    [text.device, details.device],
  ] as const
  const items = said
    .filter(([, words]) => words !== '')
    .map(
      ([label, words]) =>
        [
          label,
          <span key={label} class="written">
            {words}
          </span>,
        ] as const,
    )
  return (
    <Card title={text.ownWords} lead={text.ownWordsLead}>
      <Facts items={items} />
    </Card>
  )
}

/** The explanation and the proof of one of the visit's decisions. */
function Requests({ entry, onOpenBlock }: Props & LeadsToBlock): JSX.Element {
  const { decisions } = entry
  const { ward } = useSession()
  const [key, setKey] = useState(entry.key)
  const chosen = decisions.find((each) => each.key === key) ?? decisions[0]!
  // The node explains no request to the officer or representative who made it.
  const isViewers = toHex(entry.decision.requester) === toHex(entry.client.signer().id)
  const isExplained = (ward?.level ?? 'V') === 'V' && (isOwn(entry) || !isViewers)
  const labelOf = ({ timeMs, count }: Decision, at: number): string =>
    [decisions.length - at, formatTime(timeMs!), count && text.records(count)]
      .filter(Boolean)
      .join(' · ')
  return (
    <>
      {decisions.length > 1 && (
        <Card title={text.requests} lead={text.requestsLead}>
          <Select
            label={text.request}
            value={chosen.key}
            onChange={setKey}
            options={decisions.map((each, at) => ({ value: each.key, label: labelOf(each, at) }))}
          />
        </Card>
      )}
      {isExplained && <Explanation request={chosen} />}
      <Proof key={chosen.key} request={chosen} onOpenBlock={onOpenBlock} />
    </>
  )
}

function Explanation({ request: { client, decision, key, outage } }: RequestProps): JSX.Element {
  const sentences = useLoad(
    async (signal) => {
      const { explanation } = await explainAccess(client, decision.request, { signal })
      if (explanation === null) return [text.noExplanation]
      if (outage && !outage.isFlagged) return [text.outageExplanation]
      if (explanation.findings.some(isOfUnconfirmedOfficer)) return [text.unconfirmedOfficer]
      // Several rules can decide for the same cause, and the patient knows none by its number.
      const counts = new Map<keyof typeof text.causes, number>()
      for (const { cause, entries } of explanation.findings)
        counts.set(cause, (counts.get(cause) ?? 0) + entries)
      // The findings of an outage's read are the ledger's second judgement, not what happened.
      if (outage) {
        const closing = [...counts.keys()].filter((cause) => !isOpeningCause(cause))
        return [
          text.outageExplanation,
          ...closing.map((each) => text.laterFinding(text.causes[each])),
        ]
      }
      return [...counts].map(([cause, count]) =>
        text.finding(count, isOpeningCause(cause), text.causes[cause]),
      )
    },
    [key],
  )
  return (
    <Card title={decision.decision === 'deny' ? text.whyRefused : text.whyAllowed}>
      <Loaded load={sentences}>{(list) => list.map((each) => <p key={each}>{each}</p>)}</Loaded>
    </Card>
  )
}

function Proof({ request, onOpenBlock }: RequestProps & LeadsToBlock): JSX.Element {
  const { client, decision, bundle, height } = request
  const saving = useChange('read')
  const save = (): Promise<boolean> =>
    saving.run(async () => {
      const proof = await getProof(client, { transaction: decision.request })
      download(text.proofFile, proof.text)
    })
  if (bundle === undefined) return <Note tone="warning">{text.proofMissing}</Note>
  return (
    <Card title={text.proof}>
      <p>{text.proofChecked}</p>
      <p class="muted">{text.proofUse}</p>
      <div class="actions">
        <Button icon="download" busy={saving.isPending} onClick={save}>
          {text.saveProof}
        </Button>
        <Button onClick={() => onOpenBlock(request)}>{blockText.open(formatNumber(height))}</Button>
        <Button kind="quiet" to="/check">
          {text.checkProof}
        </Button>
      </div>
      <ChangeStatus change={saving} pending={common.loading}>
        {text.proofSaved}
      </ChangeStatus>
    </Card>
  )
}
