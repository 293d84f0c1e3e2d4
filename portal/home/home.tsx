/** The patient's first screen: what needs attention, what is new, her health, who read, and who has access. */
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import { opensNothing, type Sharing, type SharingGroup } from 'stele/portal'
import { useNetwork } from '../app/session.ts'
import { ListState } from '../sharing/list-state.tsx'
import { consentDay, hasEnded, namedGroup } from '../sharing/names.ts'
import { useSharing } from '../sharing/sharer.ts'
import { StopDialog, type Stopping } from '../sharing/stop.tsx'
import { text } from '../text/home.ts'
import { text as sharingText } from '../text/sharing.ts'
import { Button } from '../ui/button.tsx'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad, type Load } from '../ui/load.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { Loading } from '../ui/states.tsx'
import { Decisions } from './decisions.tsx'

export default function Home(): JSX.Element {
  const sharing = useSharing()
  // The other cards' scripts wait, so that they never delay a veto or stopping a sharing.
  const mayLoad = (sharing.value ?? sharing.error) !== undefined
  const { value: later, error } = useLoad(
    async () => (mayLoad ? import('./later-cards.tsx') : undefined),
    [mayLoad],
  )
  const share = (
    <Button kind="primary" icon="plus" to="/sharing/new">
      {sharingText.share}
    </Button>
  )
  return (
    <Page title={text.title} actions={share}>
      <Decisions />
      {later ? <later.Overview sharing={sharing} /> : error === undefined && <Loading />}
      {error !== undefined && <Note tone="warning">{text.restUnread}</Note>}
      <Access load={sharing}>{later && <later.ConsentRule />}</Access>
      {later && <later.Suggestions />}
    </Page>
  )
}

function endOf(group: SharingGroup): string {
  if (hasEnded(group)) return text.ended
  const terms = group.terms.filter((each) => !opensNothing(each))
  if (terms.length === 0)
    return group.terms.some(({ restriction }) => restriction === 'paused') ? text.paused : text.void
  if (terms.every(({ policy }) => policy?.isBlocked)) return text.blocked
  const endMs = Math.max(...terms.map(({ rules }) => rules[0]!.untilMs ?? Infinity))
  return endMs === Infinity ? text.noEnd : text.until(consentDay(endMs - 1))
}

function Access(props: {
  readonly load: Load<Sharing>
  readonly children: ComponentChildren
}): JSX.Element {
  const { load, children } = props
  const network = useNetwork()
  const [stopping, setStopping] = useState<Stopping>()
  const permitsOf = ({ groups }: Sharing): SharingGroup[] =>
    groups.filter(({ effect }) => effect === 'permit')
  const rowOf = (group: SharingGroup, sharing: Sharing): JSX.Element => {
    const { name, detail } = namedGroup(group, sharing, network)
    const picture = !group.grantee ? 'people' : 'member' in group.grantee ? 'hospital' : undefined
    return (
      <Row
        key={group.key}
        {...(picture ? { icon: picture } : { avatar: name })}
        title={name}
        detail={[detail, endOf(group)].filter(Boolean).join(', ')}
      >
        {hasEnded(group) ? (
          <Button to="/sharing" label={text.reviewFor(name)}>
            {text.review}
          </Button>
        ) : (
          <Button
            kind="danger"
            label={sharingText.stopWith(name)}
            onClick={() => setStopping({ group, sharing })}
          >
            {sharingText.stop}
          </Button>
        )}
      </Row>
    )
  }
  return (
    <Card title={text.access}>
      <Loaded load={load}>
        {(sharing) => (
          <>
            <ListState sharing={sharing} onRetry={load.reload} />
            {permitsOf(sharing).length > 0 && (
              <List>{permitsOf(sharing).map((group) => rowOf(group, sharing))}</List>
            )}
            {sharing.groups.length > 0 && (
              <Button kind="quiet" to="/sharing">
                {text.seeSharing}
              </Button>
            )}
          </>
        )}
      </Loaded>
      {children}
      {stopping && (
        <StopDialog {...stopping} onChange={load.reload} onClose={() => setStopping(undefined)} />
      )}
    </Card>
  )
}
