/** A patient or her representative makes a copy of all records, or lets a hospital make it. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { allowStaffCopy, COPY_PURPOSES, hasStaffCopies } from 'stele/portal'
import { useNetwork, useSession } from '../app/session.ts'
import { readOwnChart, type OwnChart } from '../records/own-chart.ts'
import { UnheldAccounts } from '../sharing/merges.tsx'
import { usePlaces, useSharer } from '../sharing/sharer.ts'
import { text } from '../text/copy.ts'
import { text as recordsText } from '../text/records.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { CopyPage } from './copy-page.tsx'

export default function OwnCopy(): JSX.Element {
  const network = useNetwork()
  const session = useSession()
  const places = usePlaces()
  const making = useChange('read')
  const [chart, setChart] = useState<OwnChart>()
  const isOffered = useLoad(() => hasStaffCopies(network.client), [network])
  const members = [...new Set(session.patientAccounts.map(({ member }) => member))]
  const unread = session.suspendedRelations.map((at) => session.wallet.relations[at]!.member)
  async function make(): Promise<void> {
    const details = { ...session.details, reason: text.reason }
    setChart(await readOwnChart(network, session, { details, localPurpose: COPY_PURPOSES.records }))
  }
  if (chart !== undefined) {
    const back = (): void => setChart(undefined)
    return (
      <CopyPage
        {...{ chart, back }}
        owner={session.ward?.name ?? session.name}
        places={places(members)}
      >
        {session.ward ? <Note>{text.asRepresentative(session.name)}</Note> : <UnheldAccounts />}
        {unread.length > 0 && <Note tone="warning">{text.blockedAt(places(unread))}</Note>}
        {chart.erased.length > 0 && <Note>{recordsText.erasedAt(places(chart.erased))}</Note>}
      </CopyPage>
    )
  }
  return (
    <Page title={text.get} lead={text.lead} back="/records">
      <Card title={text.yourself} lead={text.yourselfLead}>
        <Button kind="primary" busy={making.isPending} onClick={() => making.run(make)}>
          {text.make}
        </Button>
        <ChangeStatus change={making} pending={text.making} />
      </Card>
      <Loaded load={isOffered}>
        {(isOn) =>
          isOn && (
            <Card title={text.atHospital} lead={text.atHospitalLead}>
              {members.map((member) => (
                <AllowCopy key={member} member={member} />
              ))}
            </Card>
          )
        }
      </Loaded>
    </Page>
  )
}

function AllowCopy({ member }: { readonly member: number }): JSX.Element {
  const session = useSession()
  const sharer = useSharer()
  const { name } = useNetwork().institution(member)
  const change = useChange()
  async function allow(): Promise<void> {
    await allowStaffCopy(sharer, member)
    await session.save()
  }
  return (
    <>
      <Button busy={change.isPending} onClick={() => change.run(allow)}>
        {text.allow(name)}
      </Button>
      <ChangeStatus change={change}>{text.allowed(name)}</ChangeStatus>
    </>
  )
}
