/** Lets work that takes one chart after another ask for several at once, so that they share a call. */

const GROUP_SIZE = 32

/**
 * The returned function reads a name together with those that follow it in `names`, and keeps each
 * result until it is taken. A failure belongs to the whole group.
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
