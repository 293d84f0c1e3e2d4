// A tour is a list of guides with a network of its own. Tours run only at full size, one at a time.
import { mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Test } from 'tap'
import { ROOT } from '../../../docs/generate/sources.ts'
import { freePortBase } from '../../helpers/networks/site.ts'
import { SLOW_HEARTBEAT, startUp } from '../../helpers/networks/up.ts'
import { openGuide } from '../../package/guide.ts'
import { type Guide, openReader, startReader } from './follow.ts'
import { blocksOf } from './pages.ts'
import { SAMPLE_TOUR } from './sample-tour.ts'
import { all, eventually, inBackground, stopHolder, write } from './shell.ts'
import { SITE_TOUR } from './site-tour.ts'

const CHECKOUT = fileURLToPath(ROOT)
const variablesFor = (folder: string) => ({
  ...SLOW_HEARTBEAT,
  TMPDIR: folder,
  STELE_CONTEXTS: join(folder, 'contexts.json'),
})

async function startSamples(t: Test, folder: string) {
  const up = startUp(t, ['--volunteers', '12'], variablesFor(folder), { through: 'npm' })
  const printed = await up.printed(/^ready/m)
  const reader = await startReader(join(folder, 'reader'), printed)
  await reader.type(`PORTAL=${/^Open the portal: (\S+)/m.exec(printed)![1]}`)
  return reader
}

/** Follows the installation guide up to the first chart, with the checkout as the package. */
async function startSites(t: Test, folder: string) {
  const { NODE_OPTIONS: _preloads, ...inherited } = process.env
  const guide = await openGuide(folder, { ...inherited, ...variablesFor(folder) })
  t.teardown(() => guide.close())
  mkdirSync(join(guide.prefix, 'node_modules'), { recursive: true })
  symlinkSync(CHECKOUT, join(guide.prefix, 'node_modules/stele'))
  symlinkSync(join(CHECKOUT, 'node/stele'), join(guide.bin, 'stele'))
  await guide.follow('Set up each institution')
  await guide.follow('Found the network')
  await guide.follow('Take the governance key offline')
  await guide.follow('Start')
  await guide.follow('Share the first chart')
  const printedPorts = Array.from({ length: 50 }, (_, i) => 8600 + i)
  const ports = Object.fromEntries(printedPorts.map((port) => [port, guide.port(port)]))
  return openReader(folder, { ...ports, 9000: guide.port(8604) }, guide.env)
}

async function startProject(_: Test, folder: string) {
  const variables = {
    ...variablesFor(folder),
    // Without what `npm run` adds: the checkout's Node 26 must not stand in for the user's.
    PATH: process.env['PATH']!.split(':')
      .filter((path) => !path.includes('node_modules'))
      .join(':'),
    npm_config_prefix: undefined,
    npm_config_local_prefix: undefined,
    npm_config_prefer_offline: 'true',
    npm_config_audit: 'false',
    // npx must not fetch a package by the bare name.
    npm_config_yes: 'false',
  }
  const reader = openReader(folder, {}, variables)
  async function close() {
    await reader.type(
      'for id in $groups; do kill -- -$id; while kill -0 -- -$id; do sleep 0.2; done; done',
    )
    await reader.close()
  }
  return { ...reader, close }
}

/** npx passes no signal on, so each server gets a process group that `close` stops. */
const serving = (text: string, log: string) => (command: string) =>
  `${inBackground(`setsid ${command}`, text, log)}; status=$?; groups="$! $groups"; test $status = 0`

const SDK: Guide = {
  page: 'integrators/sdk.md',
  before: `${all(`npm pack --silent '${CHECKOUT}'`, "echo '{}' > package.json", 'npm install ./stele-*.tgz')}
    ${write('first-record.mts', blocksOf('integrators/sdk.md', 'ts')[0])}`,
  around: { 'stele up': serving('^ready', 'up.log') },
  shows: [/(?:"resourceType": ?"Observation"[^]*){2}/],
}

async function startShell(_: Test, folder: string) {
  const base = await freePortBase(12)
  const PATH = `${join(CHECKOUT, 'node')}:${process.env['PATH']}`
  const ports = { 8600: base, 8610: base + 10, 8611: base + 11 }
  return openReader(folder, ports, { ...variablesFor(folder), PATH })
}

/** Both custodians run on this machine, where a folder stands in for the shared volume. */
const STANDBY: Guide = {
  page: 'operators/standby-custodian.md',
  before: `${inBackground('stele dev --nodes 1 --data net --port-base 8600', '^ready', 'dev.log')}
    cd "$(dirname net/*/custodian.yaml)"
    ${inBackground('stele custodian --config custodian.yaml', 'custodian.sock', 'active.log')}`,
  replace: {
    'custodian-a.hospital.example': 'localhost',
    'custodian-b.hospital.example:8610': 'localhost:8611',
  },
  around: {
    // The active custodian has the admin port.
    '--standby': (command) =>
      all(
        `sed -i '/^admin:/,/^[a-z]/{/^admin:/d;/^ /d}' custodian.yaml`,
        inBackground(command, 'standing by', 'standby.log'),
      ),
  },
  after: `${stopHolder('custodian/lock')}
    ${eventually('grep "^custodian of member" standby.log')}
    stele search index --config gateway-1/custodian.yaml --status`,
  shows: [/standing by[^]*custodian of member 1[^]*records indexed/],
}

export const TOURS = [
  { name: 'guides on a new sample network', start: startSamples, guides: SAMPLE_TOUR },
  { name: 'guides on four installed hospitals', start: startSites, guides: SITE_TOUR },
  { name: 'the SDK guide in a new project', start: startProject, guides: [SDK] },
  { name: 'a standby custodian', start: startShell, guides: [STANDBY] },
]
