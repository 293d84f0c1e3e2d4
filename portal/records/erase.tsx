/** Explains erasure, erases everything at a hospital, and lists what was erased. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { erasePatient, toHex } from 'stele'
import {
  CARRYING_PROTOCOL,
  eraseMergedAccounts,
  explainErasures,
  type ExplainedErasure,
} from 'stele/portal'
import { useNetwork, useSession, type OwnAccount, type Session } from '../app/session.ts'
import { UndecidedAccounts } from '../sharing/merges.tsx'
import { text } from '../text/records.ts'
import { Button } from '../ui/button.tsx'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Badge, Card, Note, Page } from '../ui/page.tsx'
import { Empty } from '../ui/states.tsx'
import { ConfirmErasure } from './confirm.tsx'
import { PastErasure } from './confirmations.tsx'
import { forgetChart } from './own-chart.ts'

interface Past {
  readonly own: OwnAccount
  readonly erasure: ExplainedErasure
}

const PAGE = 3

async function listPast({ patientAccounts }: Session, signal: AbortSignal): Promise<Past[]> {
  const accounts = patientAccounts.map(({ account }) => account)
  const lists = await Promise.all(
    patientAccounts
      .filter(({ suspended }) => !suspended)
      .map(async (own) =>
        (await explainErasures(own.client, { accounts, signal })).map((erasure) => ({
          own,
          erasure,
        })),
      ),
  )
  return lists.flat().sort((a, b) => b.erasure.timeMs - a.erasure.timeMs)
}

export default function Erase(): JSX.Element {
  const network = useNetwork()
  const session = useSession()
  const past = useLoad((signal) => listPast(session, signal), [session])
  const node = useLoad((signal) => network.client.call('node_info', {}, { signal }), [network])
  const keepsRefusals = (node.value?.protocol ?? 1) >= CARRYING_PROTOCOL
  const [doomed, setDoomed] = useState<OwnAccount>()
  const [done, setDone] = useState<string>()
  const placeOf = ({ member }: OwnAccount): string => network.institution(member).name

  async function erase(own: OwnAccount): Promise<void> {
    try {
      const { erasures } = await erasePatient(own.client)
      const isFinal = erasures.some(({ waiting }) => !waiting)
      // An erasure that waits may be undone, and the records then need the tag key.
      if (isFinal) {
        session.wallet.eraseTagKey(own.relation)
        await session.save()
      }
      const held = session.patientAccounts.map(({ account }) => account)
      const { erased, undecided } = await eraseMergedAccounts(own.client, own.account.id, held)
      for (const { account } of erased.filter((each) => each.isFinal)) {
        session.wallet.eraseTagKey(session.patientAccounts[held.indexOf(account)]!.relation)
        await session.save()
      }
      const areFinal = isFinal && erased.every((each) => each.isFinal)
      if (undecided.length > 0) setDone(areFinal ? text.fileDone : text.fileDelayed)
      else setDone((areFinal ? text.allDone : text.allDelayed)(placeOf(own)))
    } finally {
      // The records may be gone even if a later step failed.
      forgetChart(session)
      past.reload()
    }
  }
  function actionAt(own: OwnAccount, list: readonly Past[]): JSX.Element {
    const whole = list.filter((each) => each.own === own && each.erasure.all)
    const isErased = whole.some(({ erasure }) => !erasure.waiting)
    if (!isErased && whole.length > 0) return <Badge>{text.closed}</Badge>
    // A sample person's wallet is not saved, so it always comes with its tag key.
    const hasKey = !session.sample && session.wallet.relations[own.relation]?.tagKey !== undefined
    if (isErased && !hasKey) return <Badge>{text.erased}</Badge>
    const label = isErased ? text.finish : text.allButton
    return (
      <Button kind="danger" label={`${label}: ${placeOf(own)}`} onClick={() => setDoomed(own)}>
        {label}
      </Button>
    )
  }
  return (
    <Page title={text.eraseTitle} lead={text.eraseLead}>
      <Card title={text.goes}>
        <Points points={text.goesList} />
        <h2>{text.stays}</h2>
        <Points points={text.staysList} />
      </Card>
      <Note>
        <p>{text.instead}</p>
        <Button to="/sharing">{text.toSharing}</Button>
      </Note>
      <Card
        title={text.one}
        lead={text.oneHow}
        actions={<Button to="/records">{text.toRecords}</Button>}
      />
      <Loaded load={past}>
        {(list) => (
          <>
            <Card title={text.all}>
              <List>
                {session.patientAccounts.map((own) => (
                  <Row key={own.relation} title={placeOf(own)} aside={actionAt(own, list)} />
                ))}
              </List>
              <div role="status" class="status">
                {done && <Note tone="good">{done}</Note>}
                <UndecidedAccounts key={list.length} />
              </div>
            </Card>
            <History list={list} />
          </>
        )}
      </Loaded>
      {doomed && (
        <ConfirmErasure
          title={text.allQuestion(placeOf(doomed))}
          erase={() => erase(doomed)}
          onClose={() => setDoomed(undefined)}
        >
          <p>{text.allWarning(placeOf(doomed))}</p>
          <p>{keepsRefusals ? text.refusalsKept : text.choicesLost}</p>
        </ConfirmErasure>
      )}
    </Page>
  )
}

function Points({ points }: { readonly points: readonly string[] }): JSX.Element {
  return (
    <ul class="stack tight">
      {points.map((point) => (
        <li key={point}>{point}</li>
      ))}
    </ul>
  )
}

function History({ list }: { readonly list: readonly Past[] }): JSX.Element {
  const [shown, setShown] = useState(PAGE)
  return (
    <Card title={text.past} lead={list.length > 0 && text.pastLead}>
      {list.length === 0 ? (
        <Empty icon="shield" title={text.nothingErased} />
      ) : (
        <List>
          {list.slice(0, shown).map((each) => (
            <PastErasure key={toHex(each.erasure.id)} {...each} />
          ))}
        </List>
      )}
      {list.length > shown && (
        <Button onClick={() => setShown(shown + PAGE)}>{text.earlier}</Button>
      )}
    </Card>
  )
}
