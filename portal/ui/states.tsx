/** The empty, loading and error states. */
import type { ComponentChildren, JSX } from 'preact'
import { errorCode } from 'stele/portal'
import { text } from '../text/common.ts'
import { Button } from './button.tsx'
import { Icon, type IconName } from './icon.tsx'
import { Note } from './page.tsx'

/** An error whose message is from the catalogue, and is shown as it is. */
export class UserError extends Error {}

const PROBLEMS: Readonly<Record<string, keyof typeof text.problems>> = {
  CLIENT_TIMED_OUT: 'unknownOutcome',
  CLIENT_ACCESS_DENIED: 'denied',
  RPC_FORBIDDEN: 'denied',
  GATEWAY_FORBIDDEN: 'denied',
  RPC_UNAUTHENTICATED: 'unauthenticated',
  GATEWAY_UNAUTHENTICATED: 'unauthenticated',
  RPC_RATE_LIMITED: 'busy',
  ACCOUNT_THROTTLED: 'busy',
  GATEWAY_RATE_LIMITED: 'busy',
}

export function problemText(error: unknown): string {
  if (error instanceof UserError) return error.message
  if (!navigator.onLine) return text.problems.offline
  const isPassing = (error as { retryable?: boolean } | undefined)?.retryable === true
  return text.problems[PROBLEMS[errorCode(error) ?? ''] ?? (isPassing ? 'unreachable' : 'other')]
}

export function Problem(props: {
  readonly error: unknown
  readonly onRetry?: () => void
}): JSX.Element {
  const { error, onRetry } = props
  const code = errorCode(error)
  return (
    <div role="alert">
      <Note tone="danger">
        <p>{problemText(error)}</p>
        {code !== undefined && (
          <details>
            <summary>{text.details}</summary>
            <p>{text.errorCode(code)}</p>
          </details>
        )}
        {onRetry && <Button onClick={onRetry}>{text.retry}</Button>}
      </Note>
    </div>
  )
}

export function Loading({
  label = text.loading,
}: {
  readonly label?: string | undefined
}): JSX.Element {
  return (
    <p class="loading" role="status">
      <span class="spinner" />
      {label}
    </p>
  )
}

export function Empty(props: {
  readonly icon: IconName
  readonly title: string
  readonly children?: ComponentChildren
}): JSX.Element {
  return (
    <div class="empty">
      <span class="avatar">
        <Icon name={props.icon} />
      </span>
      <p class="row-title">{props.title}</p>
      {props.children}
    </div>
  )
}
