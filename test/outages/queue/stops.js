// Preloaded into a gateway as `stops.js?folder=PATH`. The queue stops at a step while a file of that
// name is in the folder, and says so with the file `STEP.reached`. A test waits for that file, so it
// fails if a class below is never found.
import { existsSync, writeFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

const { searchParams } = new URL(import.meta.url)

async function stopAt(step) {
  const file = join(searchParams.get('folder'), step)
  if (existsSync(file)) writeFileSync(`${file}.reached`, '')
  while (existsSync(file)) await sleep(25)
}

function wrap({ prototype }, name, around) {
  const method = prototype[name]
  prototype[name] = function (...args) {
    return around(() => method.apply(this, args))
  }
}

/** By the name of the class that each one changes. */
globalThis.addStopsTo = {
  QueueCopies(copies) {
    wrap(copies, 'put', async (put) => {
      const result = await put()
      if (result.kind === 'stored') await stopAt('stored')
      return result
    })
    wrap(copies, 'destroy', (destroy) => stopAt('applied').then(destroy))
    if (searchParams.get('without') === 'replay')
      wrap(copies, 'open', async (open) => ({ ...(await open()), messages: [] }))
  },
  BatchApplier(applier) {
    wrap(applier, 'apply', (apply) => stopAt('waiting').then(apply))
  },
}

// The bundle does not export these classes, so the module that declares one hands it over. A gateway
// would take seconds longer to start from the sources.
registerHooks({
  load(url, context, next) {
    const loaded = next(url, context)
    if (!loaded.format?.startsWith('module')) return loaded
    const source = String(loaded.source)
    const calls = Object.keys(globalThis.addStopsTo)
      .filter((name) => source.includes(`class ${name} `) || source.includes(` ${name} = class `))
      .map((name) => `\nglobalThis.addStopsTo.${name}(${name})`)
    return { ...loaded, source: source + calls.join('') }
  },
})
