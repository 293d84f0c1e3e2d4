/** `npm run demo:drugs`: a medicine from the manufacturer to the patient, on a real network. */
import { ON_SAMPLE_NETWORK } from '../shared/sample-scene.ts'
import { runDemo } from '../shared/run-demo.ts'
import { setScene, STEPS } from './steps.ts'

const help = `Follows a medicine from a manufacturer through a wholesaler and two pharmacies to two patients.
An order pays, a copied code is caught, and a lot is recalled. It checks each step, and exits with 1 if
a check fails. It takes no options.

  npm run demo:drugs
`

await runDemo({
  ...ON_SAMPLE_NETWORK,
  help,
  setUp: ['switching on drugs and coins', setScene],
  steps: STEPS,
})
