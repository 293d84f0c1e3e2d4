/** The parts of a page: its heading, cards, notes and badges. */
import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { href } from '../app/router.ts'
import { text } from '../text/common.ts'
import { Icon, type IconName } from './icon.tsx'

export type Tone = 'info' | 'good' | 'warning' | 'danger'

interface Section {
  readonly lead?: ComponentChildren
  /** Buttons beside the heading. */
  readonly actions?: ComponentChildren
  readonly children?: ComponentChildren
}

interface PageProps extends Section {
  readonly title: string
  /** For the browser's tab and history, if `title` names a person or anything of their health. */
  readonly tabTitle?: string
  /** A path, or a function for a step within one screen. */
  readonly back?: string | (() => void)
  readonly wide?: boolean
}

/** A new title takes the focus, so that a screen reader announces the page. */
export function Page(props: PageProps): JSX.Element {
  const { title, tabTitle = title, lead, actions, back, wide, children } = props
  const heading = useRef<HTMLHeadingElement>(null)
  useEffect(() => {
    document.title = tabTitle === text.product ? tabTitle : `${tabTitle} · ${text.product}`
    heading.current?.focus({ preventScroll: true })
    scrollTo(0, 0)
  }, [title, tabTitle])
  const backLabel = (
    <>
      <Icon name="back" />
      {text.back}
    </>
  )
  return (
    <div class={wide ? 'page wide' : 'page'}>
      {typeof back === 'string' && (
        <a class="back" href={href(back)}>
          {backLabel}
        </a>
      )}
      {typeof back === 'function' && (
        <button class="back" type="button" onClick={back}>
          {backLabel}
        </button>
      )}
      <div class="heading">
        <div>
          <h1 ref={heading} tabIndex={-1}>
            {title}
          </h1>
          {lead && <p class="muted">{lead}</p>}
        </div>
        {actions && <div class="actions">{actions}</div>}
      </div>
      {children}
    </div>
  )
}

export function Card(
  props: Section & { readonly title?: string; readonly tone?: Tone },
): JSX.Element {
  const { title, lead, actions, tone = '', children } = props
  return (
    <section class={`card ${tone}`}>
      {title !== undefined && (
        <div class="heading">
          <div>
            <h2>{title}</h2>
            {lead && <p class="muted">{lead}</p>}
          </div>
          {actions && <div class="actions">{actions}</div>}
        </div>
      )}
      {children}
    </section>
  )
}

const TONE_ICONS: Readonly<Record<Tone, IconName>> = {
  info: 'info',
  good: 'check',
  warning: 'alert',
  danger: 'alert',
}

interface Toned {
  readonly tone?: Tone
  readonly children: ComponentChildren
}

export function Note({ tone = 'info', children }: Toned): JSX.Element {
  return (
    <div class={`note ${tone}`}>
      <Icon name={TONE_ICONS[tone]} />
      <div class="stack tight">{children}</div>
    </div>
  )
}

export function Badge({ tone, icon, children }: Toned & { readonly icon?: IconName }): JSX.Element {
  return (
    <span class={`badge ${tone ?? ''}`}>
      {icon && <Icon name={icon} />}
      {children}
    </span>
  )
}

/** Labelled values. */
export function Facts(props: {
  readonly items: readonly (readonly [string, ComponentChildren])[]
}): JSX.Element {
  return (
    <dl class="facts">
      {props.items.map(([label, value]) => (
        <div key={label}>
          <dt>{label}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  )
}
