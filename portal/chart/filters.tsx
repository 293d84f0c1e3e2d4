/** The fields that narrow a chart. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { joined, type Item, type Kind } from 'stele/summary'
import { text } from '../text/chart/chart.ts'
import { Button } from '../ui/button.tsx'
import { Field, Select } from '../ui/form.tsx'
import { Card } from '../ui/page.tsx'
import { isFiltering, NO_FILTER, type Filter } from './filter.ts'

export const KINDS = Object.keys(text.kinds) as Kind[]

export function Filters(props: {
  readonly items: readonly Item[]
  /** Undefined while the chart is not whole. */
  readonly matching: number | undefined
  readonly filter: Filter
  readonly onChange: (filter: Filter) => void
}): JSX.Element {
  const { items, matching, filter, onChange } = props
  const set = (change: Partial<Filter>): void => onChange({ ...filter, ...change })
  const sources = new Map(items.map(({ resource: { source } }) => [source.member, source.name]))
  const isDated = filter.since !== '' || filter.until !== ''
  const isNarrowed = isDated || filter.kind !== undefined || filter.member !== undefined
  const [startsOpen] = useState(isNarrowed)
  const isSet = isFiltering(filter)
  const countWords = (shown: number): string =>
    isSet ? text.shown(shown, items.length) : text.records(items.length)
  const count = matching === undefined ? '' : countWords(matching)
  return (
    <Card>
      <details open={startsOpen}>
        <summary>{text.filters}</summary>
        <div class="record-filters">
          <Select<Kind | undefined>
            label={text.kind}
            options={[
              { value: undefined, label: text.allKinds },
              ...KINDS.map((value) => ({ value, label: text.kinds[value] })),
            ]}
            value={filter.kind}
            onChange={(kind) => set({ kind })}
          />
          <Select<number | undefined>
            label={text.hospital}
            options={[
              { value: undefined, label: text.allHospitals },
              ...[...sources].map(([value, label]) => ({ value, label })),
            ]}
            value={filter.member}
            onChange={(member) => set({ member })}
          />
          {(['since', 'until'] as const).map((end) => (
            <Field
              key={end}
              type="date"
              label={text[end]}
              value={filter[end]}
              onInput={(day) => set({ [end]: day })}
            />
          ))}
        </div>
      </details>
      <div class="actions">
        <p class="muted" role="status">
          {joined([count, isDated ? text.undatedHidden : ''], '. ')}
        </p>
        {isSet && (
          <Button kind="quiet" onClick={() => onChange(NO_FILTER)}>
            {text.clear}
          </Button>
        )}
      </div>
    </Card>
  )
}
