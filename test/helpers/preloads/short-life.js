// Preloaded into the processes of a test, which need a few things less than a hospital's do.
// test/docs/quick-start.long.test.ts runs a network without it.
import { editOnLoad } from './edit-on-load.js'

// New key files get the cost of a development network's. A file names its cost, so every process
// still opens every file. test/keystore/cost.medium.test.ts checks both costs.
editOnLoad(/\/keystore\d*\.[jt]s$/, '= KEYSTORE_COST)', '= KEYSTORE_TEST_COST)')

// A node would shrink its heap and optimize more code, which undoes the V8 flags in home.ts.
editOnLoad(/\/tune-v8\.[jt]s$/, /function settleAfterStart\(.*\{/, '$& return;')

// A test writes as fast as a feed, and would then wait 20 s for another hospital's search to find it.
// test/bench/real-feed.long.test.ts asks for a network whose index writes in batches.
if (!import.meta.url.endsWith('?batches'))
  editOnLoad(
    /\/(?:custodian|prompt-flushes)\d*\.[jt]s$/,
    /(?<=PROMPT_FLUSHES = \{\s*tokensMax: )3/,
    'Infinity',
  )
