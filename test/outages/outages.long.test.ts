import { execFile } from 'node:child_process'
import { join } from 'node:path'
import t from 'tap'
import { SCRIPT_FLAGS } from '../helpers/home.ts'
import { bySize } from '../helpers/runner/size.ts'
import { CASES } from './cases.ts'
import { SHORT_LIVES } from './life/script.ts'
import { whyNoNamespace } from './namespace.ts'
import { pairsOf } from './pairs.ts'
import { queueCases } from './queue/cases.ts'

const ALL = [...CASES, ...queueCases(1), ...pairsOf(1)]
const { names, messages, lives } = bySize({
  usual: {
    names: [
      'freeze-node-1',
      'cut-custodian-1',
      'disk-custodian',
      'queue-kill-applied-gateway',
      'queue-kill-stored-node',
      'pair-freeze-destroy-writes',
    ],
    messages: 2,
    lives: ['life-of-two-faults'],
  },
  full: {
    names: ALL.map(({ name }) => name),
    messages: 20,
    lives: SHORT_LIVES.map(({ name }) => name),
  },
})

/** Names the case, its last step and the error in one line, since a summary shows no more. */
function describeFailure(log) {
  const lines = log.split('\n')
  const begun = lines.findLastIndex((line) => /^\S+ \(\d+ of|^life|^Comparing/.test(line))
  const reached = lines.findLastIndex((line) => /^ {2}[\d.]+ s: /.test(line))
  const rest = lines.slice(Math.max(begun + 1, reached))
  return [lines[begun], ...rest.filter((line) => !/^\s+at /.test(line))].join(' | ')
}

t.setTimeout(0)
const skip = whyNoNamespace()
if (skip) t.test('dropped packets and full disks', { skip })
const chosen = names.filter(
  (name) => !skip || !ALL.find((each) => each.name === name).needsNamespace,
)
const chosenLives = lives.filter(
  (name) => !skip || !SHORT_LIVES.find((each) => each.name === name).cut,
)
const { NODE_OPTIONS: _preloads, ...env } = process.env
const { error, stdout, stderr } = await new Promise((resolve) => {
  const command = [
    join(import.meta.dirname, 'main.ts'),
    `--messages=${messages}`,
    ...chosen,
    ...chosenLives,
  ]
  execFile(process.execPath, [...SCRIPT_FLAGS, ...command], { env }, (error, stdout, stderr) =>
    resolve({ error, stdout, stderr }),
  )
})
t.comment(stderr)
t.equal(error, null, error ? describeFailure(stderr) : 'every promise holds')
t.match(stdout, new RegExp(`^${chosen.length} outages, \\d+ messages and [1-9]\\d* true charts`))
t.match(stdout, /; \d+ lives, and [1-9]\d* acknowledged writes read at another hospital/)
