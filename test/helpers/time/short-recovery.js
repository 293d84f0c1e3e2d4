// Preloaded by `shortenRecoveryDelay` in short-waits.ts, which sets the same delay in the test's
// process. If this edit stops matching, the nodes of such a test disagree on the first state root.
import { editOnLoad } from '../preloads/edit-on-load.js'

// Only a node needs the edit, and an edited module misses the compile cache.
if (process.argv[2] === 'start')
  editOnLoad(/\/\.bundles\/|\/custody\.ts$/, /(?<=developmentDelayMs: )3_?000n/, '100n')
