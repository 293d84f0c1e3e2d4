/** Lets work that takes one chart after another ask for several at once, so that they share a call. */

const GROUP_SIZE = 32

/**
 * Wraps `read` so that the first call for a name also starts reading the next unread ones in
 * `names`. Each result is kept until it is asked for. If one read fails, all of its group fail.
 */
export function readingAhead<T>(
  names: readonly string[],
  read: (name: string) => Promise<T>,
): (name: string) => Promise<T> {
  const unasked = new Set(names)
  const asked = new Map<string, () => Promise<T>>()
  return (name) => {
    if (!asked.has(name)) {
      const group = [...new Set([name, ...unasked])].slice(0, GROUP_SIZE)
      const results = Promise.all(group.map(read))
      group.forEach((each, at) => {
        unasked.delete(each)
        asked.set(each, async () => (await results)[at]!)
      })
    }
    const take = asked.get(name)!
    asked.delete(name)
    return take()
  }
}
