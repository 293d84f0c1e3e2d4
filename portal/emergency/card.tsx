/** The emergency card, to print or save. */
import type { JSX } from 'preact'
import { useEffect, useMemo, useState } from 'preact/hooks'
import { emergencyCardSvg } from 'stele/emergency'
import { useSession } from '../app/session.ts'
import { text } from '../text/emergency.ts'
import { Button } from '../ui/button.tsx'
import { download } from '../ui/download.ts'
import { Check } from '../ui/form.tsx'
import { Card, Page } from '../ui/page.tsx'
import { cardOf } from './accounts.ts'
import './emergency.css'

export default function EmergencyCard(): JSX.Element {
  const session = useSession()
  const [isNamed, setNamed] = useState(true)
  const svg = useMemo(() => {
    const holder = session.ward ?? session.wallet.holder ?? { name: session.name }
    return emergencyCardSvg(cardOf(session), isNamed ? holder : undefined)
  }, [session, isNamed])
  const url = useMemo(() => URL.createObjectURL(new Blob([svg], { type: 'image/svg+xml' })), [svg])
  useEffect(() => () => URL.revokeObjectURL(url), [url])
  return (
    <Page title={text.card} lead={text.cardLead} back="/emergency">
      <img class="emergency-card" src={url} alt={text.cardImage} />
      <div class="no-print">
        <div class="stack">
          <Check label={text.withName} checked={isNamed} onChange={setNamed} />
          <div class="actions">
            <Button kind="primary" icon="print" onClick={() => print()}>
              {text.print}
            </Button>
            <Button icon="download" onClick={() => download(text.fileName, svg)}>
              {text.save}
            </Button>
          </div>
          <Card title={text.reveals}>
            <ul class="emergency-points">
              {text.revealed.map((point) => (
                <li key={point}>{point}</li>
              ))}
            </ul>
          </Card>
        </div>
      </div>
    </Page>
  )
}
