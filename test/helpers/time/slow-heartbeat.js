// Preloaded into the processes of a test that starts its nodes by a command, and checks no election.
// Nodes get the heartbeat of the sample network, which costs a third as much at rest.
// test/docs/quick-start.long.test.ts and test/e2e/demo.long.test.ts run with the real defaults.
import { editOnLoad } from '../preloads/edit-on-load.js'

editOnLoad(
  /\/config\d*\.[jt]s$/,
  /(?<tick>\btickMs: [^}]*default: )100\b(?<election>[^]*?\belectionTicks: [^}]*default: )10\b/,
  '$<tick>300$<election>7',
)
