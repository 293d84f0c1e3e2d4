/** What both coin pages share: the statement, and the coin's refusals in plain words. */
import type { JSX } from 'preact'
import { coinResultOf, statementCsv } from 'stele/portal'
import type { CoinParty, CoinStatement, StatementLine } from 'stele/portal'
import { useNetwork } from '../../../portal/app/session.ts'
import { staff, text } from '../../../portal/text/add-ons/coins.ts'
import { Button } from '../../../portal/ui/button.tsx'
import { download } from '../../../portal/ui/download.ts'
import { formatDay, formatNumber } from '../../../portal/ui/format.ts'
import { List, Row } from '../../../portal/ui/list.tsx'
import { Card } from '../../../portal/ui/page.tsx'
import { UserError } from '../../../portal/ui/states.tsx'

const LINES_SHOWN = 20

export function inWords(error: unknown): never {
  const words = text.problems[coinResultOf(error) ?? '']
  throw words === undefined ? error : new UserError(words)
}

export function usePartyName(): (party: CoinParty) => string {
  const { institution } = useNetwork()
  return (party) => {
    if (typeof party === 'number') return institution(party).name
    return party === null ? '' : party === 'pool' ? text.pool : text.person
  }
}

export function StatementCard({ statement }: { readonly statement: CoinStatement }): JSX.Element {
  const { lines, omitted } = statement
  const nameOf = usePartyName()
  const rowOf = (line: StatementLine, at: number): JSX.Element => {
    const { reason, party, change, timeMs, reference } = line
    const about =
      reason === 'fee' ? text.month(reference) : text.receipt(reference.slice(0, 6).toUpperCase())
    return (
      <Row
        key={at}
        title={text.reasons[reason]}
        detail={[nameOf(party), formatDay(timeMs), about].filter(Boolean).join(', ')}
        aside={change !== 0 && `${change > 0 ? '+' : '−'}${formatNumber(Math.abs(change))}`}
      />
    )
  }
  const save = (
    <Button icon="download" onClick={() => download(text.file, statementCsv(statement, nameOf))}>
      {text.download}
    </Button>
  )
  return (
    <Card title={text.statement} actions={lines.length > 0 && omitted === 0 && save}>
      {lines.length === 0 ? (
        <p>{text.nothing}</p>
      ) : (
        <List>{lines.slice(-LINES_SHOWN).toReversed().map(rowOf)}</List>
      )}
      {lines.length > LINES_SHOWN && (
        <p class="muted">{omitted > 0 ? staff.omitted : text.older(lines.length - LINES_SHOWN)}</p>
      )}
    </Card>
  )
}
