/** Counts the cohort of the form with noise, before the study is requested. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { CohortCount } from 'stele/portal'
import { text } from '../../../portal/text/staff/studies.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { ChangeStatus, useChange } from '../../../portal/ui/change.tsx'
import { Group } from '../../../portal/ui/form.tsx'
import { Table } from '../../../portal/ui/list.tsx'
import { withFormNames, type StudyDraft } from './draft.ts'
import { Warnings } from './warnings.tsx'

const words = text.count

interface Counted {
  readonly draft: StudyDraft
  readonly count: CohortCount
}

export function Count(props: {
  readonly draft: StudyDraft
  readonly count: () => Promise<CohortCount>
}): JSX.Element {
  const { draft } = props
  const [counted, setCounted] = useState<Counted>()
  const change = useChange('read')
  const run = (): Promise<boolean> =>
    change.run(async () => setCounted({ draft, count: await props.count() }))
  return (
    <Group label={words.title} hint={words.hint}>
      <div class="actions">
        <Button busy={change.isPending} onClick={run}>
          {words.run}
        </Button>
      </div>
      <ChangeStatus change={change} pending={words.running} />
      <div class="stack tight" aria-live="polite">
        {counted && counted.draft !== draft && <Warnings warnings={[words.stale]} />}
        {counted && <Figures {...counted} />}
      </div>
    </Group>
  )
}

function Figures({ draft, count }: Counted): JSX.Element {
  const { steps, cohort, margin, hiddenBelow, sites, warnings } = count
  const patients = (noisy: number | null): string =>
    noisy === null ? words.fewer(hiddenBelow) : words.about(noisy)
  return (
    <>
      <strong>{words.total(patients(cohort))}</strong>
      {steps.length > 0 && (
        <div class="study-table">
          <Table
            label={words.removed}
            columns={[words.step, words.removed]}
            rows={steps.map((step) => [step.text, patients(step.removed)])}
          />
        </div>
      )}
      <p class="muted">
        {[
          words.noise(margin),
          ...sites.map(({ name, countsLeft }) => words.left(name, countsLeft)),
        ].join(' ')}
      </p>
      <Warnings warnings={warnings.map((warning) => withFormNames(warning, draft))} />
    </>
  )
}
