// Preloaded into a gateway as `stops.ts?folder=PATH`. The queue stops at a step while a file of that
// name is in the folder, and says so with the file `STEP.reached`.
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isMainThread } from 'node:worker_threads'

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

if (isMainThread) {
  // The bundle has its own copies of these classes.
  process.env['STELE_FROM_SOURCES'] = '1'
  const { QueueCopies } = await import('../../../gateway/feed/copies/queue-copies.ts')
  const { BatchApplier } = await import('../../../gateway/feed/queue.ts')
  wrap(QueueCopies, 'put', async (put) => {
    const result = await put()
    if (result.kind === 'stored') await stopAt('stored')
    return result
  })
  wrap(BatchApplier, 'apply', (apply) => stopAt('waiting').then(apply))
  wrap(QueueCopies, 'destroy', (destroy) => stopAt('applied').then(destroy))
  if (searchParams.get('without') === 'replay')
    wrap(QueueCopies, 'open', async (open) => ({ ...(await open()), messages: [] }))
}
