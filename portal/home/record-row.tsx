/** A record on Home, one tap from its own page. */
import type { JSX } from 'preact'
import { appointmentParties, isAppointment, joined, type Item } from 'stele/summary'
import { useSession } from '../app/session.ts'
import { Flags } from '../chart/flags.tsx'
import { ICONS, recordTime } from '../chart/groups.tsx'
import { chooseRecord } from '../records/own-chart.ts'
import { text } from '../text/home-cards.ts'
import { Row } from '../ui/list.tsx'
import type { Tone } from '../ui/page.tsx'
import { glanceAt } from './glance.ts'
import '../chart/chart.css'
import './home.css'

interface Props {
  readonly item: Item
  readonly isHidden: boolean
  /** The name of a test in the patient's own language. */
  readonly plainName?: string | undefined
  readonly tone?: Tone | undefined
  /** Marks it as new, outside the card that has only such records. */
  readonly isNew?: boolean
}

export function RecordRow({ item, isHidden, plainName, tone, isNew }: Props): JSX.Element {
  const session = useSession()
  const { title, value, flags, parties } = glanceAt(item, isHidden, {
    parties: appointmentParties(item.json),
    ...(plainName && { title: plainName }),
  })
  const newFlag = { code: 'new', words: text.isNew, tone: 'info' } as const
  const time = recordTime(item)
  // The time matters most in an appointment, and its instructions are never cut short.
  const leadsWithTime = isAppointment(item.json) && time !== ''
  return (
    <Row
      icon={isHidden ? 'lock' : ICONS[item.kind]}
      tone={isHidden ? undefined : tone}
      title={<bdi>{leadsWithTime ? time : title}</bdi>}
      detail={
        <span class="home-record">
          {leadsWithTime && <bdi class="home-value">{title}</bdi>}
          {value && <bdi class={leadsWithTime ? 'home-value' : 'home-value cut'}>{value}</bdi>}
          <Flags item={{ flags: isNew ? [newFlag, ...flags] : flags }} />
          <bdi>{joined([leadsWithTime ? '' : time, ...parties, item.source], ' · ')}</bdi>
        </span>
      }
      to="/records/one"
      onClick={() => chooseRecord(session, item.key)}
    />
  )
}
