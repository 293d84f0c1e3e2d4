/** A patient's devices at one hospital, with their readings and alerts. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { flushDevices, listDevices, registerDevice, revokeDevice } from 'stele/portal'
import type { Device } from 'stele/portal'
import { useNetwork, useSession } from '../../../portal/app/session.ts'
import { text } from '../../../portal/text/add-ons/devices.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { ChangeStatus, useChange } from '../../../portal/ui/change.tsx'
import { Select } from '../../../portal/ui/form.tsx'
import { formatMoment } from '../../../portal/ui/format.ts'
import { List, Row } from '../../../portal/ui/list.tsx'
import { Loaded, useLoad } from '../../../portal/ui/load.tsx'
import { Badge, Card, Note, Page } from '../../../portal/ui/page.tsx'
import { Empty } from '../../../portal/ui/states.tsx'
import { Charts } from './charts.tsx'
import { AddDevice, ReportStolen } from './dialogs.tsx'
import { ImportFile } from './import-file.tsx'
import { Rules } from './rules.tsx'
import type { HospitalAccount } from './shared.ts'

const TONES = { active: 'good', stopped: 'info', stolen: 'danger' } as const

export default function Devices(): JSX.Element {
  const { institution } = useNetwork()
  const accounts = useSession().patientAccounts
  const [index, setIndex] = useState(0)
  const { client, member } = accounts[index]!
  const options = accounts.map((each, value) => ({ value, label: institution(each.member).name }))
  return (
    <Page title={text.title} lead={text.lead}>
      {accounts.length > 1 && (
        <Select label={text.hospital} options={options} value={index} onChange={setIndex} />
      )}
      <AtHospital key={index} client={client} at={institution(member)} />
    </Page>
  )
}

function AtHospital(place: HospitalAccount): JSX.Element {
  const { client, at } = place
  const list = useLoad(() => listDevices(client, at), [])
  const change = useChange()
  const [done, setDone] = useState('')
  const [dialog, setDialog] = useState<'add' | Device>()
  // Each read of the chart is audited, so it is repeated only when the readings have changed.
  const [round, setRound] = useState(0)
  const act = async (message: string, work: () => Promise<unknown>): Promise<void> => {
    setDone(message)
    await change.run(work)
    list.reload()
  }
  const closeWith = (message: string): Promise<void> => {
    setDialog(undefined)
    return act(message, async () => {})
  }
  const flush = (): Promise<void> =>
    act(text.flushed, () => flushDevices(client, at).then(() => setRound(round + 1)))

  function actionsOf(device: Device): JSX.Element | undefined {
    const { label, state } = device
    if (state === 'stolen') return undefined
    const isOn = state === 'active'
    const toggle = (): Promise<void> =>
      isOn
        ? act(text.stopped(label), () => revokeDevice(client, at, device))
        : act(text.started(label), () => registerDevice(client, at, device))
    const name = (isOn ? text.stopNamed : text.startNamed)(label)
    return (
      <div class="actions">
        <Button label={name} busy={change.isPending} onClick={toggle}>
          {isOn ? text.stop : text.start}
        </Button>
        <Button kind="quiet" label={text.stolen.openNamed(label)} onClick={() => setDialog(device)}>
          {text.stolen.open}
        </Button>
      </div>
    )
  }

  const add = (
    <Button kind="primary" icon="plus" onClick={() => setDialog('add')}>
      {text.add.title}
    </Button>
  )
  const showImported = (): void => {
    change.reset()
    setRound((before) => before + 1)
    list.reload()
  }
  return (
    <Loaded load={list}>
      {({ devices, rules }) => {
        const waiting = devices.reduce((sum, device) => sum + device.waiting, 0)
        return (
          <>
            <ImportFile {...place} onChange={showImported} />
            <Card title={text.yours} actions={add}>
              <ChangeStatus change={change}>{done}</ChangeStatus>
              {devices.length === 0 ? (
                <Empty icon="watch" title={text.none}>
                  <p class="muted">{text.noneHint}</p>
                </Empty>
              ) : (
                <List>
                  {devices.map((device) => (
                    <Row
                      key={device.key}
                      icon="watch"
                      title={device.label}
                      detail={detailOf(device)}
                      aside={<Badge tone={TONES[device.state]}>{text.states[device.state]}</Badge>}
                    >
                      {actionsOf(device)}
                    </Row>
                  ))}
                </List>
              )}
              {waiting > 0 && (
                <Note>
                  <p>{text.waiting(waiting)}</p>
                  <Button busy={change.isPending} onClick={flush}>
                    {text.flush}
                  </Button>
                </Note>
              )}
            </Card>
            {devices.length > 0 && <Rules {...place} rules={rules} onChange={list.reload} />}
            {devices.some(({ lastDataMs }) => lastDataMs !== undefined) && (
              <Charts client={client} devices={devices} round={round} />
            )}
            {dialog === 'add' && (
              <AddDevice
                {...place}
                onClose={() => setDialog(undefined)}
                onDone={(label) => closeWith(text.started(label))}
              />
            )}
            {typeof dialog === 'object' && (
              <ReportStolen
                {...place}
                device={dialog}
                onClose={() => setDialog(undefined)}
                onDone={(label) => {
                  setRound(round + 1)
                  return closeWith(text.stolen.done(label))
                }}
              />
            )}
          </>
        )
      }}
    </Loaded>
  )
}

function detailOf({ stolenSinceMs, lastDataMs }: Device): string {
  if (stolenSinceMs !== undefined) return text.stolenSince(formatMoment(stolenSinceMs))
  return lastDataMs === undefined ? text.noData : text.lastData(formatMoment(lastDataMs))
}
