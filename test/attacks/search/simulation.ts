/** Generates records, indexes them both ways, and scores each attack for each observer. */
import { loadGroup, randomScalar } from '../../../privacy/search/group.ts'
import { seededBytes } from '../../helpers/worlds/search-world.ts'
import { countAttack, injectionAttack, recordsToInject } from './attacks.ts'
import type { Guesses, Observation, PlainRecord } from './attacks.ts'
import { naiveViews, OBSERVERS, ourViews } from './indexes.ts'
import type { Observer, OurIndex, Views } from './indexes.ts'

export const SIZE = { records: 2000, terms: 250, termsPerRecord: 3 } as const

export interface Score {
  readonly attack: 'count' | 'file injection'
  readonly observer: Observer
  /** Terms recovered, of `SIZE.terms`. */
  readonly naive: number
  readonly ours: number
}

/** Zipf's law: a few codes are common and most are rare. Every code occurs. */
function generate(vocabulary: readonly string[], random: OurIndex['random']): PlainRecord[] {
  const total = vocabulary.reduce((sum, _, at) => sum + 1 / (at + 1), 0)
  const draw = (): string => {
    let left = (Buffer.from(random.bytes(4)).readUInt32BE() / 2 ** 32) * total
    return vocabulary.find((_, at) => (left -= 1 / (at + 1)) < 0) ?? vocabulary[0]!
  }
  return Array.from({ length: SIZE.records }, (_, id) => {
    const terms = new Set(vocabulary.slice(id, id + 1))
    while (terms.size < SIZE.termsPerRecord) terms.add(draw())
    return { id, terms: [...terms] }
  })
}

/** `weaken` lets a test take a protection away, to show that the observers would then succeed. */
export async function simulate(
  seed: string,
  weaken: (index: OurIndex) => OurIndex = (index) => index,
): Promise<Score[]> {
  const random = seededBytes(`attack ${seed}`)
  const vocabulary = Array.from({ length: SIZE.terms }, (_, at) => `urn:example:codes|C${at}`)
  const records = generate(vocabulary, random)
  const injected = recordsToInject(vocabulary, records.length)
  const index = { group: await loadGroup(), key: randomScalar(random), random }

  async function run(
    attack: Score['attack'],
    indexed: readonly PlainRecord[],
    guess: (seen: readonly Observation[]) => Guesses,
  ): Promise<Score[]> {
    const segments = { earlierId: random.bytes(16), id: random.bytes(16) }
    const naive = naiveViews(indexed, vocabulary, random.bytes(32))
    const ours = await ourViews(indexed, vocabulary, weaken({ ...index, ...segments }))
    const recovered = (view: Views[Observer]): number => {
      const guesses = guess(view.map(({ count, matches }) => ({ count, matches })))
      return new Set(guesses.filter((term, i) => term !== undefined && term === view[i]!.term)).size
    }
    return OBSERVERS.map((observer) => ({
      attack,
      observer,
      naive: recovered(naive[observer]),
      ours: recovered(ours[observer]),
    }))
  }
  return [
    ...(await run('count', records, (seen) => countAttack(seen, records))),
    ...(await run('file injection', [...records, ...injected], (seen) =>
      injectionAttack(seen, vocabulary, injected),
    )),
  ]
}
