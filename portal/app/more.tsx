/** On a phone, the screens for which the bar has no room. */
import type { JSX } from 'preact'
import { text } from '../text/common.ts'
import { Button } from '../ui/button.tsx'
import { List, Row } from '../ui/list.tsx'
import { Card, Page } from '../ui/page.tsx'
import { LanguageCard } from './language-card.tsx'
import { isPatient } from './router.ts'
import { BAR_ITEMS, menuOf, useRoutes } from './screens.ts'
import { usePortal, useSession } from './session.ts'

export default function More(): JSX.Element {
  const { lock, SignOut } = usePortal()
  const session = useSession()
  const rest = menuOf(useRoutes(), session).slice(BAR_ITEMS)
  return (
    <Page title={text.more}>
      {rest.length > 0 && (
        <Card>
          <List>
            {rest.map(({ path, label, icon }) => (
              <Row key={path} to={path} icon={icon} title={label} />
            ))}
          </List>
        </Card>
      )}
      {isPatient(session) && <LanguageCard />}
      <div class="actions">
        <Button icon="lock" onClick={lock}>
          {text.lock}
        </Button>
        {SignOut && <SignOut />}
      </div>
    </Page>
  )
}
