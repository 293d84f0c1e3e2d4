/** For a representative: who can read the patient's records, and a button to stop each of them. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { WalletWard } from 'stele/family'
import { listSharing, type Sharing } from 'stele/portal'
import { useNetwork } from '../app/session.ts'
import { text } from '../text/sharing.ts'
import { Button } from '../ui/button.tsx'
import { List, Row } from '../ui/list.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card } from '../ui/page.tsx'
import { namedGroup } from './names.ts'
import { usePlaces, useSharer } from './sharer.ts'
import { StopDialog, type Stopping } from './stop.tsx'

interface Props {
  readonly ward: WalletWard
  readonly name: string
}

export function WardSharing({ ward, name: patient }: Props): JSX.Element {
  const network = useNetwork()
  const places = usePlaces()
  const sharer = { ...useSharer(), wards: [ward] }
  const load = useLoad((signal) => listSharing(sharer, signal), [ward])
  const [stopping, setStopping] = useState<Stopping>()
  function listOf(sharing: Sharing): JSX.Element {
    const rows = sharing.groups
      .filter(({ effect }) => effect === 'permit')
      .map((group) => {
        const { name, detail } = namedGroup(group, sharing, network)
        return (
          <Row key={group.key} icon="people" title={name} detail={detail}>
            <Button
              kind="danger"
              label={text.stopWith(name)}
              onClick={() => setStopping({ group, sharing })}
            >
              {text.stop}
            </Button>
          </Row>
        )
      })
    return rows.length > 0 ? <List>{rows}</List> : <p>{text.forWard.none}</p>
  }
  return (
    <Card title={text.forWard.title(patient, places([ward.member]))}>
      <Loaded load={load}>{listOf}</Loaded>
      {stopping && (
        <StopDialog
          {...stopping}
          ward={sharer}
          onChange={load.reload}
          onClose={() => setStopping(undefined)}
        />
      )}
    </Card>
  )
}
