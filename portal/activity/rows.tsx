/** The rows, warnings and states of the activity list, which Home shows too. */
import type { ComponentChildren, JSX } from 'preact'
import { useRef } from 'preact/hooks'
import { errorCode } from 'stele/portal'
import { useNetwork } from '../app/session.ts'
import { usePlaces } from '../sharing/sharer.ts'
import { text } from '../text/activity.ts'
import { text as common } from '../text/common.ts'
import { Button } from '../ui/button.tsx'
import { formatDate } from '../ui/format.ts'
import { List, Row } from '../ui/list.tsx'
import { Badge, Note } from '../ui/page.tsx'
import { Empty, Loading, Problem, UserError } from '../ui/states.tsx'
import './activity.css'
import { isOwn, selectEntry, type Feed } from './feed.ts'
import { entrySentence, isEmergency } from './sentence.ts'
import type { Entry } from './trail.ts'

export function Badges({ entry }: { readonly entry: Entry }): JSX.Element {
  return (
    <span class="entry-badges">
      {isEmergency(entry) && (
        <Badge tone="danger" icon="emergency">
          {text.emergency}
        </Badge>
      )}
      {entry.decision.decision === 'deny' && (
        <Badge tone="warning" icon="close">
          {text.refused}
        </Badge>
      )}
      {entry.decisions.some(({ bundle }) => bundle === undefined) ? (
        <Badge icon="clock">{text.unchecked}</Badge>
      ) : (
        <Badge tone="good" icon="check">
          {text.checked}
        </Badge>
      )}
      {entry.decisions.length > 1 && <Badge>{text.requestCount(entry.decisions.length)}</Badge>}
    </span>
  )
}

export function EntryRows(props: {
  readonly entries: readonly Entry[]
  readonly format: (ms: number) => string
  /** For Home. The reason for an emergency has no label, and may name a sensitive illness. */
  readonly hidesReasons?: boolean
  /** Default: the patient's own screen about the entry. */
  readonly onOpen?: (entry: Entry) => void
}): JSX.Element {
  const places = usePlaces()
  const rowOf = (entry: Entry): JSX.Element => {
    const { timeMs, details, member } = entry.decisions[0]!
    // The oldest decision names the row, so that it keeps the focus while the visit goes on.
    const { key } = entry.decisions.at(-1)!
    const isUrgent = isEmergency(entry)
    const isRefused = entry.decision.decision === 'deny'
    const { onOpen } = props
    const opening = onOpen
      ? { onClick: () => onOpen(entry) }
      : { to: '/activity/entry', onClick: () => selectEntry(key) }
    const noReason = entry.detailsState === 'not-for-us' ? text.sealedReason : text.noReason
    const detail = (
      <>
        {isUrgent && !props.hidesReasons && (
          <span class="entry-reason">
            <bdi>{details?.reason ? text.reasonGiven(details.reason) : noReason}</bdi>
          </span>
        )}
        {text.at(timeMs === undefined ? text.undated : props.format(timeMs), places([member]))}
        <Badges entry={entry} />
      </>
    )
    return (
      <Row
        key={key}
        icon={isUrgent ? 'emergency' : isRefused ? 'lock' : isOwn(entry) ? 'person' : 'eye'}
        tone={isUrgent ? 'danger' : isRefused ? 'warning' : undefined}
        title={entrySentence(entry)}
        detail={detail}
        {...opening}
      />
    )
  }
  return (
    <div class="entries">
      <List>{props.entries.map(rowOf)}</List>
    </div>
  )
}

const isFailedProof = (error: unknown): boolean =>
  /^(?:CLIENT_PROOF_MISMATCH|PROOF_|CERTIFICATE_)/.test(errorCode(error) ?? '')

/** Shows `children` if there are entries, and always what is wrong with the list. */
export function FeedState(props: {
  readonly feed: Feed
  readonly children: ComponentChildren
}): JSX.Element {
  const { trails, entries, isReady, hasOlder, paging, retry } = props.feed
  const places = usePlaces()
  const failed = trails.filter(({ error }) => error !== undefined)
  const error = failed.some((each) => isFailedProof(each.error))
    ? new UserError(text.proofFailed)
    : failed[0]?.error
  const isEmpty = entries.length === 0 && failed.length === 0
  if (!isReady || (isEmpty && trails.some(({ isCurrent }) => !isCurrent))) return <Loading />
  return (
    <>
      {error !== undefined && (failed.length === trails.length || error instanceof UserError) && (
        <Problem error={error} onRetry={retry} />
      )}
      {failed.length > 0 && failed.length < trails.length && (
        <Note tone="warning">
          <p>{text.unread(places(failed.map(({ member }) => member)))}</p>
          <Button onClick={retry}>{common.retry}</Button>
        </Note>
      )}
      <NodeWarnings feed={props.feed} />
      {failed.length === 0 && trails.some(({ isLive }) => !isLive) && <Note>{text.notLive}</Note>}
      {entries.some(({ decisions }) => decisions.some(({ hasGaps }) => hasGaps)) && (
        <Note>{text.gaps}</Note>
      )}
      <Announcer newest={entries[0]} />
      {entries.length > 0 && props.children}
      {isEmpty && !paging.isPending && (
        <Empty icon="eye" title={hasOlder ? text.nothingLately : text.nothing}>
          <p class="muted">{text.nothingHint}</p>
        </Empty>
      )}
      {paging.isPending && <Loading />}
      {paging.state === 'failed' && <Problem error={paging.error} />}
    </>
  )
}

export function NodeWarnings({ feed }: { readonly feed: Pick<Feed, 'trails'> }): JSX.Element {
  const { institutions } = useNetwork().settings
  const places = usePlaces()
  const warnings = feed.trails.flatMap((trail) => trail.warnings)
  const memberAt = (url: string): number =>
    institutions.find(({ node }) => new URL(node).host === new URL(url).host)?.member ?? 0
  const notes = (['withheld', 'unproven', 'differs', 'silent'] as const).map((kind) => {
    const members = warnings.flatMap((each) => (each.kind === kind ? [memberAt(each.node)] : []))
    if (members.length === 0) return null
    const words = text.warnings[kind](places(members))
    if (kind === 'silent') return <Note key={kind}>{words}</Note>
    return (
      <div key={kind} role="alert">
        <Note tone="danger">{words}</Note>
      </div>
    )
  })
  const fromMs = Math.max(0, ...warnings.map((each) => each.completeFromMs ?? 0))
  return (
    <>
      {notes}
      {fromMs > 0 && <Note>{text.deleted(formatDate(fromMs))}</Note>}
    </>
  )
}

/** Tells a screen reader of an entry that arrives while the page is open. */
function Announcer({ newest }: { readonly newest: Entry | undefined }): JSX.Element {
  const first = useRef(newest?.height ?? 0)
  const isNew = newest !== undefined && newest.height > first.current && !isOwn(newest)
  return (
    <p class="visually-hidden" role="status">
      {isNew && text.newEntry(entrySentence(newest))}
    </p>
  )
}
