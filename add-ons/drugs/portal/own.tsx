/** The patient's medicines: those that are recalled, and a check of the code on a box. */
import type { JSX } from 'preact'
import { verifyOwnDrug } from 'stele/portal'
import { useNetwork, useSession } from '../../../portal/app/session.ts'
import { text as common } from '../../../portal/text/common.ts'
import { text } from '../../../portal/text/add-ons/drugs.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { formatDate, joinWords } from '../../../portal/ui/format.ts'
import { Loaded } from '../../../portal/ui/load.tsx'
import { Card, Facts, Note, Page } from '../../../portal/ui/page.tsx'
import { CodeForm, toneOf, WhileOn } from './parts.tsx'
import { useOwnRecalls } from './recalls.ts'

export default function Medicines(): JSX.Element {
  const { institution } = useNetwork()
  const { patientAccounts } = useSession()
  async function check(code: string): Promise<JSX.Element> {
    const all = patientAccounts.map(({ client, member }) => ({ client, at: institution(member) }))
    const answer = await verifyOwnDrug(
      all.filter(({ at }) => at.portal),
      code,
    )
    return (
      <Note tone={toneOf(answer)}>
        {answer.name && <strong>{answer.name}</strong>}
        <p>{answer.reason === 'no serial' ? text.noSerial : text.verdicts[answer.verdict]}</p>
        {answer.reason === 'no separator' && <p>{text.noSeparator}</p>}
        {answer.isFlagged && <p>{text.flagged}</p>}
        {answer.isYours && <p>{text.yours}</p>}
      </Note>
    )
  }
  return (
    <Page title={text.title} lead={text.lead}>
      <WhileOn client={patientAccounts[0]!.client} off={text.off}>
        <Recalls />
        <Card title={text.check}>
          <CodeForm label={text.code} hint={text.codeHint} check={check} />
        </Card>
      </WhileOn>
    </Page>
  )
}

function Recalls(): JSX.Element {
  const load = useOwnRecalls()
  return (
    <Card title={text.recalls}>
      <Loaded load={load}>
        {({ recalls, unread }) => (
          <>
            {unread.length > 0 && (
              <Note tone="warning">
                <p>{text.unread(joinWords(unread))}</p>
                <Button onClick={load.reload}>{common.retry}</Button>
              </Note>
            )}
            {recalls.length + unread.length === 0 && <p>{text.noRecalls}</p>}
            {recalls.map(({ gtin, name, lot, serial, reason, dispensedMs, place }) => (
              <div key={gtin + serial} class="stack tight">
                <h3>{name ?? text.unnamed}</h3>
                <Note tone="danger">{text.call(place)}</Note>
                <Facts
                  items={[
                    [text.why, reason ?? text.missing],
                    [text.lot, lot ?? text.missing],
                    [text.serial, serial],
                    [text.given, formatDate(dispensedMs)],
                  ]}
                />
              </div>
            ))}
          </>
        )}
      </Loaded>
    </Card>
  )
}
