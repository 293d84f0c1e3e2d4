// The way out through a keeper's answers (ADR 0182). They name records and hold no text, so a named
// record counts as a sighting of the words that the ledger opens of it, or else of those that it
// held when it arrived.
import assert from 'node:assert/strict'
import { requestChart } from '../../client/actions/request-chart.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { decode } from '../../primitives/codec.ts'
import { KEEPER_KINDS } from '../../privacy/keeper-kinds.ts'
import { askSealed, keeperQuestions } from '../helpers/clients/keeper-questions.ts'
import { eventually } from '../helpers/dev.ts'
import { Sightings } from './words.ts'

/** A keeper declines a question that takes too long, and some charts' summaries for good. */
const ATTEMPTS = 3

const nameOf = ({ record, version }): string => `${toHex(record)}/${version}`

/** Returns her permit for no record. Undefined if the ledger gives her none. */
export async function getPermit(doctor, input) {
  try {
    const permit = await requestChart(doctor, { ...input, records: [doctor.random.bytes(32)] })
    return permit.decision.decision === 'permit' ? permit : undefined
  } catch (error) {
    if (error.details?.result === 'CHART_ERASED') return undefined
    throw error
  }
}

/** Returns the bytes of the proposal, or undefined. The stories take turns, to stay within the limits. */
async function proposalTo({ turns }, doctor, permit, question) {
  const ask = async () =>
    (await turns.run('keeper', () => askSealed(doctor, permit, question)))?.value
  if (question.kind === 'search') return eventually(ask, Boolean)
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const value = await ask()
    if (value) return value
  }
  return undefined
}

/** Asks again under the permit that she got before the closing. A node may refuse that. */
async function askAsBefore({ turns }, { doctor, earlierPermit }, question) {
  try {
    return (await turns.run('keeper', () => askSealed(doctor, earlierPermit, question)))?.value
  } catch (error) {
    if (error.code === 'RELEASE_REFUSED') return undefined
    throw error
  }
}

/**
 * Puts every kind of question, and returns where each word was seen. `opened` is what the ledger
 * opens to the story's doctor, and no answer may name or count more than that.
 */
export async function askAboutChart(scene, story, input, opened): Promise<Sightings> {
  const { doctor, fact, records } = story
  const seen = new Sightings()
  const permitted = new Set(opened.map(nameOf))
  const served = new Map(opened.map(({ record, bytes }) => [toHex(record), bytes]))

  function inspect({ name, kind }, value: Uint8Array): void {
    // The codec refuses any byte that is not part of these fields.
    const proposal = decode(KEEPER_KINDS[kind].answer, value)
    const { first = [], unranked = [], chosen = [], further = 0 } = proposal
    const named = [...first, ...unranked, ...chosen].map(nameOf)
    seen.add(name, value)
    for (const { record, type, text } of records)
      if (toHex(value).includes(record)) seen.add(`${type} in ${name}`, served.get(record) ?? text)
    const withheld = named.filter((each) => !permitted.has(each))
    assert.deepEqual(withheld, [], `${name} names what the ledger withholds`)
    assert.ok(named.length + further <= permitted.size, `${name} counts what the ledger withholds`)
  }

  const like = [fromHex(fact.record ?? story.allergy.record)]
  const questions = keeperQuestions({ code: fact.coding?.code ?? fact.word, like })
  const earlier = story.earlierPermit && (await askAsBefore(scene, story, questions[0]))
  if (earlier) inspect(questions[0], earlier)
  const permit = await getPermit(doctor, input)
  if (permit === undefined) return seen
  if (!story.isClosed) story.earlierPermit = permit
  for (const question of questions) {
    const value = await proposalTo(scene, doctor, permit, question)
    if (value === undefined) continue
    inspect(question, value)
    if (story.isClosed) scene.answeredKinds.add(question.kind)
  }
  return seen
}
