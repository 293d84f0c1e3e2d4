/** A QR code. It is dark on white in both themes, because some cameras read nothing else. */
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import { qrBlocks } from 'stele/portal'

const SIDE_PX = 240

export function QrCode({ text, label }: Readonly<Record<'text' | 'label', string>>): JSX.Element {
  const rows = useMemo(() => qrBlocks(text), [text])
  const size = rows.length
  const path = rows.flatMap((row, y) => row.map((dark, x) => (dark ? `M${x} ${y}h1v1h-1z` : '')))
  return (
    <svg
      role="img"
      aria-label={label}
      viewBox={`0 0 ${size} ${size}`}
      width={SIDE_PX}
      height={SIDE_PX}
    >
      <rect width={size} height={size} rx={1.5} fill="#fff" />
      <path d={path.join('')} fill="#000" shape-rendering="crispEdges" />
    </svg>
  )
}
