/** `npm run attack:search [SEED]`: an offline simulation on generated data (docs/reference/security.md#what-a-search-reveals). */
import { table } from '../../../cli/support/output.ts'
import type { Observer } from './indexes.ts'
import { simulate, SIZE } from './simulation.ts'

const NAMES: Record<Observer, string> = {
  thief: 'a thief of disks',
  earlierTokens: 'a node that kept earlier tokens',
  serving: 'a node that serves the searches',
}

const [seed = '1'] = process.argv.slice(2)
const rows = (await simulate(seed)).map(({ attack, observer, naive, ours }) => [
  attack,
  NAMES[observer],
  String(naive),
  String(ours),
])
console.log(`Terms recovered, of ${SIZE.terms} in ${SIZE.records} generated records (seed ${seed})

${table([['ATTACK', 'OBSERVER', 'NAIVE INDEX', 'STELE'], ...rows])}

A node that serves a search sees which records match. If it knows the data, or can have records
indexed, it recovers the terms from our index as well as from the naive one.`)
