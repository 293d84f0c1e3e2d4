/** Repeats a fixture's readings with today's code, and compares them with those of the release. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { checkLeanState } from '../lean-state.ts'
import { THIS_CHECKOUT, type Release } from '../release.ts'
import { expectedOf, MEMBERS, openFixture, type Fixture } from './open.ts'
import { take, type Readings } from './reading.ts'

export const TIMEOUT = { timeout: 600_000 }

/** Drops the fields that the release did not have. Arrays keep all their items. */
function withoutNewFields(now, before) {
  if ([now, before].some((value) => typeof value !== 'object' || value === null)) return now
  if (Array.isArray(now)) return now.map((item, i) => withoutNewFields(item, before[i]))
  const kept = Object.keys(now).filter((key) => key in before)
  return Object.fromEntries(kept.map((key) => [key, withoutNewFields(now[key], before[key])]))
}

/** Returns the fixture, which runs until the test ends. `beforeUp` precedes its first start. */
export async function compareReadings(
  t,
  release: Release,
  { OFFLINE, ONLINE }: Record<'OFFLINE' | 'ONLINE', Readings>,
  beforeUp = async (_fixture: Fixture) => {},
): Promise<Fixture> {
  const expected = JSON.parse(readFileSync(expectedOf(release), 'utf8'))
  const names = Object.keys({ ...OFFLINE, ...ONLINE })
  t.strictSame(names, Object.keys(expected), 'every saved reading is repeated')
  const fixture = await openFixture(THIS_CHECKOUT, release)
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
  await fixture.resume(() => beforeUp(fixture))
  await compare(ONLINE)
  return fixture
}

/** The last step of a fixture's test, after its vote. It stops the services, and moves the clock. */
export function compareHalfYearLater(t, fixture: Fixture, least): Promise<void> {
  return t.test('receipts, trails and notices outlast their rows', TIMEOUT, async (t) => {
    await fixture.stop()
    const homes = MEMBERS.map((member) => join(fixture.folder, member))
    await checkLeanState(t, homes, least)
  })
}
