/** The patient's links at all her hospitals. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { listHealthLinks, revokeHealthLink, type HealthLink } from 'stele/portal'
import { useNetwork, useSession } from '../app/session.ts'
import { text } from '../text/health-links.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { formatMoment, joinWords } from '../ui/format.ts'
import { List, Row } from '../ui/list.tsx'
import { useLoad, type Load } from '../ui/load.tsx'
import { Card, Note } from '../ui/page.tsx'
import { hostsOf, ShownLink } from './new-link.tsx'

type OwnLink = HealthLink & { revoke(): Promise<void> }
/** `unread` names the hospitals that did not answer. */
type Links = Load<{ readonly links: OwnLink[]; readonly unread: string[] }>

const ROWS_FIRST = 3

/** Newest first. */
export function useLinks(): Links {
  const network = useNetwork()
  const session = useSession()
  return useLoad(async () => {
    const hosts = hostsOf(network, session)
    const answers = await Promise.allSettled(
      hosts.map(async ({ client, at }) =>
        (await listHealthLinks(client, at)).map((link) => ({
          ...link,
          revoke: () => revokeHealthLink(client, at, link.id),
        })),
      ),
    )
    const links = answers.flatMap((each) => (each.status === 'fulfilled' ? each.value : []))
    const unread = hosts
      .filter((_, i) => answers[i]!.status === 'rejected')
      .map(({ at }) => at.name)
    return { links: links.sort((a, b) => b.createdMs - a.createdMs), unread }
  }, [session])
}

function Unread({ load }: { readonly load: Links }): JSX.Element | null {
  if (!load.value?.unread.length) return null
  return <Note tone="warning">{text.unread(joinWords(load.value.unread))}</Note>
}

function LinkRow({
  link,
  onStop,
}: {
  readonly link: OwnLink
  readonly onStop: () => void
}): JSX.Element {
  const { ended, createdMs, untilMs, openings, wrongPasscodes } = link
  const [isShown, setShown] = useState(false)
  const stopping = useChange()
  const detail = (
    <>
      {ended ? text.ended[ended] : text.until(formatMoment(untilMs))}
      <br />
      {text.opened(openings.length)} {wrongPasscodes > 0 && text.wrong(wrongPasscodes)}
    </>
  )
  return (
    <Row icon={ended ? 'lock' : 'phone'} title={text.made(formatMoment(createdMs))} detail={detail}>
      {!ended && (
        <>
          <div class="actions">
            <Button onClick={() => setShown(true)}>{text.show}</Button>
            <Button
              kind="danger"
              busy={stopping.isPending}
              onClick={() => stopping.run(() => link.revoke().then(onStop))}
            >
              {text.stop}
            </Button>
          </div>
          <ChangeStatus change={stopping} />
          {isShown && <ShownLink link={link} onClose={() => setShown(false)} />}
        </>
      )}
    </Row>
  )
}

/** Those that work, and the newest few in any case. */
export function LinkList({
  load,
  lead = text.linksLead,
}: {
  readonly load: Links
  readonly lead?: string
}): JSX.Element {
  const links = load.value?.links.filter(({ ended }, at) => !ended || at < ROWS_FIRST) ?? []
  return (
    <>
      <Unread load={load} />
      {links.length > 0 && (
        <Card title={text.links} lead={lead}>
          <List>
            {links.map((link) => (
              <LinkRow key={link.id} link={link} onStop={load.reload} />
            ))}
          </List>
        </Card>
      )}
    </>
  )
}

/** For an erasure. The hospital that keeps a link cannot know which records it holds. */
export function LinksToStop(): JSX.Element {
  const load = useLinks()
  if (!load.value?.links.some(({ ended }) => !ended)) return <Unread load={load} />
  return <LinkList load={load} lead={text.keepCopies} />
}

/** For Activity. These come from the hospitals' gateways, without a proof from the ledger. */
export function LinkOpenings(): JSX.Element {
  const load = useLinks()
  const [count, setCount] = useState(ROWS_FIRST)
  const all = (load.value?.links ?? [])
    .flatMap(({ openings }) => openings)
    .sort((a, b) => b.timeMs - a.timeMs)
  return (
    <>
      <Unread load={load} />
      {all.length > 0 && (
        <Card
          title={text.openings}
          lead={text.openingsLead}
          actions={<Button to="/sharing/summary">{text.links}</Button>}
        >
          <List>
            {all.slice(0, count).map(({ recipient, timeMs }, at) => (
              <Row
                key={at}
                icon="eye"
                title={text.opening(recipient)}
                detail={formatMoment(timeMs)}
              />
            ))}
          </List>
          {all.length > count && (
            <Button onClick={() => setCount(Infinity)}>{text.allOpenings}</Button>
          )}
        </Card>
      )}
    </>
  )
}
