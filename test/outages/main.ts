// The command `npm run sim:outages`.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { CASES } from './cases.ts'
import { describeCut, describeStep, drawLife, SHORT_LIVES } from './life/script.ts'
import { enterNamespace, whyNoNamespace } from './namespace.ts'
import { pairsOf } from './pairs.ts'
import { queueCases } from './queue/cases.ts'

const HELP = `Kills, freezes and cuts off each process of four production institutions in turn, under the simulated
hospital's feed. It also fills disks, and takes the network down. In a pair of faults, one node is away
while another institution is killed or destroyed. The pairs come last.

The queue's cases kill a process, or lose the machine, at each step of a message that is acknowledged early.

A life is a sequence of joins, departures, removals, replacements and new node keys, under steady writes.
In one step a machine is lost and restored. Each life has a network of its own.

Usage: npm run sim:outages -- [options] [PATTERN...]

  PATTERN       A regular expression for the cases to play, in the order given. Default: all single faults.
                One that starts with "pair" chooses among the pairs, one with "queue" among the queue's cases,
                and one with "life" among the lives of one step.
  --pairs N     Play N of the 48 pairs, chosen by the seed.
  --lives N     Play N lives of four steps, from the seed on.
  --without plans
                Change the members before the shares are dealt. A loss just afterwards must then fail.
  --without handoff
                Run under protocol 3, which keeps no shares for an absent node. A pair must then fail.
  --without replay
                A gateway that starts ignores the members' copies of its queue. queue-lose-waiting-old must then fail.
  --list        Print the chosen cases, and start nothing.
  --seed N      Fixes the patients, the messages and the pairs, but not the timing. Default: 1.
  --messages N  Messages of the feed in each case. Default: 20.

Examples:
  npm run sim:outages -- kill-node-1 freeze-node-2
  npm run sim:outages -- '^cut' disk
  npm run sim:outages -- --pairs 30 --messages 4
  npm run sim:outages -- pair-freeze-destroy-writes --without handoff
  npm run sim:outages -- queue --messages 2
  npm run sim:outages -- --lives 30
  npm run sim:outages -- life-leave-after --without plans

Exit code: 0 all held, 1 something did not, 2 wrong options or a missing tool.`

function readOptions() {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      seed: { type: 'string', default: '1' },
      messages: { type: 'string', default: '20' },
      pairs: { type: 'string' },
      lives: { type: 'string' },
      without: { type: 'string' },
      list: { type: 'boolean' },
      help: { type: 'boolean', short: 'h' },
    },
  })
  for (const name of ['seed', 'messages', 'pairs', 'lives'])
    if (name in values && !/^[1-9]\d{0,8}$/.test(values[name]))
      throw new Error(`--${name} needs a positive whole number`)
  if (![undefined, 'handoff', 'plans', 'replay'].includes(values.without))
    throw new Error('--without takes only "handoff", "plans" or "replay"')
  const pairs = pairsOf(Number(values.seed))
  const queue = queueCases(Number(values.seed))
  const patterns = positionals.length > 0 || values.pairs || values.lives ? positionals : ['']
  const chosen = patterns.flatMap((pattern) => {
    const family = /^\^?(pair|queue|life)/.exec(pattern)?.[1]
    const found = ({ pair: pairs, queue, life: SHORT_LIVES }[family] ?? CASES).filter(({ name }) =>
      new RegExp(pattern).test(name),
    )
    if (found.length === 0) throw new Error(`no case matches "${pattern}"`)
    return found
  })
  const outages = [
    ...chosen.filter((each) => CASES.includes(each)),
    ...chosen.filter((each) => queue.includes(each)),
    ...chosen.filter((each) => pairs.includes(each)),
    ...pairs.slice(0, Number(values.pairs ?? 0)),
  ]
  const lives = [
    ...chosen.filter((each) => SHORT_LIVES.includes(each)),
    ...Array.from({ length: Number(values.lives ?? 0) }, (_, i) =>
      drawLife(Number(values.seed) + i),
    ),
  ]
  const protocol = values.without === 'handoff' ? 3 : undefined
  return {
    ...values,
    outages,
    lives,
    protocol,
    seed: Number(values.seed),
    share: Number(values.messages),
  }
}

function exit(code, text) {
  console[code === 0 ? 'log' : 'error'](text)
  process.exit(code)
}

let options
try {
  options = readOptions()
} catch (error) {
  exit(2, `${error.message}\nSee npm run sim:outages -- --help.`)
}
const { outages, lives, help, list } = options
const describeLife = ({ name, founders, steps, cut }) =>
  [`${name}: ${founders} founders`, ...steps.map(describeStep), cut && describeCut(cut)]
    .filter(Boolean)
    .join(', ')
if (help || list)
  exit(0, help ? HELP : [...outages.map(({ name }) => name), ...lives.map(describeLife)].join('\n'))
const special = outages.find(({ needsNamespace }) => needsNamespace) ?? lives.find(({ cut }) => cut)
if (special) {
  const reason = whyNoNamespace()
  if (reason) exit(2, `${special.name} ${reason}`)
  enterNamespace()
}

const steps = []
const stop = () => Promise.all(steps.splice(0).map((step) => step()))
// A frozen process would not notice that this one has ended.
for (const event of ['uncaughtException', 'SIGINT', 'SIGTERM'])
  process.on(event, (cause) => stop().finally(() => exit(1, cause)))

async function onNewNetwork(run, settings) {
  const folder = mkdtempSync(join(tmpdir(), 'stele-outages-'))
  console.error(`Starting the hospitals in ${folder}, where a failed run leaves its logs`)
  const t = { teardown: (step) => steps.push(step) }
  const result = await run(t, { ...settings, folder }, console.error)
  await stop()
  rmSync(folder, { recursive: true })
  return result
}

const results = []
if (outages.length > 0) {
  const { runOutages } = await import('./run.ts')
  const { sent, charts } = await onNewNetwork(runOutages, options)
  results.push(`${outages.length} outages, ${sent} messages and ${charts} true charts`)
}
if (lives.length > 0) {
  const { runLife } = await import('./life/run.ts')
  let writes = 0
  for (const life of lives) {
    console.error(describeLife(life))
    writes += await onNewNetwork(runLife, { life, isImmediate: options.without === 'plans' })
  }
  results.push(`${lives.length} lives, and ${writes} acknowledged writes read at another hospital`)
}
exit(0, `${results.join('; ')} in ${Math.round(process.uptime())} s.`)
