/** The patient chooses what her summary holds, and prints it, saves it or makes a link. */
import type { JSX } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { useNetwork, useSession } from '../app/session.ts'
import { Gaps } from '../chart/gaps.tsx'
import { printPage } from '../chart/printing.ts'
import { text } from '../text/health-links.ts'
import { Button } from '../ui/button.tsx'
import { download } from '../ui/download.ts'
import { Check } from '../ui/form.tsx'
import { formatDate } from '../ui/format.ts'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { BundleView } from './bundle-view.tsx'
import { loadContent, type Content } from './content.ts'
import { LinkList, useLinks } from './links.tsx'
import { NewLink } from './new-link.tsx'

export default function Give(): JSX.Element {
  const network = useNetwork()
  const session = useSession()
  const content = useLoad(() => loadContent(network, session), [session])
  const links = useLinks()
  return (
    <div class="handout">
      <Page title={text.title} lead={text.lead} back="/sharing" wide>
        <div class="stack no-print">
          <LinkList load={links} />
        </div>
        <Loaded load={content}>
          {(value) => <Choices content={value} onLink={links.reload} />}
        </Loaded>
      </Page>
    </div>
  )
}

function Choices(props: { readonly content: Content; readonly onLink: () => void }): JSX.Element {
  const { chart, sensitive, options, bundleOf } = props.content
  const [withSensitive, setWithSensitive] = useState(false)
  const [isMaking, setMaking] = useState(false)
  const bundle = useMemo(() => bundleOf(withSensitive), [bundleOf, withSensitive])
  return (
    <>
      <div class="stack no-print">
        {sensitive.length > 0 && (
          <Card>
            <Check label={text.sensitive} checked={withSensitive} onChange={setWithSensitive} />
            <Note tone={withSensitive ? 'info' : 'warning'}>
              {withSensitive ? text.included : text.leftOut}
            </Note>
            <List>
              {sensitive.map((line) => (
                <Row key={line} title={line} />
              ))}
            </List>
          </Card>
        )}
        <div class="actions">
          <Button kind="primary" icon="phone" onClick={() => setMaking(true)}>
            {text.newLink}
          </Button>
          <Button icon="print" onClick={printPage}>
            {text.print}
          </Button>
          <Button
            icon="download"
            onClick={() => download('patient-summary.json', JSON.stringify(bundle))}
          >
            {text.download}
          </Button>
        </div>
        <p class="muted">{text.copies}</p>
        <Gaps chart={chart} />
        <h2>{text.preview}</h2>
      </div>
      <p class="print-only">{text.printed(formatDate(options.nowMs))}</p>
      <BundleView bundle={bundle} options={options} />
      {isMaking && (
        <NewLink bundle={bundle} onMade={props.onLink} onClose={() => setMaking(false)} />
      )}
    </>
  )
}
