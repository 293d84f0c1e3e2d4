/** `npm run demo:anonymous`: anonymous requests and proofs about records, on a real network. */
import { ON_SAMPLE_NETWORK } from '../shared/sample-scene.ts'
import { runDemo } from '../shared/run-demo.ts'
import { setScene, STEPS } from './steps.ts'

await runDemo({
  ...ON_SAMPLE_NETWORK,
  help: `A researcher searches and reads without showing their account, members vote to open one request,
and a patient proves a fact. It checks each step, and exits with 1 if a check fails. It takes no options.

  npm run demo:anonymous
`,
  setUp: ['switching anonymous credentials on by vote', setScene],
  steps: STEPS,
})
