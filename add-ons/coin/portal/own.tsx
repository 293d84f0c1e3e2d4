/** A patient's coins: balance, address, vouchers, payments and statement. */
import type { JSX } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { SteleError, type Client } from 'stele'
import { coinAddress, coinClient, errorCode, getFeature, getStatement } from 'stele/portal'
import { listVouchers, redeemVoucher, refundCoins, releaseCoins } from 'stele/portal'
import type { HeldPayment } from 'stele/portal'
import { useNetwork, useSession } from '../../../portal/app/session.ts'
import { text } from '../../../portal/text/add-ons/coins.ts'
import { text as common } from '../../../portal/text/common.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { ChangeStatus, useChange } from '../../../portal/ui/change.tsx'
import { formatDate, joinWords } from '../../../portal/ui/format.ts'
import { List, Row } from '../../../portal/ui/list.tsx'
import { Loaded, useLoad } from '../../../portal/ui/load.tsx'
import { Card, Note, Page } from '../../../portal/ui/page.tsx'
import { QrCode } from '../../../portal/ui/qr-code.tsx'
import { Pay } from './pay.tsx'
import { inWords, StatementCard, usePartyName } from './statement.tsx'

interface Own {
  /** Signs as the coin account. */
  readonly client: Client
  readonly reload: () => void
}

export default function OwnCoins(): JSX.Element {
  const network = useNetwork()
  const { wallet, patientAccounts } = useSession()
  const client = useMemo(() => coinClient(network.client, wallet), [network, wallet])
  const load = useLoad(async () => {
    const feature = await getFeature(patientAccounts[0]!.client, 'coin')
    if (feature?.settings.kind !== 'coin') return { isOn: false, confirmers: [] }
    const statement = await getStatement(client).catch((error: unknown) => {
      if (errorCode(error) !== 'COIN_ACCOUNT_CLOSED') throw error
    })
    return { isOn: feature.on, confirmers: feature.settings.value.confirmers, statement }
  }, [client])
  const own = { client, reload: load.reload }
  return (
    <Page title={text.title} lead={text.lead}>
      <Loaded load={load}>
        {({ isOn, confirmers, statement }) => (
          <>
            {!isOn && <Note>{text.off}</Note>}
            {(isOn || statement) && (
              <Card
                title={statement ? text.balance(statement.balance) : text.notOpen}
                lead={
                  isOn &&
                  text.join(joinWords(confirmers.map((each) => network.institution(each).name)))
                }
              >
                <Address address={coinAddress(client)} />
              </Card>
            )}
            {isOn && <Vouchers {...own} />}
            {statement && <Held {...own} held={statement.held} />}
            {isOn && statement && <Pay client={client} onPaid={load.reload} />}
            {statement && <StatementCard statement={statement} />}
          </>
        )}
      </Loaded>
    </Page>
  )
}

function Address({ address }: { readonly address: string }): JSX.Element {
  return (
    <details>
      <summary>{text.showAddress}</summary>
      <div class="stack">
        <QrCode text={address} label={text.address} />
        <p class="written">{address}</p>
        <p class="muted">{text.addressHint}</p>
      </div>
    </details>
  )
}

function Vouchers({ client, reload }: Own): JSX.Element {
  const { institution } = useNetwork()
  const { patientAccounts } = useSession()
  const [taken, setTaken] = useState<readonly string[]>([])
  const change = useChange()
  const load = useLoad(async () => {
    const unread: string[] = []
    const lists = patientAccounts.map(async (account) => {
      const at = institution(account.member)
      if (at.portal === undefined) return []
      const vouchers = await listVouchers(account.client, at).catch((error: unknown) => {
        if (!(error instanceof SteleError)) throw error
        unread.push(at.name)
        return []
      })
      return vouchers.filter(({ isRedeemed }) => !isRedeemed).map((each) => ({ ...each, at }))
    })
    return { all: (await Promise.all(lists)).flat(), unread }
  }, [patientAccounts])
  return (
    <Loaded load={load}>
      {({ all, unread }) => (
        <>
          {unread.length > 0 && (
            <Note tone="warning">
              <p>{text.unread(joinWords(unread))}</p>
              <Button onClick={load.reload}>{common.retry}</Button>
            </Note>
          )}
          {all.length > 0 && (
            <Card title={text.vouchers} lead={text.vouchersHint}>
              {all
                .filter(({ code }) => !taken.includes(code))
                .map(({ code, study, amount, at }) => {
                  const take = async (): Promise<void> => {
                    await redeemVoucher(at, { code, address: coinAddress(client) }).catch(inWords)
                    setTaken([...taken, code])
                    reload()
                  }
                  return (
                    <List key={code}>
                      <Row icon="flask" title={study} detail={at.name}>
                        <div class="actions">
                          <Button
                            kind="primary"
                            busy={change.isPending}
                            onClick={() => change.run(take)}
                          >
                            {text.take(amount)}
                          </Button>
                        </div>
                      </Row>
                    </List>
                  )
                })}
              <ChangeStatus change={change}>{text.taken}</ChangeStatus>
            </Card>
          )}
        </>
      )}
    </Loaded>
  )
}

function Held({
  client,
  reload,
  held,
}: Own & { readonly held: readonly HeldPayment[] }): JSX.Element | null {
  const nameOf = usePartyName()
  const change = useChange()
  if (held.length === 0 && change.state === 'idle') return null
  const end = (action: typeof releaseCoins, escrow: string) => (): unknown =>
    change.run(() => action(client, escrow).catch(inWords)).then(reload)
  const rowOf = ({ escrow, amount, party, untilMs, service }: HeldPayment): JSX.Element => (
    <Row
      key={escrow}
      title={text.heldFor(amount, nameOf(party))}
      detail={text.heldUntil(formatDate(untilMs!))}
    >
      <div class="actions">
        {service !== null && (
          <Button busy={change.isPending} onClick={end(releaseCoins, escrow)}>
            {text.release}
          </Button>
        )}
        {untilMs! <= client.nowMs() && (
          <Button busy={change.isPending} onClick={end(refundCoins, escrow)}>
            {text.refund}
          </Button>
        )}
      </div>
    </Row>
  )
  return (
    <Card title={text.held}>
      {held.length > 0 && <List>{held.map(rowOf)}</List>}
      <ChangeStatus change={change}>{text.ended}</ChangeStatus>
    </Card>
  )
}
