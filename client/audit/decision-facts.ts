/** Says what the events of a verified receipt prove, for a reader who has only the file. */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import type { DecisionEvent } from '../../primitives/calls/access.ts'
import { WHOLE_CHART } from '../../primitives/calls/charts/chart-requests.ts'
import type { OpenedEvent } from '../../primitives/calls/charts/chart-requests.ts'
import type { OutageReadEvent } from '../../primitives/calls/outages.ts'
import type { DecodedEvent } from '../transaction.ts'
import { PURPOSE_WORDS } from './words.ts'

/** Labels and values. Empty unless the receipt is an access decision. */
export function decisionFacts(events: readonly DecodedEvent[]): [string, string][] {
  const dataOf = (event: string): unknown =>
    events.find(({ contract, name }) => contract === 'access' && name === event)?.data
  const decision = dataOf('decision') as DecisionEvent | undefined
  if (decision === undefined) return []
  const { action, purpose, record } = decision
  const asked = equalBytes(record, WHOLE_CHART) ? 'the chart' : `record ${toHex(record)}`
  const outcome = decision.decision === 'permit' ? 'allowed' : 'refused'
  const facts: [string, string][] = [
    ['decision', `${outcome}: ${action} ${asked} for ${PURPOSE_WORDS[purpose]} (${purpose})`],
    ['requester', toHex(decision.requester)],
    ['patient', toHex(decision.subject)],
  ]
  const outage = dataOf('outageRead') as OutageReadEvent | undefined
  if (outage !== undefined)
    facts.push(['read at', `${new Date(Number(outage.readAtMs)).toISOString()}, during an outage`])
  const opened = dataOf('opened') as OpenedEvent | undefined
  if (opened === undefined) return facts
  const count = opened.packs.reduce((sum, { slots }) => sum + slots.length, 0)
  return [...facts, ['capacity', opened.capacity], ['records', String(count)]]
}
