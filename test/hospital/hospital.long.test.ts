import { execFile } from 'node:child_process'
import { join } from 'node:path'
import t from 'tap'
import { SCRIPT_FLAGS } from '../helpers/home.ts'
import { bySize } from '../helpers/runner/size.ts'

const SEED = process.env['STELE_TEST_SEED'] ?? 1
const { messages, kills } = bySize({
  usual: { messages: 90, kills: 4 },
  full: { messages: 20_000, kills: 12 },
})

t.setTimeout(0)
// The other senders wait for the chart, so both ways meet in one patient.
const args = `--json --seed ${SEED} --messages ${messages} --kills ${kills} --queued REG,LAB`.split(
  ' ',
)
const { NODE_OPTIONS: _preloads, ...env } = process.env
const { error, stdout } = await new Promise((resolve) => {
  const command = [...SCRIPT_FLAGS, join(import.meta.dirname, 'main.ts'), ...args]
  execFile(process.execPath, command, { env }, (error, stdout) => resolve({ error, stdout }))
})
if (stdout === '') throw error

const result = JSON.parse(stdout)
t.strictSame(result.faults, {}, 'every chart equals the truth')
t.error(error)
t.ok(result.sent >= messages && result.facts >= messages, 'the charts are full')
t.ok(result.decided >= 3, 'the clerk decided')
t.ok(result.queuedMax > 0, 'messages were acknowledged before they were charted')
t.equal(result.killed.length, kills)
