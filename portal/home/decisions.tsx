/** What needs the patient's attention: clinicians' requests, and notices that can be acted on. */
import type { JSX } from 'preact'
import { useEffect, useMemo, useState } from 'preact/hooks'
import { createClient, toHex } from 'stele'
import { describeNotices, listNotices, watchNotices, type DescribedNotice } from 'stele/emergency'
import { useAddOns, type Warnings } from '../app/add-on.ts'
import { useNetwork, useSession } from '../app/session.ts'
import { useInbox } from '../requests/inbox.ts'
import { namedPerson } from '../sharing/names.ts'
import { usePlaces } from '../sharing/sharer.ts'
import { text as common } from '../text/common.ts'
import { text } from '../text/home.ts'
import { Button } from '../ui/button.tsx'
import { formatMoment } from '../ui/format.ts'
import { List, Row } from '../ui/list.tsx'
import { useLoad, type Load } from '../ui/load.tsx'
import { Card, Note } from '../ui/page.tsx'
import { declarationOf, topicForWard, topicOf, type Topic } from './notice-topics.ts'

/** The pages of an emergency and of sharing mark a notice as seen, once they have shown it. */
const PAGES: Partial<Record<Topic, string>> = {
  emergency: '/emergency/event',
  earlier: '/emergency/event',
  changed: '/sharing',
  merged: '/sharing',
  family: '/emergency/helping',
  erasure: '/erase',
  followUp: '/erase',
}

const loadSeen = (): Promise<typeof import('./seen-notices.ts')> => import('./seen-notices.ts')

const isUrgent = (topic: Topic): boolean =>
  ['emergency', 'veto', 'move', 'overrule', 'read'].includes(topic)

/** The notices of each topic that she has not seen, oldest first. */
function useNotices(): Load<{ topics: Map<Topic, DescribedNotice[]>; isPartial: boolean }> {
  const { patientAccounts, suspendedRelations, wallet, ward } = useSession()
  const { transport, chain } = useNetwork().client
  // The session leaves out a locked account, but she must hear of a request to move it.
  const accounts = useMemo(() => {
    const locked = suspendedRelations.map((relation) => {
      const account = wallet.account(relation)
      return { client: createClient({ transport, chain, account }), subject: account.id }
    })
    return [...patientAccounts, ...locked]
  }, [patientAccounts])
  const [round, setRound] = useState(0)
  const load = useLoad(
    async (signal) => {
      let hasGap = false
      const lists = accounts.map(async ({ client, subject }) => {
        const { notices: listed, unread } = await listNotices(client, { signal })
        hasGap ||= unread.length > 0
        const notices = listed.filter((each) => !ward || toHex(each.subject) === toHex(subject))
        return notices.length === 0
          ? []
          : (await describeNotices(client, notices, { wallet, signal })).notices
      })
      // One hospital's failure must not hide an emergency at another.
      const answers = await Promise.allSettled(lists)
      const notices = answers.flatMap((each) => (each.status === 'fulfilled' ? each.value : []))
      const topics = new Map<Topic, DescribedNotice[]>()
      // If that script does not load, every notice shows.
      const seen = notices.length > 0 ? await loadSeen().catch(() => undefined) : undefined
      const unseen = (await seen?.unseenNotices(wallet, notices)) ?? notices
      for (const notice of unseen.sort((a, b) => a.timeMs - b.timeMs)) {
        const topic = (ward ? topicForWard : topicOf)(declarationOf(notice, notices), Date.now())
        if (topic !== undefined) topics.set(topic, [...(topics.get(topic) ?? []), notice])
      }
      return { topics, isPartial: hasGap || answers.some(({ status }) => status === 'rejected') }
    },
    [accounts],
  )
  useEffect(() => {
    const stop = new AbortController()
    // If a watch ends, the listing fails for the same reason, and shows it.
    const handlers = { onEvent: load.reload, onError: load.reload }
    for (const { client } of accounts)
      watchNotices(client, handlers, { signal: stop.signal }).catch(load.reload)
    return () => stop.abort()
  }, [accounts, round])
  const reload = (): void => {
    load.reload()
    setRound((count) => count + 1)
  }
  return { ...load, reload }
}

function useAddOnWarnings(): Load<Warnings> {
  const addOns = useAddOns()
  const network = useNetwork()
  const session = useSession()
  return useLoad(async () => {
    const found = await Promise.all(
      session.ward ? [] : addOns.flatMap((addOn) => addOn.loadWarnings?.(network, session) ?? []),
    )
    return {
      rows: found.flatMap(({ rows }) => rows),
      isPartial: found.some(({ isPartial }) => isPartial),
    }
  }, [session.patientAccounts])
}

export function Decisions(): JSX.Element {
  const inbox = useInbox()
  const notices = useNotices()
  const warnings = useAddOnWarnings()
  const places = usePlaces()
  const { patientAccounts } = useSession()
  const requests = inbox.value?.requests ?? []
  const topics = [...(notices.value?.topics ?? [])].sort(
    ([a], [b]) => Number(isUrgent(b)) - Number(isUrgent(a)),
  )
  const warningRows = warnings.value?.rows ?? []
  const isPartial =
    notices.value?.isPartial === true ||
    warnings.value?.isPartial === true ||
    warnings.error !== undefined
  const unread = inbox.error
    ? patientAccounts.map(({ member }) => member)
    : (inbox.value?.unread ?? [])
  const retry = (): void => {
    inbox.reload()
    notices.reload()
    warnings.reload()
  }
  return (
    <>
      {warningRows.length + requests.length + topics.length > 0 && (
        <Card title={text.decisions} tone="warning">
          <List>
            {warningRows.map((row) => (
              <Row key={row.to} tone="danger" {...row} />
            ))}
            {topics.map(([topic, all]) => (
              <Row
                key={topic}
                icon={topic === 'emergency' ? 'emergency' : 'alert'}
                tone={isUrgent(topic) ? 'danger' : 'warning'}
                title={text.notices[topic]}
                detail={formatMoment(all.at(-1)!.outageAtMs ?? all.at(-1)!.timeMs)}
                to={PAGES[topic] ?? '/emergency'}
              />
            ))}
            {requests.map(({ id, asker }) => (
              <Row
                key={id}
                icon="inbox"
                tone="info"
                title={text.asks(namedPerson(asker).name)}
                detail={namedPerson(asker).detail}
                to="/home/requests"
              />
            ))}
          </List>
        </Card>
      )}
      {(isPartial || unread.length > 0) && (
        <Note tone="warning">
          {isPartial && <p>{text.noticesUnread}</p>}
          {unread.length > 0 && <p>{text.requestsUnread(places(unread))}</p>}
          <Button onClick={retry}>{common.retry}</Button>
        </Note>
      )}
    </>
  )
}
