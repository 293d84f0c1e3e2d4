/** The marks beside a record or a line of the summary. */
import type { JSX } from 'preact'
import type { Item } from 'stele/summary'

export function Flags({ item }: { readonly item: Pick<Item, 'flags'> }): JSX.Element | null {
  if (item.flags.length === 0) return null
  return (
    <span class="record-flags">
      {item.flags.map(({ words, tone }) => (
        <span key={words} class={`badge ${tone}`}>
          {words}
        </span>
      ))}
    </span>
  )
}
