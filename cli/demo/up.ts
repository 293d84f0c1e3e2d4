/** Runs `stele up`: starts the sample network, says what to try, and stops it on a signal. */
import { once } from 'node:events'
import { join } from 'node:path'
import { FEATURES } from '../../primitives/calls/features.ts'
import type { AddOn } from '../support/add-on.ts'
import { contextsPath } from '../support/contexts/context-file.ts'
import { serveManual } from '../support/manual-server.ts'
import { explain, print, printJson, say } from '../support/output.ts'
import { saveContext } from './sample-context.ts'
import type { SavedContext } from './sample-context.ts'
import { SampleNetwork } from './sample-network.ts'
import { readyJson, readyText } from './up-output.ts'

const PARENT_POLL_MS = 500

export interface UpOptions {
  readonly data?: string
  readonly portBase?: number
  readonly volunteers?: number
  readonly features?: boolean
  readonly json?: boolean
}

export async function runUp(
  { data, portBase, volunteers = 0, features = false, json = false }: UpOptions,
  addOns: readonly AddOn[],
): Promise<void> {
  const network = new SampleNetwork(data)
  const stopping = new AbortController()
  const { signal } = stopping
  stopOnRequest(stopping)
  const stopped = once(signal, 'abort')
  let context: SavedContext | undefined
  // The network is of use without the manual.
  const docs = serveManual({ port: 0, signal }).catch((error: unknown) => {
    if (!signal.aborted) warn(`the manual is not served: ${explain(error)}`)
    return undefined
  })
  try {
    const onProgress = json ? () => {} : say
    const output = { onProgress, onWaiting: say, onWarning: warn }
    await network.start({ portBase, hasFeed: true, signal, ...output })
    const steps = network.steps!
    if (features) {
      onProgress('switching on the optional features')
      const { switchOnFeatures } = await import('./features.ts')
      await steps.run('the optional features', () =>
        switchOnFeatures(network.directory, FEATURES, addOns),
      )
    }
    for (const { addVolunteers } of addOns) {
      if (addVolunteers === undefined || volunteers === 0) continue
      onProgress(`importing ${volunteers} volunteers for studies at each of three hospitals`)
      await addVolunteers(network.directory, volunteers, steps.run)
    }
    context = await saveContext(network, contextsPath()).catch((error: unknown) => {
      warn(`the context is saved with the network's data instead: ${explain(error)}`)
      return saveContext(network, join(network.directory, 'contexts.json'))
    })
    reportExits(network, signal)
    const manual = await steps.waitFor('the manual to be built', () => docs)
    if (json) printJson(readyJson(network, context, manual))
    else print(readyText(network, context, manual))
    await stopped
  } catch (error) {
    if (!signal.aborted) throw error
  } finally {
    stopping.abort()
    await network.stop()
    await context?.withdraw().catch((error: unknown) => warn(explain(error)))
    network.removeFolder()
  }
}

const warn = (text: string): void => say(`warning: ${text}`)

/** Aborts on Ctrl-C, SIGTERM, a closed terminal or output, and when the starting npm is gone. */
function stopOnRequest(controller: AbortController): void {
  const stop = (): void => controller.abort()
  // Later signals change nothing: under npm, Ctrl-C arrives twice.
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(name, stop)
  // The launcher would exit at once, without cleaning up.
  process.stdout.removeAllListeners('error').on('error', stop)
  process.stderr.on('error', stop)

  const isUnderNpm = ['start', 'npx'].includes(process.env['npm_lifecycle_event'] ?? '')
  const parent = process.ppid
  // The timer also keeps this process running after all its children have been stopped by hand.
  const poll = setInterval(() => isUnderNpm && process.ppid !== parent && stop(), PARENT_POLL_MS)
  controller.signal.addEventListener('abort', () => clearInterval(poll))
}

/** The rest keeps running, so that the user can try what works without a node or a custodian. */
function reportExits({ nodes, custodians, gateways }: SampleNetwork, signal: AbortSignal): void {
  for (const [i, { name, folder, child }] of nodes.entries()) {
    const processes = [
      [child, 'node', `start --config ${join(folder, 'config.yaml')}`],
      [custodians[i]!, 'custodian', `custodian --config ${join(folder, 'custodian.yaml')}`],
      [gateways[i]!.child, 'gateway', `gateway --config ${gateways[i]!.config}`],
    ] as const
    for (const [{ exited }, kind, command] of processes) {
      void exited.then(() => {
        if (signal.aborted) return
        say(`the ${kind} of ${name} has stopped; its log is ${join(folder, `${kind}.log`)}`)
        say(`  to start it again: stele ${command}`)
      })
    }
  }
}
