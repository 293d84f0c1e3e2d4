// Background work in the custodian and the node runs under a `Tasks` of host/tasks.ts. A service with
// a lifecycle of its own would need its own place in the order of stopping.
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'

const ROOT = join(import.meta.dirname, '..')
const textOf = (file) => readFileSync(join(ROOT, file), 'utf8')

const SIGNS = {
  // A signal whose controller is dropped can never abort.
  controller: /\bnew AbortController\b(?!\(\)\.signal)/g,
  timer: /\bsetInterval\b/g,
  owner: /\b(?:new|extends) Tasks\b/g,
  stop: /^ +(?:(?:async|override|readonly) )*#?stop(?:\(.*\{$| = |: (?:async )?\()/gm,
}

/** These files end something that is not background work. */
const ALLOWED = [
  'custodian/lookup/indexed-files.ts: stop', // Closes a store.
  'node/backup/survey.ts: controller', // Cancels the timeout of one survey.
  'node/replication/gated-raft.ts: controller', // Belongs to one connection.
  'node/signatures/presentations.ts: stop', // Ends a worker thread.
]

const signsIn = (source) =>
  Object.entries(SIGNS).flatMap(([sign, pattern]) => source.match(pattern)?.map(() => sign) ?? [])

t.test('the scan finds each sign of a private lifecycle', async (t) => {
  for (const [source, signs] of [
    ['  readonly #ending = new AbortController()', ['controller']],
    ['  setInterval(look, 1_000).unref()', ['timer']],
    ['  const tasks = new Tasks(logger)', ['owner']],
    ['  async stop(): Promise<void> {', ['stop']],
    ['    stop: () => clearTimeout(timer),', ['stop']],
    ['  const signal = new AbortController().signal', []],
    ['  await store.stop()', []],
  ])
    t.same(signsIn(source), signs, source)
})

t.test('no service newer than release 0.1.0 has a lifecycle of its own', async (t) => {
  const released = new Set(textOf('.prettierignore').split('\n'))
  const found = globSync(
    '{custodian,node,add-ons/*/custodian,institution/{charts,updates},main/sdk}/**/*.ts',
    { cwd: ROOT },
  )
    .filter((file) => !released.has(`/${file}`))
    .flatMap((file) => signsIn(textOf(file)).map((sign) => `${file}: ${sign}`))
  t.same(found.sort(), ALLOWED, "take the owner's signal, and describe the work as a `Task`")
})
