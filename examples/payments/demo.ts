/** `npm run demo:payments`: fees, payments, claims and a study's reward, on a real network. */
import { once } from 'node:events'
import { Progress } from '../../cli/demo/progress.ts'
import { SampleNetwork } from '../../cli/demo/sample-network.ts'
import { explain } from '../../cli/support/output.ts'
import { setScene, type Scene } from './scene.ts'
import { STEPS } from './steps.ts'

const HELP = `Starts four institutions, switches the coin and claims on, and follows the payments.
It checks each step, and exits with 1 if a check fails. It takes no options.

  npm run demo:payments
`

if (process.argv.length > 2) {
  process.stderr.write(HELP)
  process.exit(process.argv[2] === '--help' ? 0 : 2)
}

const progress = new Progress(process.stdout)
const say = (line: string): void => progress.say(line)
const network = new SampleNetwork(undefined)
const interruption = new AbortController()
const { signal } = interruption
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => interruption.abort())
process.stdout.on('error', () => interruption.abort())
let scene: Scene | undefined

async function tell(): Promise<void> {
  const ready = (scene = await progress.step('the members vote', () => setScene(network, say)))
  for (const [title, step] of STEPS)
    await progress.step(title, () => step(ready, (line) => say(`    ${line}`)))
  say(`\n${progress.summary()}`)
}

try {
  await progress.step('starting four institutions', () =>
    network.start({ signal, onProgress: () => {}, onWarning: say }),
  )
  await Promise.race([tell(), once(signal, 'abort')])
} catch (error) {
  if (!signal.aborted) process.stderr.write(`\nthe demo failed: ${explain(error)}\n`)
  process.exitCode = 1
} finally {
  scene?.stele.stop()
  await network.stop()
  network.removeFolder()
}
process.exit(signal.aborted ? 130 : process.exitCode)
