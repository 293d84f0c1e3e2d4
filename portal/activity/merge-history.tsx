/** The merges and unmerges of the patient's accounts, newest first. */
import type { JSX } from 'preact'
import { listMergeHistory } from 'stele'
import { useNetwork, useSession } from '../app/session.ts'
import { text } from '../text/merges.ts'
import { formatDate, formatTime } from '../ui/format.ts'
import { List, Row } from '../ui/list.tsx'
import { useLoad } from '../ui/load.tsx'
import { Card } from '../ui/page.tsx'

export function MergeHistory(): JSX.Element | null {
  const { institution } = useNetwork()
  const { patientAccounts, ward } = useSession()
  const { value = [], error } = useLoad(async () => {
    const lists = patientAccounts.map(async ({ client, subject, member, suspended }) => {
      const history = suspended || ward?.isRestricted ? [] : await listMergeHistory(client, subject)
      return history.map((each) => [each.transaction, { ...each, member }] as const)
    })
    const distinct = new Map((await Promise.all(lists)).flat())
    return [...distinct.values()].sort((a, b) => b.height - a.height)
  }, [patientAccounts])
  if (error !== undefined) return <p class="muted">{text.unread}</p>
  if (value.length === 0) return null
  return (
    <Card title={text.history}>
      <List>
        {value.map(({ transaction, change, timeMs, member }) => (
          <Row
            key={transaction}
            icon="hospital"
            title={text.changes[change]}
            detail={`${formatDate(timeMs)}, ${formatTime(timeMs)} · ${institution(member).name}`}
          />
        ))}
      </List>
    </Card>
  )
}
