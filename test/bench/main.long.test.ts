import t from 'tap'
import { execFile } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { SCRIPT_FLAGS } from '../helpers/home.ts'
import { SLOW_HEARTBEAT } from '../helpers/networks/up.ts'

const MAIN = resolve(import.meta.dirname, '../../bench/main.ts')

/** Runs the benchmark with its folders in `directory`; the runner's preloads stay out of it. */
async function bench(directory: string, ...args: string[]): Promise<{ stdout: string; stderr: string }> {
  const { NODE_OPTIONS: _preloads, ...env } = process.env
  return promisify(execFile)(process.execPath, [...SCRIPT_FLAGS, MAIN, ...args], { env: { ...env, ...SLOW_HEARTBEAT, TMPDIR: directory }, timeout: 280_000 })
}

t.test('a wrong flag ends it before anything is started', async (t) => {
  const directory = t.testdir({})
  await t.rejects(bench(directory, '--only', 'speed'), { code: 1, stderr: /must be one of/ })
  t.same(readdirSync(directory), [])
})

t.test('three nodes are measured under a small load, and nothing is left of them', async (t) => {
  const directory = t.testdir({})
  const { stdout } = await bench(directory, '--quick', '--json', '--no-etcd', '--only', 'ceiling', '--only', 'throughput', '--transactions', '200')
  const { machine, rows } = JSON.parse(stdout) as { machine: object; rows: { figure: string; values: number[] }[] }
  t.match(machine, { cores: Number, node: process.version, revision: String, syncMs: Number })
  t.equal(rows.length, 9)
  t.ok(rows.every(({ values }) => values.length > 0 && values.every((value) => value > 0)), 'each figure was taken')
  t.same(readdirSync(directory), [])
})

t.test('the chart figures are taken against format 1, and nothing is left of the network', async (t) => {
  // The path of the custodian's socket would be too long under tap's folder.
  const directory = mkdtempSync(join(tmpdir(), 'stele-'))
  t.teardown(() => rmSync(directory, { recursive: true, force: true }))
  const { stdout } = await bench(directory, '--quick', '--json', '--only', 'chart')
  const { rows } = JSON.parse(stdout) as { rows: { ratio: number }[] }
  t.equal(rows.filter(({ ratio }) => ratio > 0).length, 9)
  t.same(readdirSync(directory), [])
})
