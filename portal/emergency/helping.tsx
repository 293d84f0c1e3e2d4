/** For a contact: their contact code, and the people who have named them. */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { toHex } from 'stele'
import { emergencyCardText } from 'stele/emergency'
import { getFamily, listWalletWards } from 'stele/family'
import { useSession, type Session } from '../app/session.ts'
import { MailPrompt } from '../mail/cards.tsx'
import { text } from '../text/contacts.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { List } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Page } from '../ui/page.tsx'
import { QrCode } from '../ui/qr-code.tsx'
import { Empty } from '../ui/states.tsx'
import { cardOf, clientOf, ownNumbers } from './accounts.ts'
import { useNoticeWatch } from './use-notice-watch.ts'
import { WardRecords, type WardChart } from './ward-chart.tsx'
import { WardRow } from './ward.tsx'
import type { WardAccount } from './ward-chart.tsx'
import { ContactRequests } from '../recovery/contact-requests.tsx'
import { OwnAppointments } from '../representatives/own-appointments.tsx'
import { ContactTakeovers } from '../representatives/contact-takeovers.tsx'

const WAIT_MS = { margin: 1_000, max: 3_600_000 } as const

/** One list for each person. Accounts belong together once they have the same name. */
async function loadWards(session: Session, signal: AbortSignal): Promise<WardAccount[][]> {
  const client = clientOf(session)
  const wards = await listWalletWards(client, session.wallet, { signal })
  const accounts = wards
    .filter(({ isGuardian }) => isGuardian)
    // Nodes list the newest event first, which would move a row while it is being used.
    .sort((a, b) => (toHex(a.subject) < toHex(b.subject) ? -1 : 1))
    .map(async (ward): Promise<WardAccount> => {
      const account = session.wallet.account(ward.relation)
      const { petitions } = await getFamily(client, { account, subject: ward.subject, signal })
      const open = petitions.filter((each) => each.open && each.aim === 'access')
      const access = open.find(({ readyMs }) => readyMs !== null) ?? open.at(-1)
      const hasAgreed = access?.approvals.some((each) => toHex(each) === toHex(account.id)) ?? false
      return { ...ward, account, access, hasAgreed }
    })
  const keyOf = ({ label, subject }: WardAccount): string => label?.toLowerCase() ?? toHex(subject)
  return [...Map.groupBy(await Promise.all(accounts), keyOf).values()]
}

export default function Helping(): JSX.Element {
  const session = useSession()
  const wards = useLoad((signal) => loadWards(session, signal), [session])
  const isLive = useNoticeWatch(clientOf(session), session.wallet, wards.reload)
  const [chart, setChart] = useState<WardChart>()
  useEffect(() => {
    // No notice tells that a delay is over.
    const ends = (wards.value ?? [])
      .flat()
      .flatMap(({ access }) => (access?.state === 'waiting' ? [access.readyMs!] : []))
    if (ends.length === 0) return undefined
    const leftMs = Math.min(Math.max(Math.min(...ends) - Date.now(), 0), WAIT_MS.max)
    const timer = setTimeout(wards.reload, leftMs + WAIT_MS.margin)
    return () => clearTimeout(timer)
  }, [wards.value])
  if (chart !== undefined) return <WardRecords chart={chart} onClose={() => setChart(undefined)} />
  return (
    <Page title={text.helping} lead={text.helpingLead} back="/emergency">
      <OwnAppointments />
      <ContactTakeovers />
      <ContactRequests />
      <Card title={text.people} lead={!isLive && text.notLive}>
        <Loaded load={wards}>
          {(people) =>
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
      {session.patientAccounts.length > 0 && <OwnCode />}
      <MailPrompt />
    </Page>
  )
}

function OwnCode(): JSX.Element {
  const session = useSession()
  const code = emergencyCardText(cardOf(session))
  const copying = useChange()
  return (
    <Card title={text.ownCodeTitle} lead={text.ownCodeLead}>
      <QrCode text={code} label={text.qrLabel} />
      <p>{text.numbers(ownNumbers(session))}</p>
      <Button kind="primary" onClick={() => copying.run(() => navigator.clipboard.writeText(code))}>
        {text.copy}
      </Button>
      <ChangeStatus change={copying}>{text.copied}</ChangeStatus>
      <details>
        <summary>{text.asText}</summary>
        <div class="field">
          <textarea
            readOnly
            rows={6}
            aria-label={text.ownCodeTitle}
            value={code}
            onFocus={(event) => event.currentTarget.select()}
          />
        </div>
      </details>
    </Card>
  )
}
