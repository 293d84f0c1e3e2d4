/** `npm run demo:operations`: TLS, a backup under load, a lost disk and a restore. */
import { Stage } from '../../cli/demo/stage.ts'
import { runDemo } from '../shared/run-demo.ts'
import { setScene, startNetwork } from './scene.ts'
import { STEPS } from './steps.ts'

const HELP = `Runs four nodes with mutual TLS, backs one institution up under load, destroys its disk, restores it,
and reads every chart again. It checks each step, and exits with 1 if a check fails. It needs openssl,
and takes no options.

  npm run demo:operations
`

await runDemo({
  help: HELP,
  network: Stage,
  start: ['starting four nodes with mutual TLS, and a custodian', startNetwork],
  setUp: ['enrolling a physician and two patients', setScene],
  steps: STEPS,
})
