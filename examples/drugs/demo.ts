/** `npm run demo:drugs`: a medicine from the manufacturer to the patient, on a real network. */
import { runNetworkDemo } from '../shared/network-demo.ts'
import { setScene, STEPS } from './steps.ts'

const help = `Follows a medicine from a manufacturer through a wholesaler and two pharmacies to two patients.
An order pays, a copied code is caught, and a lot is recalled. It checks each step, and exits with 1 if
a check fails. It takes no options.

  npm run demo:drugs
`

await runNetworkDemo({ help, setUp: ['switching on drugs and coins', setScene], steps: STEPS })
