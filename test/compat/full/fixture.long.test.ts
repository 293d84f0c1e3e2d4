/** Opens the network that release 0.2.0 wrote, and reads all of it with today's code. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { folderOf, THIS_CHECKOUT } from '../release.ts'
import { MEMBERS, openFixture, RELEASE } from './open.ts'
import { OFFLINE, ONLINE, take, type Readings } from './readings.ts'
import { switchProtocol } from './switch-protocol.ts'

const TIMEOUT = { timeout: 600_000 }
const expected = JSON.parse(readFileSync(join(folderOf(RELEASE), 'expected.json'), 'utf8'))

t.setTimeout(TIMEOUT.timeout)

/** Drops the fields that the release did not have. Arrays keep all their items. */
function withoutNewFields(now, before) {
  if ([now, before].some((value) => typeof value !== 'object' || value === null)) return now
  if (Array.isArray(now)) return now.map((item, i) => withoutNewFields(item, before[i]))
  const kept = Object.keys(now).filter((key) => key in before)
  return Object.fromEntries(kept.map((key) => [key, withoutNewFields(now[key], before[key])]))
}

t.test(`today's code reads a network of ${RELEASE}`, TIMEOUT, async (t) => {
  const names = Object.keys({ ...OFFLINE, ...ONLINE })
  t.strictSame(names, Object.keys(expected), 'every saved reading is repeated')
  const fixture = await openFixture(THIS_CHECKOUT)
  t.teardown(() => fixture.close())

  async function compare(readings: Readings): Promise<void> {
    for (const [name, reading] of Object.entries(readings)) {
      await t.test(name, TIMEOUT, async (t) => {
        const now = await take(fixture, reading)
        t.strictSame(withoutNewFields(now, expected[name]), expected[name])
      })
    }
  }
  await compare(OFFLINE)
  await fixture.resume(async () => {
    const { stele } = fixture
    // Two nodes, because a chart opens with the shares of any three.
    await stele.killWhileIndexing('start', `${MEMBERS[0]}/config.yaml`, 'packs')
    await stele.killWhileIndexing('start', `${MEMBERS[1]}/config.yaml`, 'held')
    await stele.killWhileIndexing('custodian', `${MEMBERS[0]}/custodian.yaml`, 'rows')
    await stele.killWhileIndexing('custodian', `${MEMBERS[0]}/custodian.yaml`, 'held')
  })
  await compare(ONLINE)
  await t.test('it switches to protocol 3, and its systems keep working', TIMEOUT, (t) =>
    switchProtocol(t, fixture),
  )
})
