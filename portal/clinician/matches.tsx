/** Keeps the charts that a name or a hospital's number has found apart, since they may be namesakes'. */
import type { JSX } from 'preact'
import { toHex } from 'stele'
import { kept } from '../resume/work.ts'
import { text } from '../text/staff/clinician.ts'
import { Button } from '../ui/button.tsx'
import { List, Row } from '../ui/list.tsx'
import { Card, Note } from '../ui/page.tsx'
import { SearchGaps } from './fields.tsx'
import { isOf, type PatientAccount, type RequestedPatient } from './target.ts'

/** Kept, so that the clinician can go on to the next chart without another lookup. */
export const lastMatches = kept('matches')

export function MatchList(props: {
  readonly onChoose: (account: PatientAccount, reason: string) => void
}): JSX.Element | null {
  const matches = lastMatches.use()
  if (matches === undefined || matches.accounts.length < 2) return null
  const { accounts, sought, reason, failed } = matches
  return (
    <Card title={text.resultFor(sought)}>
      <Note tone="warning">{text.namesakes(accounts.length)}</Note>
      <List>
        {accounts.map((account, at) => (
          <Row
            key={toHex(account.subject)}
            icon="hospital"
            title={text.match(at + 1, account.source.name)}
            onClick={() => props.onChoose(account, reason)}
          />
        ))}
      </List>
      <SearchGaps failed={failed} unindexed={[]} />
    </Card>
  )
}

/** Stands above an open chart, if a lookup found it. */
export function MatchNotice({ accounts: [opened] }: RequestedPatient): JSX.Element | null {
  const accounts = lastMatches.use()?.accounts ?? []
  const at = accounts.findIndex(isOf(opened!.subject))
  if (at === -1) return null
  if (accounts.length === 1) return <p>{text.checkMatch}</p>
  return (
    <p class="actions">
      <strong>{text.oneOfMatches(at + 1, accounts.length)}</strong>
      <Button to="/break-glass">{text.otherMatches}</Button>
    </p>
  )
}
