/**
 * Writes the fixture of release 0.2.0 and its `expected.json`, with the released code.
 *
 * Usage: node test/compat/full/generate.ts CHECKOUT
 */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { exportJWK, generateKeyPair } from 'jose'
import { packFolder } from '../archive.ts'
import { setClock } from '../past-clock.ts'
import { folderOf, releasedCheckout } from '../release.ts'
import { STEPS } from './fill.ts'
import { ARCHIVE, Fixture, MEMBERS, NOTES, openFixture, RELEASE } from './open.ts'
import { OFFLINE, ONLINE, take } from './readings.ts'
import { requestToken } from './requests.ts'

/** After the dates in the sample records, and far from the midnight at which credentials renew. */
const START = '2026-03-10T09:00:00Z'

const checkout = releasedCheckout(RELEASE)
await writeArchive()
await writeExpected()

async function writeArchive(): Promise<void> {
  setClock(Date.parse(START))
  const fixture = await Fixture.empty(checkout)
  try {
    await fixture.stele.up('--features', '--volunteers', '3')
    await fixture.stop()
    await configure(fixture)
    await fixture.start()
    for (const step of STEPS) {
      console.log(step.name)
      await step(fixture, join(checkout, 'examples'))
    }
    // Last, because the gateway forgets an assertion after five minutes.
    assert.ok((await requestToken(fixture, 'used')).access_token)
    await fixture.stop()
    fixture.write(NOTES, JSON.stringify({ ...fixture.notes, stoppedMs: Date.now() }, null, 2))
    await fixture.stele.run('snapshot', 'create', '--data', MEMBERS[1]!)
    packFolder(fixture.folder, ARCHIVE, { checkout, mtime: START })
  } finally {
    await fixture.close()
  }
}

/** Adds a SMART client and the MLLP listener, and slows the heartbeats to save processor time. */
async function configure(fixture: Fixture): Promise<void> {
  for (const member of MEMBERS)
    fixture.stele.configure(`${member}/config.yaml`, {
      consensus: { tickMs: 300, electionTicks: 7 },
    })
  const { publicKey, privateKey } = await generateKeyPair('ES384', { extractable: true })
  fixture.notes.labKey = await exportJWK(privateKey)
  fixture.write(`${MEMBERS[0]}/lab.json`, JSON.stringify({ keys: [await exportJWK(publicKey)] }))
  fixture.stele.configure(`${MEMBERS[0]}/gateway.yaml`, {
    'clients.1': { id: 'lab', name: 'Laboratory', keys: 'lab.json', scopes: 'system/*.rs' },
    'mllp.client': 'development',
  })
}

async function writeExpected(): Promise<void> {
  const fixture = await openFixture(checkout)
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
  writeFileSync(join(folderOf(RELEASE), 'expected.json'), `${JSON.stringify(expected, null, 2)}\n`)
}
