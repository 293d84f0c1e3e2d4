/** The patient's emergency contacts, how many must agree, and whether officers may act beside them. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { GuardianChoices } from 'stele/family'
import { changeContacts } from 'stele/portal'
import { People } from '../family/people.tsx'
import { useHelpers, type Helpers } from '../family/use-helpers.ts'
import { text } from '../text/contacts.ts'
import { Button } from '../ui/button.tsx'
import { Choice, Form, Select } from '../ui/form.tsx'
import { Loaded } from '../ui/load.tsx'
import { Note, Page } from '../ui/page.tsx'

export default function ContactsScreen(): JSX.Element {
  const helpers = useHelpers('contact')
  const count = helpers.people.length
  return (
    <Page title={text.title} lead={text.lead} back="/emergency">
      <Loaded load={helpers.load}>
        {() => (
          <People helpers={helpers}>{count > 0 && <Rules key={count} helpers={helpers} />}</People>
        )}
      </Loaded>
    </Page>
  )
}

/** Where hospitals differ, the form starts from the strictest rules. */
function Rules({
  helpers: { hospitals, saving, saveAt },
}: {
  readonly helpers: Helpers
}): JSX.Element {
  const named = hospitals.filter(({ family }) => family.circle !== null)
  const circles = named.map(({ family }) => family.circle!)
  const [chosen, setChosen] = useState<Partial<GuardianChoices>>({})
  const {
    threshold = Math.max(...circles.map((each) => each.threshold)),
    barsOfficers = named.some(({ family }) => family.barsOfficers),
  } = chosen
  const size = Math.max(...circles.map(({ guardians }) => guardians.length))
  const delayMs = Math.min(...circles.map(({ accessDelayMs }) => Number(accessDelayMs)))
  const differs =
    new Set(named.map(({ family }) => `${family.barsOfficers} ${family.circle!.threshold}`)).size >
    1
  const choose = (part: Partial<GuardianChoices>): void => {
    saving.reset()
    setChosen({ ...chosen, ...part })
  }
  return (
    <Form
      onSubmit={() =>
        saveAt(named, ({ client }) => changeContacts(client, () => ({ threshold, barsOfficers })))
      }
    >
      <p class="muted">{text.delay(Math.ceil(delayMs / 60_000))}</p>
      {differs && <Note tone="warning">{text.differs}</Note>}
      {size > 1 && (
        <Select
          label={text.threshold}
          value={threshold}
          onChange={(needed) => choose({ threshold: needed })}
          options={Array.from({ length: size }, (_, at) => ({
            value: at + 1,
            label: text.outOf(at + 1, size),
          }))}
        />
      )}
      <Choice
        label={text.backIn}
        value={barsOfficers}
        onChange={(bars) => choose({ barsOfficers: bars })}
        options={[
          { value: false, label: text.officersToo, hint: text.officersTooHint },
          { value: true, label: text.contactsOnly, hint: text.contactsOnlyHint },
        ]}
      />
      <Button submit busy={saving.isPending}>
        {text.saveRules}
      </Button>
    </Form>
  )
}
