/** Lists of people, records and events. */
import type { ComponentChildren, JSX } from 'preact'
import { href } from '../app/router.ts'
import { Icon, type IconName } from './icon.tsx'
import type { Tone } from './page.tsx'

export function List({ children }: { readonly children: ComponentChildren }): JSX.Element {
  return <ul class="list">{children}</ul>
}

interface RowProps {
  readonly title: ComponentChildren
  readonly detail?: ComponentChildren
  readonly icon?: IconName
  /** A name, shown by its initials. */
  readonly avatar?: string
  readonly tone?: Tone | undefined
  /** A value, badge or button at the end. No button if the row has `to` or `onClick`. */
  readonly aside?: ComponentChildren
  readonly to?: string
  readonly onClick?: () => void
  /** More, below the row. */
  readonly children?: ComponentChildren
}

const initialsOf = (name: string): string =>
  (name.match(/(?<![\p{L}\p{M}])\p{L}/gu) ?? []).slice(-2).join('').toUpperCase()

export function Row(props: RowProps): JSX.Element {
  const { title, detail, icon, avatar, tone = '', aside, to, onClick, children } = props
  const content = (
    <>
      {(icon ?? avatar) !== undefined && (
        <span class={`avatar ${tone}`} aria-hidden="true">
          {icon ? <Icon name={icon} /> : initialsOf(avatar!)}
        </span>
      )}
      <span class="row-text">
        <span class="row-title">{title}</span>
        {detail && <span class="muted">{detail}</span>}
      </span>
      {aside && <span class="row-aside">{aside}</span>}
      {(to ?? onClick) !== undefined && <Icon name="next" />}
    </>
  )
  return (
    <li>
      {to !== undefined ? (
        <a class="row" href={href(to)} onClick={onClick}>
          {content}
        </a>
      ) : onClick ? (
        <button class="row" type="button" onClick={onClick}>
          {content}
        </button>
      ) : (
        <div class="row">{content}</div>
      )}
      {children && <div class="row-more stack tight">{children}</div>}
    </li>
  )
}

interface TableProps {
  readonly label: string
  readonly columns: readonly string[]
  readonly rows: readonly (readonly ComponentChildren[])[]
}

/** On a phone it scrolls sideways, also by keyboard. */
export function Table({ label, columns, rows }: TableProps): JSX.Element {
  return (
    <div class="table" role="group" aria-label={label} tabIndex={0}>
      <table>
        <thead>
          <tr>
            {columns.map((column) => (
              <th key={column} scope="col">
                {column}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((cells, at) => (
            <tr key={at}>
              {cells.map((cell, column) => (
                <td key={column}>{cell}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}
