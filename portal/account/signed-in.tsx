/** Lists the devices that hold the wallet. */
import type { JSX } from 'preact'
import type { SignedInDevice } from 'stele/portal'
import { useNetwork } from '../app/session.ts'
import { text } from '../text/signed-in.ts'
import { Button } from '../ui/button.tsx'
import { formatDate } from '../ui/format.ts'
import { List, Row } from '../ui/list.tsx'
import { Badge, Card } from '../ui/page.tsx'
import type { Keyring } from './vault.ts'

const nameOf = ({ browser, system }: SignedInDevice): string =>
  browser && system ? text.device(browser, system) : browser || system || text.unknownDevice

export function SignedIn({ keyring }: { readonly keyring: Keyring }): JSX.Element {
  const { institution } = useNetwork()
  const { device, devices = [] } = keyring
  const others = devices.filter(({ id, isRemoved }) => id !== device?.id && !isRemoved)
  return (
    <Card title={text.title}>
      <List>
        {[...(device ? [device] : []), ...others].map((each) => (
          <Row
            key={each.id}
            icon="phone"
            title={
              <>
                {nameOf(each)} {each === device && <Badge tone="good">{text.thisDevice}</Badge>}
              </>
            }
            detail={text.use(
              formatDate(each.addedMs),
              formatDate(each.usedMs),
              institution(each.member).name,
            )}
          />
        ))}
      </List>
      <p class="muted">{text.unlisted}</p>
      <Button icon="shield" to="/account/shut-out">
        {text.shutOut}
      </Button>
    </Card>
  )
}

export function WasShutOut(): JSX.Element {
  return (
    <Card title={text.isShutOut} tone="warning">
      <p>{text.comeBack}</p>
      <p>{text.notYou}</p>
    </Card>
  )
}
