/** Buttons, and links that look like them. */
import type { ComponentChildren, JSX } from 'preact'
import { href } from '../app/router.ts'
import { Icon, type IconName } from './icon.tsx'

interface Props {
  readonly kind?: 'primary' | 'danger' | 'quiet'
  readonly icon?: IconName
  /** A path of the portal. */
  readonly to?: string
  readonly submit?: boolean
  /** It ignores clicks, but keeps the keyboard's focus. */
  readonly busy?: boolean
  /** For a screen reader, where several buttons read alike. It must contain the visible text. */
  readonly label?: string
  readonly onClick?: () => unknown
  readonly children: ComponentChildren
}

export function Button(props: Props): JSX.Element {
  const { kind = '', icon, to, submit, busy, label, onClick, children } = props
  const shared = { class: `button ${kind}`, 'aria-label': label }
  const content = (
    <>
      {icon && <Icon name={icon} />}
      {children}
    </>
  )
  if (to !== undefined) {
    return (
      <a {...shared} href={href(to)} onClick={onClick}>
        {content}
      </a>
    )
  }
  return (
    <button
      {...shared}
      type={submit ? 'submit' : 'button'}
      aria-disabled={busy}
      onClick={(event) => (busy ? event.preventDefault() : onClick?.())}
    >
      {content}
    </button>
  )
}
