/** Line icons on a grid of 24. They decorate text, and never stand alone. */
import type { JSX } from 'preact'

const circle = (x: number, y: number, r: number): string =>
  `M${x - r} ${y}a${r} ${r} 0 1 0 ${2 * r} 0a${r} ${r} 0 1 0 ${-2 * r} 0`
const SHIELD = 'M12 3l7 3v5c0 5-3 8-7 10c-4-2-7-5-7-10V6z'
const PERSON = `${circle(9, 8, 3.5)}M2.5 20a6.5 6 0 0 1 13 0`

const PATHS = {
  home: 'M4 11l8-7l8 7v9h-5v-6H9v6H4z',
  record: 'M6 3h8l4 4v14H6zM14 3v4h4M9 12h6M9 16h6',
  people: `${PERSON}M16 4.7a3.5 3.5 0 0 1 0 6.6M18 14.5a6 6 0 0 1 3.5 5.5`,
  person: `${circle(12, 8, 4)}M4.5 21a7.5 6.5 0 0 1 15 0`,
  invite: `${PERSON}M19 7v6M16 10h6`,
  clock: `${circle(12, 12, 9)}M12 7v5l3 2`,
  more: `${circle(5, 12, 1)}${circle(12, 12, 1)}${circle(19, 12, 1)}`,
  lock: 'M5 11h14v10H5zM8 11V7a4 4 0 0 1 8 0v4',
  key: `${circle(8, 15, 4)}M11 12l9-9M16 7l3 3`,
  shield: `${SHIELD}M9 12l2 2l4-4`,
  emergency: 'M9 3h6v6h6v6h-6v6H9v-6H3V9h6z',
  alert: 'M12 3l10 18H2zM12 10v5M12 18v.01',
  info: `${circle(12, 12, 9)}M12 11v6M12 7.5v.01`,
  check: 'M4 13l5 5L20 7',
  close: 'M6 6l12 12M18 6L6 18',
  plus: 'M12 5v14M5 12h14',
  next: 'M9 6l6 6l-6 6',
  back: 'M15 6l-6 6l6 6',
  search: `${circle(10.5, 10.5, 6.5)}M15.5 15.5L21 21`,
  eye: `M2 12s4-7 10-7s10 7 10 7s-4 7-10 7S2 12 2 12z${circle(12, 12, 3)}`,
  hospital: 'M5 21V4h14v17M3 21h18M12 7v6M9 10h6M10 21v-4h4v4',
  download: 'M12 4v11M7 11l5 5l5-5M5 20h14',
  upload: 'M12 16V5M7 9l5-5l5 5M5 20h14',
  trash: 'M4 7h16M9 7V4h6v3M6 7l1 14h10l1-14M10 11v6M14 11v6',
  inbox: 'M3 13l3-8h12l3 8v7H3zM3 13h5l1 3h6l1-3h5',
  pulse: 'M2 12h5l2-6l5 13l3-7h5',
  pill: 'M5 12l7-7a5 5 0 0 1 7 7l-7 7a5 5 0 0 1-7-7zM8.5 8.5l7 7',
  flask: 'M9 3h6M10 3v6l-6 12h16L14 9V3M7 15h10',
  genome: 'M7 3c0 9 10 9 10 18M17 3c0 9-10 9-10 18M8 6h8M8 18h8',
  heart: 'M12 20C5 15 3 12 3 9a4.5 4.5 0 0 1 9-1a4.5 4.5 0 0 1 9 1c0 3-2 6-9 11z',
  coin: 'M4 7a8 3 0 1 0 16 0a8 3 0 1 0-16 0v10a8 3 0 0 0 16 0V7M4 12a8 3 0 0 0 16 0',
  calendar: 'M4 6h16v15H4zM4 11h16M8 3v5M16 3v5',
  phone: 'M7 3h10v18H7zM11 18h2',
  watch: 'M7 7h10v10H7zM9 7l1-4h4l1 4M9 17l1 4h4l1-4',
  server: 'M4 4h16v7H4zM4 13h16v7H4zM8 7.5v.01M8 16.5v.01',
  vote: 'M4 4h16v16H4zM8 12l3 3l5-6',
  print: 'M7 9V3h10v6M7 17H4V9h16v8h-3M7 14h10v7H7z',
  settings: 'M4 7h16M4 17h16M9 4v6M15 14v6',
}

export type IconName = keyof typeof PATHS

export function Icon({ name }: { readonly name: IconName }): JSX.Element {
  return (
    <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
      <path d={PATHS[name]} />
    </svg>
  )
}
