// Plays stories through the converter, the update rules and the summary alone, into charts in memory.
import { ipsOf } from '../../clinical/summary/ips.ts'
import { MemoryChart } from '../helpers/worlds/memory-chart.ts'
import { differences, linesOf } from './chart-lines.ts'
import { summaryDifferences, summaryLinesOf } from './summary-lines.ts'

const YEAR_MS = 365 * 86_400_000

/** Only a custodian joins two charts, moves a visit between them, or holds a message. */
export const needsNetwork = ({ messages }) =>
  messages.some(({ text, decision }) => decision || /\|ADT\^A(34|40|45)\|/.test(text))

/** The summary is read as the story ends, or up to three years later. */
export function summaryOf(resources, { now, number }) {
  const entries = resources.map((json) => ({
    json,
    source: 'Hospital',
    record: `${json.resourceType}/${json.id}`,
    fullUrl: `urn:uuid:${json.id}`,
  }))
  return ipsOf(entries, { nowMs: now + (number % 4) * YEAR_MS })
}

/** How the story's charts and summaries differ from the truth. */
export async function playInProcess(story) {
  const faults = []
  // A gateway would refuse the training messages, and a custodian would skip the resends.
  const messages = [...new Set(story.messages)].filter(({ isTraining }) => !isTraining)
  for (const { numbers, lines, summary } of story.charts()) {
    const chart = new MemoryChart()
    const isHers = new RegExp(`\\|(${numbers.join('|')})\\b`)
    for (const { route, text } of messages.filter((each) => isHers.test(each.text))) {
      if (route === 'fhir') chart.store(JSON.parse(text).entry.map(({ resource }) => resource))
      else await chart.send(text)
    }
    const resources = Array.from(chart.records.values(), ({ text }) => JSON.parse(text))
    const found = [
      ...differences(lines, linesOf(resources)),
      ...summaryDifferences(summary, summaryLinesOf(summaryOf(resources, story))),
    ]
    faults.push(...found.map((each) => `${numbers[0]} ${each}`))
  }
  return faults
}
