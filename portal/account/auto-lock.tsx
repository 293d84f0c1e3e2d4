/** Locks the portal when nobody has used it for a while, and warns shortly before. */
import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { text } from '../text/account.ts'
import { Button } from '../ui/button.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { removals } from './storage.ts'

const LOCK_MS = 600_000
const WARN_MS = LOCK_MS - 60_000
const CHECK_MS = 1_000
const ACTIVITY = ['pointerdown', 'keydown', 'wheel', 'input', 'click']

/** The first clock runs while the device sleeps, and the second cannot be set back. */
const now = (): readonly [number, number] => [Date.now(), performance.now()]

interface Props {
  readonly onLock: () => void
  /** Another tab has removed the wallet from this device. */
  readonly onRemoved?: () => void
}

export function AutoLock({ onLock, onRemoved = onLock }: Props): JSX.Element | null {
  const [isWarning, setWarning] = useState(false)
  const last = useRef(now())

  /** Locks if the time is up. Returns how long the portal has been idle. */
  function check(): number {
    const idleMs = Math.max(...now().map((ms, at) => ms - last.current[at]!))
    if (idleMs >= LOCK_MS) onLock()
    setWarning(idleMs >= WARN_MS)
    return idleMs
  }
  function restartBefore(limitMs: number): void {
    if (check() >= limitMs) return
    last.current = now()
    setWarning(false)
  }

  useEffect(() => {
    const stop = new AbortController()
    const options = { signal: stop.signal, capture: true, passive: true }
    // Only the warning's own button ends it, so that a tap on it cannot reach the page behind.
    for (const name of ACTIVITY) addEventListener(name, () => restartBefore(WARN_MS), options)
    document.addEventListener('visibilitychange', check, options)
    removals.addEventListener('message', onRemoved, options)
    const timer = setInterval(check, CHECK_MS)
    return () => {
      stop.abort()
      clearInterval(timer)
    }
  }, [])

  if (!isWarning) return null
  const stay = (): void => restartBefore(LOCK_MS)
  return (
    <Dialog title={text.stillThere} onClose={stay}>
      <p>{text.locksSoon}</p>
      <Button kind="primary" onClick={stay}>
        {text.stay}
      </Button>
    </Dialog>
  )
}
