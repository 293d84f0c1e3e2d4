/** A steward reads a request and its risk report, and decides. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { decideStudy, describeChecks, getStudyRisk, listOfferedStudies } from 'stele/portal'
import type { OfferedStudy, StudyRisk } from 'stele/portal'
import { text } from '../../../portal/text/staff/studies.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { ChangeStatus, useChange } from '../../../portal/ui/change.tsx'
import { formatNumber } from '../../../portal/ui/format.ts'
import { List, Row, Table } from '../../../portal/ui/list.tsx'
import { Loaded, useLoad } from '../../../portal/ui/load.tsx'
import { Badge, Card, Facts, Note, Page } from '../../../portal/ui/page.tsx'
import { Empty } from '../../../portal/ui/states.tsx'
import { explained, useGateway } from './gateway.ts'
import { Terms } from './terms.tsx'
import { Warnings } from './warnings.tsx'

const words = text.approvals
const TONES = { waiting: 'warning', approved: 'good', declined: 'danger' } as const
const VERDICT_TONES = { passed: 'good', doubtful: 'warning', refused: 'danger' } as const
const percent = (share: number): string => `${formatNumber(100 * share)} %`

const Decision = ({ decision }: Pick<OfferedStudy, 'decision'>): JSX.Element => (
  <Badge tone={TONES[decision]}>{words.decisions[decision]}</Badge>
)

export default function Approvals(): JSX.Element {
  const { client, at } = useGateway()
  const [open, setOpen] = useState<OfferedStudy>()
  const load = useLoad(() => listOfferedStudies(client, at), [client, open === undefined])
  if (open !== undefined) return <Review offered={open} onChange={setOpen} />
  return (
    <Page title={words.title} lead={words.lead}>
      <Loaded load={load}>
        {(items) => (
          <Card>
            {items.length === 0 ? (
              <Empty icon="flask" title={words.none} />
            ) : (
              <List>
                {items.map((each) => (
                  <Row
                    key={each.id}
                    icon="flask"
                    title={each.study.title}
                    detail={words.by(each.researcher, each.institution)}
                    aside={<Decision decision={each.decision} />}
                    onClick={() => setOpen(each)}
                  />
                ))}
              </List>
            )}
          </Card>
        )}
      </Loaded>
    </Page>
  )
}

function Review(props: {
  readonly offered: OfferedStudy
  readonly onChange: (offered: OfferedStudy | undefined) => void
}): JSX.Element {
  const { id, study, researcher, institution, decision } = props.offered
  const { client, at } = useGateway()
  const risk = useLoad(() => getStudyRisk(client, at, id).catch(explained), [id])
  const change = useChange()
  const decide = (approve: boolean) => () =>
    change.run(async () => props.onChange(await decideStudy(client, at, { study: id, approve })))
  return (
    <Page
      title={study.title}
      tabTitle={words.title}
      lead={words.by(researcher, institution)}
      back={() => props.onChange(undefined)}
    >
      <Terms study={study} />
      <Card title={words.risk} lead={study.model ? words.modelLead : words.riskLead}>
        <Loaded load={risk} label={words.reading}>
          {(value) => <Risk risk={value} />}
        </Loaded>
      </Card>
      {risk.value && <ReleaseChecks risk={risk.value} />}
      <Card title={words.decide} lead={words.decideLead} actions={<Decision decision={decision} />}>
        <ChangeStatus change={change}>{words.saved}</ChangeStatus>
        <div class="actions">
          {decision !== 'approved' && (
            <Button kind="primary" busy={change.isPending} onClick={decide(true)}>
              {words.approve}
            </Button>
          )}
          {decision !== 'declined' && (
            <Button busy={change.isPending} onClick={decide(false)}>
              {decision === 'approved' ? words.withdraw : words.decline}
            </Button>
          )}
        </div>
      </Card>
    </Page>
  )
}

/** The verdicts come last, so that they stand right above the buttons of the decision. */
function ReleaseChecks({ risk }: { readonly risk: StudyRisk }): JSX.Element | null {
  const described = describeChecks(risk)
  if (described === undefined) return null
  const { earlier, verdicts, remark } = described
  return (
    <Card title={words.checks} lead={remark}>
      <h3>{earlier.label}</h3>
      {earlier.rows.length > 0 && <Table {...earlier} />}
      {verdicts.map((verdict) => (
        <Note key={verdict.text} tone={VERDICT_TONES[verdict.outcome]}>
          <p class="study-warning">
            {verdict.outcome === 'refused' ? (
              <strong role="alert">{verdict.text}</strong>
            ) : (
              verdict.text
            )}
          </p>
        </Note>
      ))}
    </Card>
  )
}

function Risk({ risk }: { readonly risk: StudyRisk }): JSX.Element {
  const { consenting, cohort, unique, before, after, drivers, warnings, model } = risk
  if (model)
    return (
      <>
        <Facts
          items={[
            [words.consenting, consenting],
            [words.cohort, cohort],
            [words.complete, model.complete],
            ...(model.events === undefined ? [] : [[words.events, model.events] as const]),
            [words.parameters, model.parameters],
          ]}
        />
        <Warnings warnings={warnings} />
      </>
    )
  return (
    <>
      <Facts
        items={[
          [words.consenting, consenting],
          [words.cohort, cohort],
          [words.unique, unique],
          [words.before, words.beforeValue(percent(before.highest), percent(before.average))],
          ...drivers.map(
            ({ column, averageWithout }) =>
              [words.without(column), percent(averageWithout)] as const,
          ),
          [words.after, after ? words.afterValue(percent(after.highest)) : words.noRows],
        ]}
      />
      <Warnings warnings={warnings} />
    </>
  )
}
