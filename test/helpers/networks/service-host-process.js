// Runs the commands `stele start`, `custodian` and `gateway` side by side, as service-hosts.ts asks.
// It is JavaScript, so that the process need not load Node's type stripper.
import { AsyncLocalStorage } from 'node:async_hooks'
import { subscribe } from 'node:diagnostics_channel'
import { findProgram, importProgram } from '../../../main/find-program.js'
import { taskWatch } from '../preloads/watch-tasks.js'

const program = importProgram(findProgram().url)
/** By the path of their configuration. */
const services = new Map()
const starting = new AsyncLocalStorage()

subscribe('stele:service', (running) => (starting.getStore().running = running))
process.stdout.write = (text) => {
  starting.getStore().output += text
  return true
}

const actions = {
  async start(config, args) {
    const { runCli } = await program
    const service = { output: '' }
    const code = await starting.run(service, () => runCli(['node', 'stele', ...args]))
    if (code !== 0) throw new Error(`exit code ${code}: ${service.output}`)
    services.set(config, service.running)
    return JSON.parse(service.output)
  },
  async stop(config) {
    await services.get(config).stop()
    services.delete(config)
  },
  hurry: (_config, request) => taskWatch.hurry(request),
  freeze: (_config, request) => taskWatch.freeze(request),
  thaw: () => taskWatch.thaw(),
}

// Each service listens for the signals.
process.setMaxListeners(0)
process.on('disconnect', () => process.exit(0))
process.on('message', ({ id, action, config, args }) =>
  actions[action](config, args).then(
    (value) => process.send({ id, value }),
    (error) => process.send({ id, error: error.stack }),
  ),
)
