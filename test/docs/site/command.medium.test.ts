// `stele docs` serves the manual, opens a browser if there is one, and stops on a signal.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { LAUNCHER } from '../../../cli/devnet/children.ts'
import { eventually } from '../../helpers/dev.ts'

function steleDocs(t, args, BROWSER = '') {
  const { NODE_OPTIONS: _preloads, DISPLAY: _x, WAYLAND_DISPLAY: _wayland, ...env } = process.env
  const child = spawn(LAUNCHER, ['docs', ...args], { env: { ...env, BROWSER } })
  const ended = once(child, 'close').then(([code]) => code)
  t.teardown(async () => {
    child.kill()
    await ended
  })
  return { child, ended }
}

const firstOutput = async (stream) => String((await once(stream, 'data'))[0])
const addressIn = (printed) => /^Read the manual: (http:\/\/127\.0\.0\.1:\d+)$/m.exec(printed)[1]

t.test('it serves the site with its search, until Ctrl-C', async (t) => {
  const { child, ended } = steleDocs(t, ['--json'])
  const { url } = JSON.parse(await firstOutput(child.stdout))
  t.match(await (await fetch(url)).text(), 'search/search.js')
  t.match((await fetch(`${url}/search/pagefind.js`)).headers.get('content-type'), 'javascript')
  t.equal((await fetch(`${url}/nothing.html`)).status, 404)
  t.equal((await fetch(url, { method: 'POST' })).status, 405)

  const second = steleDocs(t, ['--port', new URL(url).port])
  t.match(await text(second.child.stderr), /MANUAL_PORT_IN_USE[^]*Choose another `--port`/)
  t.equal(await second.ended, 1)

  child.kill('SIGINT')
  t.equal(await ended, 0)
})

t.test('it gives its address to the browser', async (t) => {
  const browser = join(t.testdir(), 'browser')
  writeFileSync(browser, '#!/bin/sh\necho "$1" > "$0.new" && mv "$0.new" "$0.url"', { mode: 0o755 })
  const url = addressIn(await firstOutput(steleDocs(t, [], browser).child.stdout))
  await eventually(async () => existsSync(`${browser}.url`), Boolean)
  t.equal(readFileSync(`${browser}.url`, 'utf8'), `${url}\n`)
})

t.test('it goes on if the browser does not start', async (t) => {
  const { child } = steleDocs(t, [], join(t.testdir(), 'missing'))
  const [printed, warning] = await Promise.all([child.stdout, child.stderr].map(firstOutput))
  t.match(warning, /opened no browser \(ENOENT\)/)
  t.equal((await fetch(addressIn(printed))).status, 200)
})
