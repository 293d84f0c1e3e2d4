import { execFile } from 'node:child_process'
import { join } from 'node:path'
import t from 'tap'
import { SCRIPT_FLAGS } from '../helpers/home.ts'
import { bySize } from '../helpers/runner/size.ts'
import { needsNetwork } from './in-process.ts'
import { simulate } from './model/hospital.ts'

const SEED = process.env['STELE_TEST_SEED'] ?? 1
const hasFhirWrite = ({ messages }) => messages.some(({ route }) => route === 'fhir')
/** rules.medium.test.ts plays the other stories in one process. */
const { messages, kills, isPlayed } = bySize({
  usual: { messages: 90, kills: 3, isPlayed: (each) => needsNetwork(each) || hasFhirWrite(each) },
  full: { messages: 20_000, kills: 12, isPlayed: () => true },
})
const stories = simulate(Number(SEED), messages).filter(isPlayed)

t.setTimeout(0)
// The other senders wait for the chart, so both ways meet in one patient.
const args = `--json --seed ${SEED} --messages ${messages} --kills ${kills} --queued REG,LAB`.split(
  ' ',
)
args.push('--story', stories.map(({ number }) => number).join())
const { NODE_OPTIONS: _preloads, ...env } = process.env
const { error, stdout } = await new Promise((resolve) => {
  const command = [...SCRIPT_FLAGS, join(import.meta.dirname, 'main.ts'), ...args]
  execFile(process.execPath, command, { env }, (error, stdout) => resolve({ error, stdout }))
})
if (stdout === '') throw error

const result = JSON.parse(stdout)
t.strictSame(result.faults, {}, 'every chart equals the truth')
t.error(error)
const charts = stories.flatMap((story) => story.charts())
t.equal(result.sent, stories.flatMap((story) => story.messages).length)
t.equal(result.facts, charts.flatMap(({ lines }) => lines).length, 'the charts are full')
t.ok(result.decided >= 3, 'the clerk decided')
t.ok(result.queuedMax > 0, 'messages were acknowledged before they were charted')
t.equal(result.killed.length, kills)
