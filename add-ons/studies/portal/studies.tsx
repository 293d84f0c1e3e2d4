/** A researcher's studies. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { listOwnStudies } from 'stele/portal'
import { text } from '../../../portal/text/staff/studies.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { formatDate } from '../../../portal/ui/format.ts'
import { List, Row } from '../../../portal/ui/list.tsx'
import { Loaded, useLoad } from '../../../portal/ui/load.tsx'
import { Badge, Card, Page } from '../../../portal/ui/page.tsx'
import { Empty } from '../../../portal/ui/states.tsx'
import { useGateway } from './gateway.ts'
import { Request } from './request.tsx'
import { Status, TONES } from './status.tsx'

const NEW = 'new'

export default function Studies(): JSX.Element {
  const [open, setOpen] = useState<string>()
  const back = (): void => setOpen(undefined)
  if (open === undefined) return <Overview onOpen={setOpen} />
  return open === NEW ? (
    <Request onSent={setOpen} onBack={back} />
  ) : (
    <Status id={open} onBack={back} />
  )
}

function Overview({ onOpen }: { readonly onOpen: (id: string) => void }): JSX.Element {
  const { client, at } = useGateway()
  const load = useLoad(() => listOwnStudies(client, at), [client])
  const add = (
    <Button kind="primary" icon="plus" onClick={() => onOpen(NEW)}>
      {text.list.add}
    </Button>
  )
  return (
    <Page title={text.list.title} actions={add}>
      <Loaded load={load}>
        {(items) => (
          <Card>
            {items.length === 0 ? (
              <Empty icon="flask" title={text.list.none} />
            ) : (
              <List>
                {items.map(({ id, study, state, requestedMs }) => (
                  <Row
                    key={id}
                    icon={study.series ? 'pulse' : 'flask'}
                    title={study.title}
                    detail={formatDate(requestedMs)}
                    aside={<Badge tone={TONES[state]}>{text.states[state]}</Badge>}
                    onClick={() => onOpen(id)}
                  />
                ))}
              </List>
            )}
          </Card>
        )}
      </Loaded>
    </Page>
  )
}
