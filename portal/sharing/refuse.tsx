/** Finds a member of staff by name, and closes the records to them at every hospital. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { refusePerson } from 'stele/portal'
import { text as common } from '../text/common.ts'
import { text } from '../text/refuse.ts'
import { Button } from '../ui/button.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Page } from '../ui/page.tsx'
import type { SharingDraft } from './draft.ts'
import { EverywhereStatus, useEverywhere } from './everywhere.tsx'
import type { Named } from './names.ts'
import { useSharer } from './sharer.ts'
import { Who } from './who.tsx'

export default function Refuse(): JSX.Element {
  const [chosen, setChosen] = useState<SharingDraft>()
  return (
    <Page title={text.title} lead={text.lead} back="/sharing">
      <Who onlyPeople onChoose={setChosen} />
      {chosen && 'account' in chosen.grantee && (
        <Question
          {...chosen}
          account={chosen.grantee.account}
          onClose={() => setChosen(undefined)}
        />
      )}
    </Page>
  )
}

function Question(
  props: Named & { readonly account: Uint8Array; readonly onClose: () => void },
): JSX.Element {
  const { name, detail, account, onClose } = props
  const sharer = useSharer()
  const refusing = useEverywhere()
  const { isPending } = refusing.change
  return (
    <Dialog title={text.question(name)} onClose={onClose}>
      <p class="muted">{detail}</p>
      <p>{text.effect}</p>
      <EverywhereStatus of={refusing}>{text.refused(name)}</EverywhereStatus>
      {refusing.isFinal ? (
        <Button kind="primary" to="/sharing">
          {common.close}
        </Button>
      ) : (
        <div class="actions">
          <Button
            kind="danger"
            busy={isPending}
            onClick={() => refusing.run(() => refusePerson(sharer, account))}
          >
            {refusing.needsRetry ? common.retry : text.yes}
          </Button>
          <Button busy={isPending} onClick={onClose}>
            {common.cancel}
          </Button>
        </div>
      )}
    </Dialog>
  )
}
