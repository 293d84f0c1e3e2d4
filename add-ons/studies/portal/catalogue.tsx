/** What a researcher can ask for, and from whom. */
import type { JSX } from 'preact'
import { useNetwork } from '../../../portal/app/session.ts'
import { text } from '../../../portal/text/staff/studies.ts'
import { text as terms } from '../../../portal/text/add-ons/study-terms.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { List, Row } from '../../../portal/ui/list.tsx'
import { Card, Page } from '../../../portal/ui/page.tsx'
import { CONDITION_NAMES, MEASUREMENT_NAMES, MEASUREMENTS } from './presets.ts'

const words = text.catalogue

export default function Catalogue(): JSX.Element {
  const sites = useNetwork().settings.institutions.filter(({ portal }) => portal !== undefined)
  return (
    <Page
      title={words.title}
      lead={words.lead}
      actions={
        <Button kind="primary" to="/studies">
          {text.list.title}
        </Button>
      }
    >
      <Card title={words.sites}>
        <List>
          {sites.map(({ member, name }) => (
            <Row key={member} icon="hospital" title={name} />
          ))}
        </List>
      </Card>
      <Card title={words.people}>
        <p>{[terms.age, terms.sex, text.form.regions].join(', ')}</p>
      </Card>
      <Card title={words.conditions} lead={words.more}>
        <p>{CONDITION_NAMES.map((name) => terms.conditions[name]).join(', ')}</p>
      </Card>
      <Card title={words.measurements}>
        <List>
          {MEASUREMENT_NAMES.map((name) => {
            const { min, max, unit } = MEASUREMENTS[name]
            return (
              <Row
                key={name}
                icon="pulse"
                title={terms.measurements[name]}
                detail={words.range(min, max, unit)}
              />
            )
          })}
        </List>
      </Card>
    </Page>
  )
}
