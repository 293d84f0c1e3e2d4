import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import t from 'tap'

const LINES = 3000
const script = `
  const { createLogger } = await import(${JSON.stringify(import.meta.resolve('../../host/logger.ts'))})
  const logger = createLogger('info')
  for (let n = 0; n < ${LINES}; n++) logger.info({ n }, 'é'.repeat(2500))
  console.log('still running')
  process.stdin.resume()`

function logTo(redirection) {
  const command = `exec "$0" --input-type=module -e "$1" ${redirection}`
  const env = { PATH: process.env.PATH }
  return spawn('bash', ['--norc', '-c', command, process.execPath, script], { env })
}

for (const [kind, redirection] of [
  ['socket', ''],
  ['pipe', '2> >(cat >&2)'],
]) {
  t.test(`a ${kind} that nobody reads stops no work, and the gap is reported`, async (t) => {
    const child = logTo(redirection)
    t.teardown(() => child.kill('SIGKILL'))
    await once(child.stdout, 'data')
    const lines = []
    for await (const line of createInterface(child.stderr)) {
      lines.push(JSON.parse(line))
      if (lines.at(-1).event === 'log-dropped') break
    }
    const dropped = lines.pop().lines
    t.ok(lines.length > 1000 && lines.every(({ n }, i) => n === i), 'lines are whole and in order')
    t.equal(lines.length + dropped, LINES)
  })
}

for (const [kind, redirection] of [
  ['nobody reads', ''],
  ['has no room', '2>/dev/full'],
]) {
  t.test(`a process ends normally with a log that ${kind}`, async (t) => {
    const child = logTo(redirection)
    child.stdin.end()
    t.same(await once(child, 'exit'), [0, null])
  })
}

t.test('a log file rotates between two lines, and a crash goes to the new file', async (t) => {
  const path = join(t.testdir(), 'x.log')
  const env = { STELE_LOG_FILE: path }
  const log = openSync(path, 'a')
  const args = ['--input-type=module', '-e', `${script}\nthrow new Error('the' + ' end')`]
  await once(spawn(process.execPath, args, { env, stdio: ['ignore', 'ignore', log] }), 'exit')
  closeSync(log)
  const texts = [`${path}.1`, path].map((each) => readFileSync(each, 'utf8'))
  const numbers = texts.flatMap((text) => text.match(/^\{.*/gm)).map((line) => JSON.parse(line).n)
  t.equal(numbers.join(), [...Array(LINES).keys()].join())
  t.ok(texts[1].includes('Error: the end'))
})
