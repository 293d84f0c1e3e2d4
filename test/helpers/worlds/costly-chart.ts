// The charts and directives that cost a decision the most, within every limit.
import { tagOf } from '../contract-world.ts'
import { ruleOf } from './consent-world.ts'

const BITS = 17

/** Entry `n` has the tags of the bits of `n`, so the rules below can tell every two entries apart. */
export const bitTags = (n) =>
  Array.from({ length: BITS }, (_, bit) => bit)
    .filter((bit) => (n >> bit) & 1)
    .map((bit) => `bit ${bit}`)

/**
 * 32 rules with 7 conditions each. Every condition holds for normal data by its tags or its level,
 * or may hold, so no rule is passed over. Nothing of level N is refused.
 */
export function costlyRules(actors, tagFor = tagOf) {
  const condition = (n) => ({
    levels: n < 2 * BITS ? [] : ['N'],
    classes: [],
    kinds: ['day'],
    tags: [tagFor(`bit ${n % BITS}`)],
    doubtful: [],
  })
  const exception = (n) =>
    ruleOf('permit', {
      labels: condition(7 * n),
      filters: [1, 2, 3, 4, 5, 6].map((i) => condition(7 * n + i)),
    })
  const root = { ...exception(31), actors, purposes: ['TREAT', 'ETREAT', 'BTG', 'FAMRQT'] }
  return [root, ...Array.from({ length: 31 }, (_, n) => exception(n))]
}
