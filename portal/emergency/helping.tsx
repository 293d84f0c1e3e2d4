/** The people whom the user acts for, and those who have named the user as a contact. */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { toHex } from 'stele'
import { MailPrompt } from '../mail/cards.tsx'
import { getFamily } from 'stele/family'
import { useNetwork, useSession, type Session } from '../app/session.ts'
import { text } from '../text/contacts.ts'
import { List } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Page } from '../ui/page.tsx'
import { Empty } from '../ui/states.tsx'
import { clientOf } from './accounts.ts'
import { useNoticeWatch } from './use-notice-watch.ts'
import { WardRecords, type WardChart } from './ward-chart.tsx'
import { WardRow } from './ward.tsx'
import type { WardAccount } from './ward-chart.tsx'
import { ContactRequests } from '../recovery/contact-requests.tsx'
import { OwnAppointments } from '../representatives/own-appointments.tsx'
import { ContactTakeovers } from '../representatives/contact-takeovers.tsx'
import type { HelpedPerson } from 'stele/portal'
import { currentVault } from '../account/vault.ts'
import { loadHelped } from '../family/helped.ts'
import { IncompleteNote } from '../family/incomplete-note.tsx'
import { OfferCard } from '../family/offer-card.tsx'
import { Represented } from '../family/represented.tsx'
import { ContactVetoes } from '../representatives/contact-vetoes.tsx'

const WAIT_MS = { margin: 1_000, max: 3_600_000 } as const

interface GuardedAccount extends WardAccount {
  /** The open request may be in a part of the audit archive that cannot be read. */
  readonly isIncomplete: boolean
}

/** The person's accounts for which the user is a contact, each with its open request. */
function loadRequests(
  session: Session,
  { name, accounts }: HelpedPerson,
  signal: AbortSignal,
): Promise<GuardedAccount[]> {
  const guarded = accounts
    .filter(({ isGuardian }) => isGuardian)
    .map(async (ward): Promise<GuardedAccount> => {
      const account = session.wallet.account(ward.relation)
      const { petitions, incomplete } = await getFamily(clientOf(session), {
        account,
        subject: ward.subject,
        signal,
      })
      const open = petitions.filter((each) => each.open && each.aim === 'access')
      const access = open.find(({ readyMs }) => readyMs !== null) ?? open.at(-1)
      const hasAgreed = access?.approvals.some((each) => toHex(each) === toHex(account.id)) ?? false
      return { ...ward, name, account, access, hasAgreed, isIncomplete: incomplete === true }
    })
  return Promise.all(guarded)
}

export default function Helping(): JSX.Element {
  const session = useSession()
  const network = useNetwork()
  const [offers] = useState(() => currentVault()?.keyring.offers ?? [])
  const wards = useLoad(
    async (signal) => {
      const { people, isIncomplete } = await loadHelped(network, session)
      const lists = await Promise.all(people.map((person) => loadRequests(session, person, signal)))
      return {
        people,
        guarded: lists.filter(({ length }) => length > 0),
        isIncomplete: isIncomplete || lists.flat().some((each) => each.isIncomplete),
      }
    },
    [session],
  )
  const isLive = useNoticeWatch(network.client, session.wallet, wards.reload)
  const [chart, setChart] = useState<WardChart>()
  useEffect(() => {
    // No notice tells that a delay is over.
    const ends = (wards.value?.guarded ?? [])
      .flat()
      .flatMap(({ access }) => (access?.state === 'waiting' ? [access.readyMs!] : []))
    if (ends.length === 0) return undefined
    const leftMs = Math.min(Math.max(Math.min(...ends) - Date.now(), 0), WAIT_MS.max)
    const timer = setTimeout(wards.reload, leftMs + WAIT_MS.margin)
    return () => clearTimeout(timer)
  }, [wards.value])
  if (chart !== undefined) return <WardRecords chart={chart} onClose={() => setChart(undefined)} />
  return (
    <Page title={text.helping} lead={text.helpingLead}>
      {wards.value?.isIncomplete && <IncompleteNote />}
      <OwnAppointments />
      <ContactVetoes />
      <ContactTakeovers />
      <ContactRequests />
      {offers.map((offer) => (
        <OfferCard key={offer.token} offer={offer} />
      ))}
      <Represented people={wards.value?.people ?? []} onChange={wards.reload} />
      <Card title={text.people} lead={!isLive && text.notLive}>
        <Loaded load={wards}>
          {({ guarded: people }) =>
            people.length === 0 ? (
              <Empty icon="heart" title={text.nobody} />
            ) : (
              <List>
                {people.map((accounts) => (
                  <WardRow
                    key={toHex(accounts[0]!.subject)}
                    accounts={accounts}
                    onChange={wards.reload}
                    onRead={setChart}
                  />
                ))}
              </List>
            )
          }
        </Loaded>
      </Card>
      <MailPrompt />
    </Page>
  )
}
