/** The empty, loading and error states. */
import type { ComponentChildren, JSX } from 'preact'
import { isOutage } from 'stele'
import { errorCode } from 'stele/portal'
import { text } from '../text/common.ts'
import { Button } from './button.tsx'
import { Icon, type IconName } from './icon.tsx'
import { isNetworkDown, useNetworkDown } from './outage.ts'
import { Note } from './page.tsx'

/** An error whose message is from the catalogue, and is shown as it is. */
export class UserError extends Error {}

const PROBLEMS: Readonly<Record<string, keyof typeof text.problems>> = {
  CLIENT_TIMED_OUT: 'noAnswer',
  CLIENT_NETWORK_DOWN: 'networkDown',
  OUTAGE_READ_REFUSED: 'outageRefused',
  CLIENT_ACCESS_DENIED: 'denied',
  RPC_FORBIDDEN: 'denied',
  GATEWAY_FORBIDDEN: 'denied',
  GATEWAY_MEMBER_LEFT: 'memberLeft',
  RPC_UNAUTHENTICATED: 'shutOut',
  REQUEST_TIME_OFF: 'unauthenticated',
  GATEWAY_UNAUTHENTICATED: 'unauthenticated',
  RPC_RATE_LIMITED: 'busy',
  ACCOUNT_THROTTLED: 'busy',
  GATEWAY_RATE_LIMITED: 'busy',
  GATEWAY_HANDED_OVER: 'handedOver',
}

/** Only a change can have gone through although it timed out, or met an outage. */
export function problemText(error: unknown, isChange = false): string {
  if (error instanceof UserError) return error.message
  if (!navigator.onLine) return text.problems.offline
  const isPassing = (error as { retryable?: boolean } | undefined)?.retryable === true
  if (isChange && errorCode(error) === 'CLIENT_TIMED_OUT') return text.problems.unknownOutcome
  if (isChange && isOutage(error))
    return `${text.problems.networkDown} ${text.problems.unknownOutcome}`
  if (isPassing && isNetworkDown()) return text.problems.networkDown
  return text.problems[PROBLEMS[errorCode(error) ?? ''] ?? (isPassing ? 'unreachable' : 'other')]
}

export function Problem(props: {
  readonly error: unknown
  readonly isChange?: boolean
  readonly onRetry?: () => void
}): JSX.Element {
  const { error, isChange, onRetry } = props
  const code = errorCode(error)
  return (
    <div role="alert">
      <Note tone="danger">
        <p>{problemText(error, isChange)}</p>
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
  const isDown = useNetworkDown()
  return (
    <p class="loading" role="status">
      <span class="spinner" />
      {isDown ? `${label} ${text.problems.networkDown}` : label}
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
