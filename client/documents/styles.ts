/** Finds the styles that change what a text means: struck out, hidden, raised, or in another font. */
import { allNamed, wordsIn, type Tag } from './tree.ts'

const MEANINGFUL = /line-through|display|symbol|super|white-space/
const RULES_MAX = 300

/** A pseudo-class never matches. */
function matchesOne(selector: string, { name, attributes }: Tag): boolean {
  const valueOf = (key: string): string => String(attributes[key] ?? '').toLowerCase()
  return selector.split(/(?=[.#[:])/).every((part) => {
    if (part[0] === '.') return valueOf('class').split(/\s+/).includes(part.slice(1))
    if (part[0] === '#') return valueOf('id') === part.slice(1)
    const [, key, value] = /^\[([\w-]+)(?:=["']?([^"']*)["']?)?\]$/.exec(part) ?? []
    if (key === undefined) return part === name || part === '*'
    return value === undefined ? key in attributes : valueOf(key) === value
  })
}

function matches(steps: readonly string[], path: readonly Tag[]): boolean {
  let at = path.length
  let isNext = true
  return steps.toReversed().every((step) => {
    if (step === '>') return (isNext = true)
    const from = isNext ? at - 1 : 0
    isNext = false
    while (--at >= Math.max(from, 0)) if (matchesOne(step, path[at]!)) return true
    return false
  })
}

/** Returns the declarations of the last element of a path, with its own last. */
export function stylesOf(root: Tag): (path: readonly Tag[]) => string {
  const rules = allNamed(root, 'style')
    .map(wordsIn)
    .join('\n')
    .toLowerCase()
    .replace(/\/\*[^]*?(?:\*\/|$)|<!--|-->|<!\[cdata\[/g, '')
    .split('}')
    .flatMap((rule) => {
      const [style = '', selectors = '', condition] = rule.split('{').reverse()
      if (!MEANINGFUL.test(style) || /^\s*@media print/.test(condition ?? '')) return []
      const each = selectors.split(';').at(-1)!.split(',')
      return each.map((one) => ({ steps: one.match(/>|[^\s>]+/g) ?? [''], style }))
    })
    // A large style sheet must not push out the rules that strike.
    .filter(({ style }, at) => at < RULES_MAX || style.includes('line-through'))
    .slice(0, 2 * RULES_MAX)
  return (path) =>
    [...rules.filter(({ steps }) => matches(steps, path)), path.at(-1)!.attributes]
      .map(({ style = '' }) => style.toLowerCase())
      .join(';')
}
