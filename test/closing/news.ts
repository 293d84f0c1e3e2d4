// The way out through marks and counts of news (ADR 0223). They hold no text, so a named record
// counts as a sighting of the words that the ledger opens of it, or else of those that it held.
import assert from 'node:assert/strict'
import { toHex } from '../../primitives/bytes.ts'
import { getPermit } from './keeper.ts'
import { Sightings } from './words.ts'

/** The mark of a story's chart for what has arrived above a height. */
export async function markOf({ doctor, account }, after) {
  const charts = [{ subject: account, after, purpose: 'TREAT' }]
  const params = { charts, consistency: 'linearizable' }
  const { height, items } = await doctor.callSigned('chart_news', params)
  return { height, status: items[0].status }
}

/**
 * Asks what is new since the chart began, and since the facts were sent. `opened` is what the ledger
 * opens to the story's doctor. No answer may name or count more, and no mark may lack a named record.
 */
export async function askForNews(story, input, opened): Promise<Sightings> {
  const { doctor, records, heightBeforeFacts } = story
  const seen = new Sightings()
  const served = new Map(opened.map(({ record, bytes }) => [toHex(record), bytes]))
  const permit = await getPermit(doctor, input)
  for (const after of [0, heightBeforeFacts]) {
    const { status } = await markOf(story, after)
    if (permit === undefined) {
      assert.equal(status, 'closed')
      continue
    }
    const request = toHex(permit.request)
    const { items, count } = await doctor.callSigned('chart_newRecords', { request, after })
    const named = items.map(({ record }) => record)
    for (const { record, type, text } of records)
      if (named.includes(record)) seen.add(`${type} in the news`, served.get(record) ?? text)
    const withheld = named.filter((record) => !served.has(record))
    assert.deepEqual(withheld, [], 'the news names what the ledger withholds')
    assert.equal(count, named.length, 'the count is that of the named records')
    // A merged account's news marks this one too.
    if (count > 0 || !story.route.merges) assert.equal(status === 'news', count > 0, 'the mark')
  }
  return seen
}
