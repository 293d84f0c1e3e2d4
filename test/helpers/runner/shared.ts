// Lets the test files of one process share something that is slow to start. GROUPS in
// runner/jobs.ts says which files those are. A file that runs alone starts and stops its own.

/** Defined only under the runner. */
let teardowns

/** For the runner. Returns the function that stops everything that the files have shared. */
export function startSharing() {
  teardowns = []
  return async () => {
    for (const teardown of teardowns.splice(0).reverse()) await teardown()
  }
}

/** Wraps `start(t, options)`, which may use only `t.teardown`. The first caller's options hold. */
export function shared(start) {
  let started
  return (t, options) => {
    if (teardowns === undefined) return start(t, options)
    return (started ??= start({ teardown: (teardown) => teardowns.push(teardown) }, options))
  }
}
