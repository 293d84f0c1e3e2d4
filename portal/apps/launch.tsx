/** Opens one of the institution's applications for the patient of the chart. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { toHex, type ChartResource } from 'stele'
import { launchApp, listApps } from 'stele/portal'
import { useNetwork, useSession } from '../app/session.ts'
import { isClinician } from '../clinician/roles.ts'
import { text } from '../text/staff/apps-staff.ts'
import { text as common } from '../text/common.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { keptBy } from '../app/kept-by.ts'

type Props = { readonly resources: readonly ChartResource[] }

export function LaunchApp({ resources }: Props): JSX.Element | null {
  const [isOpen, setOpen] = useState(false)
  if (!isClinician(useSession()) || resources.length === 0) return null
  return (
    <>
      <Button onClick={() => setOpen(true)}>{text.apps}</Button>
      {isOpen && <Apps resources={resources} onClose={() => setOpen(false)} />}
    </>
  )
}

function Apps({ resources, onClose }: Props & { readonly onClose: () => void }): JSX.Element {
  const { client, member } = useSession().staff!
  const network = useNetwork()
  const at = network.institution(member)
  const list = useLoad(() => listApps(client, at), [client])
  const change = useChange()
  async function launch(id: string): Promise<void> {
    const own = keptBy(network, member, resources, ({ source }) => source.member)
    const ownFirst = [...own, ...resources]
    const accounts = [...new Set(ownFirst.map((each) => toHex(each.mergedInto ?? each.subject)))]
    open((await launchApp(client, at, { client: id, accounts })).url, '_blank', 'noreferrer')
  }
  return (
    <Dialog title={text.apps} onClose={onClose}>
      <Loaded load={list}>
        {({ apps }) => (
          <>
            {apps.length === 0 && <p>{text.noApps}</p>}
            {apps.map(({ id, name }) => (
              <Button key={id} busy={change.isPending} onClick={() => change.run(() => launch(id))}>
                {name}
              </Button>
            ))}
          </>
        )}
      </Loaded>
      <ChangeStatus change={change} pending={common.loading}>
        {text.opened}
      </ChangeStatus>
      <Button onClick={onClose}>{common.close}</Button>
    </Dialog>
  )
}
