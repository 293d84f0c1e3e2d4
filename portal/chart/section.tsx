/** One titled list of the summary. */
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import { text } from '../text/chart/summary.ts'
import { usePrinting } from './printing.ts'

export interface SectionProps {
  /** Names the list for print.css, which orders the lists on paper. */
  readonly list: string
  readonly title: string
  /** Warnings that stand above the notice, which does not hold for them. */
  readonly warnings?: readonly JSX.Element[]
  readonly rows: readonly JSX.Element[]
  /** Default: the number of rows. */
  readonly count?: number
  /** The rows beyond these wait behind a button. */
  readonly first?: number
  /** Stands above the rows. A section with neither is not shown. */
  readonly notice?: string
  readonly tone?: 'warning'
  readonly children?: ComponentChildren
}

export function Section(props: SectionProps): JSX.Element | null {
  const { list, title, rows, count = rows.length, notice, tone = '', children } = props
  const { warnings = [] } = props
  const first = usePrinting() ? Infinity : (props.first ?? Infinity)
  const [isOpen, setOpen] = useState(false)
  if (rows.length === 0 && warnings.length === 0 && !notice) return null
  return (
    <section class={`panel ${tone}`} data-list={list}>
      <header>
        <h2>{title}</h2>
        {count > 0 && <span class="badge">{count}</span>}
      </header>
      {warnings.length > 0 && <ul>{warnings}</ul>}
      {notice && <p>{notice}</p>}
      {rows.length > 0 && <ul>{isOpen ? rows : rows.slice(0, first)}</ul>}
      {rows.length > first && (
        <button
          class="line line-more"
          type="button"
          aria-expanded={isOpen}
          onClick={() => setOpen(!isOpen)}
        >
          {isOpen ? text.fewer : text.andMore(rows.length - first)}
        </button>
      )}
      {children}
    </section>
  )
}
