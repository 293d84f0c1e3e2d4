/** A patient adds a document of her own. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { toHex } from 'stele'
import type { AddedDocument } from 'stele/portal'
import { useNetwork, useSession } from '../app/session.ts'
import { memory } from '../chart/memory.ts'
import { forgetChart } from '../records/own-chart.ts'
import { text as menu } from '../text/writing-menu.ts'
import { text } from '../text/writing.ts'
import { Button } from '../ui/button.tsx'
import { ChangeStatus, useChange } from '../ui/change.tsx'
import { Choice, Form } from '../ui/form.tsx'
import { Card, Note, Page } from '../ui/page.tsx'
import { newDraft, saveDraft } from './drafts.ts'
import { DocumentFields, Saved } from './fields.tsx'

/** `at` is the position of the chosen account. */
const kept = memory({ ...newDraft('own'), at: 0 })

export default function Upload(): JSX.Element {
  const network = useNetwork()
  const session = useSession()
  const saving = useChange()
  const draft = kept.use()
  const [added, setAdded] = useState<AddedDocument>()
  const change = (part: Partial<typeof draft>): void => kept.set({ ...kept.get(), ...part })
  const places = session.patientAccounts.map(({ member }, value) => ({
    value,
    label: network.institution(member).name,
  }))
  async function save(): Promise<void> {
    const own = session.patientAccounts[draft.at]!
    setAdded(await saveDraft(network, own, toHex(own.account.id), draft))
    if (kept.get() === draft) change(newDraft('own'))
    forgetChart(session)
  }
  return (
    <Page key={added} title={menu.addDocument} lead={text.uploadLead}>
      {added ? (
        <Card>
          <Saved added={added} />
          <div class="actions">
            <Button kind="primary" to="/records">
              {text.seeRecords}
            </Button>
            <Button onClick={() => setAdded(undefined)}>{text.another}</Button>
          </div>
        </Card>
      ) : (
        <Card>
          <Form onSubmit={() => saving.run(save)}>
            <DocumentFields draft={draft} isLocked={saving.isPending} onChange={change}>
              {places.length > 1 && (
                <Choice
                  label={text.keptAt}
                  options={places}
                  value={draft.at}
                  onChange={(at) => change({ at })}
                />
              )}
            </DocumentFields>
            <Note>{text.notWatched}</Note>
            <ChangeStatus change={saving} pending={text.saving} />
            <Button kind="primary" submit busy={saving.isPending}>
              {text.save}
            </Button>
          </Form>
        </Card>
      )}
    </Page>
  )
}
