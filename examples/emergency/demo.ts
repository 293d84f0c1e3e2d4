/** `npm run demo:emergency`: policy, refusals, break-glass and guardians on a real network. */
import { Stage } from '../../cli/demo/stage.ts'
import { runDemo } from '../shared/run-demo.ts'
import { setScene } from './scene.ts'
import { STEPS } from './steps.ts'

const HELP = `Shows a policy vote, a patient's refusal, break-glass, guardians and a wallet recovery on four nodes.
It checks each step, and exits with 1 if a check fails. It takes no options.

  npm run demo:emergency
`

async function start(stage: Stage): Promise<void> {
  await stage.startNodes(4)
  await stage.restartCustodian(1)
}

await runDemo({
  help: HELP,
  network: Stage,
  start: ['starting four nodes and a custodian', start],
  setUp: ["enrolling people and importing Ana's chart", setScene],
  steps: STEPS,
})
