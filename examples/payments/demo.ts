/** `npm run demo:payments`: fees, payments, claims and a study's reward, on a real network. */
import { runNetworkDemo } from '../shared/network-demo.ts'
import { setScene } from './scene.ts'
import { STEPS } from './steps.ts'

const help = `Starts four institutions, switches the coin and claims on, and follows the payments.
It checks each step, and exits with 1 if a check fails. It takes no options.

  npm run demo:payments
`

await runNetworkDemo({ help, setUp: ['the members vote', setScene], steps: STEPS })
