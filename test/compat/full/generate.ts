/**
 * Writes the fixture of release 0.2.0 or later and its `expected.json`, with the released code.
 *
 * Usage: node test/compat/full/generate.ts CHECKOUT RELEASE
 */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { packFolder } from '../archive.ts'
import { setClock } from '../past-clock.js'
import { releasedCheckout } from '../release.ts'
import { archiveOf, expectedOf, Fixture, MEMBERS, NOTES, openFixture } from './open.ts'
import { take } from './reading.ts'

/** The folder with each release's `fill.ts` and `readings.ts`. */
const FOLDERS = {
  '4deff9f4': '.',
  '0b3c5777': '../protocol-3',
  bb52f782: '../protocol-4',
  '664b2f58': '../protocol-5',
  da58f9de7: '../protocol-6',
}

const release = process.argv[3]
if (!Object.hasOwn(FOLDERS, release))
  throw new Error(`pass a checkout, then ${Object.keys(FOLDERS).join(' or ')}`)
const checkout = releasedCheckout(release)
const { START, STEPS, UP_FLAGS } = await import(`${FOLDERS[release]}/fill.ts`)
const { OFFLINE, ONLINE } = await import(`${FOLDERS[release]}/readings.ts`)
await writeArchive()
await writeExpected()

/** The first step finds the network stopped, so that it can change the configuration. */
async function writeArchive(): Promise<void> {
  setClock(Date.parse(START))
  const fixture = await Fixture.empty(checkout)
  try {
    await fixture.stele.up(...UP_FLAGS)
    await fixture.stop()
    configure(fixture)
    for (const step of STEPS) {
      console.log(step.name)
      await step(fixture, join(checkout, 'examples'))
    }
    await fixture.stop()
    fixture.write(NOTES, JSON.stringify({ ...fixture.notes, stoppedMs: Date.now() }, null, 2))
    await fixture.stele.run('snapshot', 'create', '--data', MEMBERS[1]!)
    packFolder(fixture.folder, archiveOf(release), { checkout, mtime: START })
  } finally {
    await fixture.close()
  }
}

/** Adds the MLLP listener, and slows the heartbeats to save processor time. */
function configure({ stele }: Fixture): void {
  for (const member of MEMBERS)
    stele.configure(`${member}/config.yaml`, { consensus: { tickMs: 300, electionTicks: 7 } })
  stele.configure(`${MEMBERS[0]}/gateway.yaml`, { 'mllp.client': 'development' })
}

async function writeExpected(): Promise<void> {
  const fixture = await openFixture(checkout, release)
  const expected = {}
  try {
    for (const readings of [OFFLINE, ONLINE]) {
      if (readings === ONLINE) await fixture.resume()
      for (const [name, reading] of Object.entries(readings)) {
        console.log(name)
        expected[name] = await take(fixture, reading)
        const text = JSON.stringify(expected[name])
        for (const part of reading.shows) assert.ok(text.includes(part), `no ${part} in ${text}`)
      }
    }
  } finally {
    await fixture.close()
  }
  writeFileSync(expectedOf(release), `${JSON.stringify(expected, null, 2)}\n`)
}
