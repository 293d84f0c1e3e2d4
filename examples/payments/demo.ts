/** `npm run demo:payments`: fees, payments, claims and a study's reward, on a real network. */
import { ON_SAMPLE_NETWORK } from '../shared/sample-scene.ts'
import { runDemo } from '../shared/run-demo.ts'
import { setScene } from './scene.ts'
import { STEPS } from './steps.ts'

const help = `Starts four institutions, switches the coin and claims on, and follows the payments.
It checks each step, and exits with 1 if a check fails. It takes no options.

  npm run demo:payments
`

await runDemo({
  ...ON_SAMPLE_NETWORK,
  help,
  setUp: ['the members vote', setScene],
  steps: STEPS,
})
