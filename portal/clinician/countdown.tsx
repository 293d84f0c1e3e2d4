/** The time that an emergency has left. */
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { text } from '../text/staff/clinician.ts'
import { Badge } from '../ui/page.tsx'

export function Countdown({ untilMs }: { readonly untilMs: number }): JSX.Element {
  const [nowMs, setNow] = useState(Date.now)
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), 1000)
    return () => clearInterval(timer)
  }, [])
  const left = new Date(Math.max(0, untilMs - nowMs)).toISOString().slice(11, 19)
  return (
    <span role="timer">
      <Badge tone="danger" icon="clock">
        {text.timeLeft(left)}
      </Badge>
    </span>
  )
}
