/** Decides which names of release 0.6.0 may be removed. */
import { path, SEPARATOR, type Surface } from './surface-items.ts'

/** The parts of an item that describe it, and that no user writes. */
const STRUCTURE =
  /^(params|result|signature|value|several values|at run time|argument \d+|counter|gauge|histogram)$/
const BEFORE_NAME = /^(choice|label|short form|program|position \d+ is) /

/** Lists what a user writes to reach an item, such as `consent`, `grant` and `--purpose`. */
export function namesIn(item: string): string[] {
  const [kind, ...parts] = item.split(SEPARATOR)
  if (kind === 'http') return parts[1]?.match(/(?<=\/)[^/{*]+/g) ?? []
  return parts
    .slice(kind === 'config' ? 1 : 0)
    .filter((part) => !STRUCTURE.test(part))
    .map((part) => part.replace(BEFORE_NAME, ''))
}

/** Returns a test of whether the text shows a name, other than as a part of a longer word. */
export function shownIn(text: string): (name: string) => boolean {
  const words = new Set(text.match(/[\w-]+/g))
  return (name) => (/^[\w-]+$/.test(name) ? words.has(name) : text.includes(name))
}

/** Returns the code in each paragraph or list item under "Before you upgrade" of the releases after 0.6.0. */
function upgradeSteps(changelog: string): string[] {
  const [later] = changelog.split(/^## 0\.[0-6]\./m)
  return later!
    .split(/^(?=#{2,3} )/m)
    .filter((section) => section.startsWith('### Before you upgrade'))
    .flatMap((section) => section.split(/\n\n|\n(?=- |\d+\. )/))
    .map((step) => step.match(/`[^`]+`/g)?.join(' ') ?? '')
}

/** Lists the paths from an item's kind down to the item. */
const pathsTo = (item: string): string[] =>
  item.split(SEPARATOR).map((_, at, parts) => path(...parts.slice(0, at + 1)))

/**
 * Returns `released` without the items that are gone and were allowed to go: those with a name that
 * no user doc of the release shows, and those for which the changelog has an upgrade step.
 */
export function stillPromised(
  released: Surface,
  current: Surface,
  { undocumented, changelog }: { undocumented: readonly string[]; changelog: string },
): Surface {
  const remaining = new Set(Object.keys(current).flatMap(pathsTo))
  const steps = upgradeSteps(changelog).map(shownIn)
  function mayLeave(gone: string): boolean {
    const names = namesIn(gone)
    if (names.some((name) => undocumented.includes(name))) return true
    return names.length > 0 && steps.some((shows) => names.every(shows))
  }
  // What belongs to a removed command, method or module leaves with it.
  const hasLeft = (item: string): boolean =>
    !(item in current) && pathsTo(item).some((each) => !remaining.has(each) && mayLeave(each))
  return Object.fromEntries(Object.entries(released).filter(([item]) => !hasLeft(item)))
}
