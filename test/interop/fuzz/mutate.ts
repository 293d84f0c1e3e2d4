// Seeded mutations. Texts are Latin-1, so that a character is a byte.
import { unzipSync, zipSync } from 'fflate'
import { SeededRandom } from '../../../interop/fhir/seeded-random.ts'

export interface Grammar {
  /** What can be moved or repeated without breaking the syntax, such as a segment. */
  readonly unit: RegExp
  readonly value: RegExp
  readonly tokens: readonly string[]
  /** What opens and closes a level. */
  readonly levels: readonly (readonly [string, string])[]
}

const VALUES = [
  ...'0 -1 1. .1 1e999 1,5 20240230 99991231235959 0000 true null constructor __proto__'.split(' '),
  ...['', ' ', '\r', '\n', '\0', '\xff', '\xef\xbb\xbf', '\xf0\x9f\x92\x8a', '\xcc\x81'],
]

/** One to three mutations, each of which adds at most about `growthMax` bytes. */
export function mutate(samples: Buffer[], grammar: Grammar, seed: number, growthMax: number) {
  const random = new SeededRandom(seed)
  const edit = (bytes: Uint8Array): Buffer => {
    let text = Buffer.from(bytes).toString('latin1')
    for (let left = random.between(1, 3); left > 0; left--) {
      text = mutateOnce(text, grammar, random, growthMax)
    }
    return Buffer.from(text, random.below(30) === 0 ? 'utf16le' : 'latin1')
  }
  const sample = random.pick(samples)
  if (sample.toString('latin1', 0, 2) !== 'PK') return edit(sample)
  // Damage to an archive seldom gets past its directory, so most goes into one of its files.
  const parts = unzipSync(sample)
  const zip = () => zipSync(parts, { level: 1, mtime: '2020-01-01T00:00' })
  if (random.below(5) === 0) return edit(zip())
  const name = random.pick(Object.keys(parts))
  parts[name] = edit(parts[name])
  return zip()
}

function mutateOnce(text: string, grammar: Grammar, random: SeededRandom, growthMax: number) {
  const spanOf = (pattern: RegExp): [number, number] => {
    const search = new RegExp(pattern, 'g')
    const from = (search.lastIndex = random.below(text.length))
    const match = search.exec(text)
    return match === null ? [from, from] : [match.index, search.lastIndex]
  }
  const { unit, value, tokens, levels } = grammar
  const pattern = random.pick([unit, unit, value, value, value, /[^]/, /[^]{1,20}/])
  const [start, end] = spanOf(pattern)
  const old = text.slice(start, end)
  const token = random.pick(random.pick([tokens, VALUES]))
  const [open, close] = random.pick(levels)
  const growth = growthMax >> random.below(12)
  const times = (piece: string): number => Math.ceil(growth / (piece.length + 1))
  if (random.below(30) === 0) return text.slice(0, start)
  const replace = random.pick([
    () => '',
    () => token,
    () => old + token,
    () => String.fromCharCode(random.below(256)),
    () => text.slice(...spanOf(pattern)),
    () => old.repeat(1 + times(old)),
    () => (old + token).repeat(times(old + token)),
    () => old + token.repeat(times(token)) + old,
    () => open.repeat(times(open + close)) + old + close.repeat(times(open + close)),
  ])
  return text.slice(0, start) + replace() + text.slice(end)
}
