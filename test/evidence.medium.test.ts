// Goal: a failed test leaves its diff and the logs of its services, although it cleans up after itself.
import { spawnSync } from 'node:child_process'
import { existsSync, globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'

t.setTimeout(300_000)
const folder = t.testdir()
const urlOf = (path) => JSON.stringify(import.meta.resolve(path))

/** Each file keeps a service's log and a database's journal in a folder that it removes. */
const testFile = (body) => `
  import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
  import { tmpdir } from 'node:os'
  import t from ${urlOf('tap')}
  t.test('a case', async (t) => {
    const net = mkdtempSync(tmpdir() + '/net-')
    t.teardown(() => rmSync(net, { recursive: true }))
    mkdirSync(net + '/clinic')
    writeFileSync(net + '/clinic/node.log', Array.from({ length: 99 }, (_, i) => 'line ' + i).join('\\n'))
    writeFileSync(net + '/clinic/000003.log', 'a journal')
    await t.test('a step', async (t) => { ${body} })
  })`
const BODIES = {
  differs: `t.same({ dose: 5, drug: 'warfarin' }, { dose: 10, drug: 'warfarin' }, 'the doses')`,
  throws: `throw new Error('no leader')`,
  dies: `console.error('out of memory'); process.kill(process.pid, 'SIGKILL')`,
  passes: `t.pass()`,
}
for (const [name, body] of Object.entries(BODIES))
  writeFileSync(join(folder, `${name}.test.js`), testFile(body))

const runner = `
  import t from ${urlOf('tap')}
  import { runJob } from ${urlOf('./helpers/runner/run-job.ts')}
  for (const id of ${JSON.stringify(Object.keys(BODIES))}) {
    const path = ${JSON.stringify(folder)} + '/' + id
    await runJob(t, [path + '.test.js'], { id, ports: '', times: path + '.tsv', evidence: path })
  }`
writeFileSync(join(folder, 'runner.js'), runner)
const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/TAP/.test(name)))
const { status } = spawnSync(process.execPath, [join(folder, 'runner.js')], { env })
const read = (...path) => readFileSync(join(folder, ...path), 'utf8')

t.test('a failed assertion leaves its place, its diff and the logs', async (t) => {
  t.equal(status, 1)
  const report = read('differs/failures.txt')
  t.match(report, /^not ok .*a case > a step > the doses$/m)
  t.match(report, /differs\.test\.js:\d+/)
  t.match(report, /^ +- +"dose": 10,\n +\+ +"dose": 5,$/m)
  t.match(
    read('differs/logs.txt'),
    /^The end of net-\w+\/clinic\/node\.log.*\n {2}line 87\n[^]*98\n$/,
  )
  const copies = globSync('differs/**/*.log', { cwd: folder })
  t.equal(copies.length, 1, "a database's journal is no log")
  t.equal(read(copies[0]).split('\n').length, 99)
})

t.test('so does an error', async (t) => {
  t.match(read('throws/failures.txt'), /^not ok .*a step > no leader$/m)
  t.match(read('throws/logs.txt'), /line 98/)
})

t.test('a process that dies leaves its signal, its last words and the logs', async (t) => {
  t.match(read('dies/failures.txt'), /ended by SIGKILL/)
  t.match(read('dies/logs.txt'), /out of memory/)
  t.match(read('dies/logs.txt'), /line 98/)
})

t.test('a file that passes leaves nothing', async (t) => {
  t.match(read('passes.tsv'), /passes\.test\.js/)
  t.notOk(existsSync(join(folder, 'passes')))
})
