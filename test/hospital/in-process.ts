// Plays stories through the converter and the update rules alone, into charts in memory.
import { MemoryChart } from '../helpers/worlds/memory-chart.ts'
import { differences, linesOf } from './chart-lines.ts'

/** Only a custodian joins two charts, moves a visit between them, or holds a message. */
export const needsNetwork = ({ messages }) =>
  messages.some(({ text, decision }) => decision || /\|ADT\^A(34|40|45)\|/.test(text))

/** How the story's charts differ from the truth. */
export async function playInProcess(story) {
  const faults = []
  // A gateway would refuse the training messages, and a custodian would skip the resends.
  const messages = [...new Set(story.messages)].filter(({ isTraining }) => !isTraining)
  for (const { numbers, lines } of story.charts()) {
    const chart = new MemoryChart()
    const isHers = new RegExp(`\\|(${numbers.join('|')})\\b`)
    for (const { route, text } of messages.filter((each) => isHers.test(each.text))) {
      if (route === 'fhir') chart.store(JSON.parse(text).entry.map(({ resource }) => resource))
      else await chart.send(text)
    }
    const resources = Array.from(chart.records.values(), ({ text }) => JSON.parse(text))
    faults.push(...differences(lines, linesOf(resources)).map((each) => `${numbers[0]} ${each}`))
  }
  return faults
}
