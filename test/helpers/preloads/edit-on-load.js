// Lets a preloaded module change a setting of the program, in its sources or in its bundle.
import { registerHooks } from 'node:module'

/**
 * Replaces `find` with `put` in each module whose URL matches `path`. If nothing matches, nothing
 * fails. So use it only to save time, and never to plant a fault.
 */
export function editOnLoad(path, find, put) {
  registerHooks({
    load(url, context, next) {
      const loaded = next(url, context)
      if (!path.test(url)) return loaded
      return { ...loaded, source: String(loaded.source).replace(find, put) }
    },
  })
}
