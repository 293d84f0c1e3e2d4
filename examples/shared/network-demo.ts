/** Runs a demo on the network of `stele up`: it starts it, takes each step, and stops it. */
import { once } from 'node:events'
import { join } from 'node:path'
import { Progress } from '../../cli/demo/progress.ts'
import { saveContext } from '../../cli/demo/sample-context.ts'
import { SampleNetwork } from '../../cli/demo/sample-network.ts'
import { explain } from '../../cli/support/output.ts'
import { Commands } from '../dataset/commands.ts'
import type { Say, Step } from './run-demo.ts'

export interface NetworkScene {
  readonly network: SampleNetwork
  readonly stele: Commands
}

export interface NetworkDemo<Scene extends NetworkScene> {
  readonly help: string
  readonly setUp: readonly [string, (network: SampleNetwork, say: Say) => Promise<Scene>]
  readonly steps: readonly Step<Scene>[]
}

/** Commands that find the network and its people by name. `folder` is left out of what is shown. */
export async function commandsOn(network: SampleNetwork, folder: string, say: Say) {
  const contexts = join(network.directory, 'contexts.json')
  await saveContext(network, contexts)
  process.env['STELE_CONTEXTS'] = contexts
  return new Commands(network.directory, (line) =>
    say(`    $ ${line.replaceAll(`${folder}/`, '')}`),
  )
}

/** Ends the process: with 1 if a check fails, and with 130 on a signal. */
export async function runNetworkDemo<Scene extends NetworkScene>({
  help,
  setUp: [settingUp, setUp],
  steps,
}: NetworkDemo<Scene>): Promise<never> {
  if (process.argv.length > 2) {
    process.stderr.write(help)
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
    const ready = (scene = await progress.step(settingUp, () => setUp(network, say)))
    for (const [title, step] of steps)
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
}
