/** `npm run demo:search`: encrypted search and patient identity on a real network. */
import { Stage } from '../../cli/demo/stage.ts'
import { runDemo } from '../shared/run-demo.ts'
import { startNodesWithLiar } from './liar.ts'
import { HOSPITALS, setScene } from './scene.ts'
import { STEPS } from './steps.ts'

const HELP = `Shows an encrypted search, a refusal, a lying node, an emergency lookup and a duplicate enrolment on four nodes.
It checks each step, and exits with 1 if a check fails. It takes no options.

  npm run demo:search
`

async function start(stage: Stage): Promise<void> {
  await startNodesWithLiar(stage)
  await Promise.all(HOSPITALS.map((member) => stage.restartCustodian(member)))
}

await runDemo({
  help: HELP,
  network: Stage,
  start: ['starting four nodes and two custodians', start],
  setUp: ['enrolling people and importing four charts', setScene],
  steps: STEPS,
})
