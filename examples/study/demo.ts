/** `npm run demo:study`: one request, three approvals and a k-anonymous table, on a real network. */
import { ON_SAMPLE_NETWORK } from '../shared/sample-scene.ts'
import { runDemo } from '../shared/run-demo.ts'
import { setScene, STEPS, VOLUNTEERS } from './steps.ts'

await runDemo({
  ...ON_SAMPLE_NETWORK,
  help: `Imports FHIR bundles at three hospitals, and runs a study on them from the request to the table.
It checks each step, and exits with 1 if a check fails. It takes no options.

  npm run demo:study
`,
  setUp: [`importing ${VOLUNTEERS} consenting patients at each of three hospitals`, setScene],
  steps: STEPS,
})
