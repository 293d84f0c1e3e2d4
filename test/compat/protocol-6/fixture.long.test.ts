/** Opens the network that release 0.6.0 wrote, and uses all of it with today's code. */
import t from 'tap'
import { NEWEST_PROTOCOL } from '../../../primitives/protocol.ts'
import { compareHalfYearLater, compareReadings, TIMEOUT } from '../full/compare.ts'
import { MEMBERS } from '../full/open.ts'
import { governanceFlags } from '../protocol-4/requests.ts'
import * as readings from './readings.ts'
import { PRUNED } from './requests.ts'

t.setTimeout(TIMEOUT.timeout)

t.test("today's code reads a network of da58f9de7", TIMEOUT, async (t) => {
  const fixture = await compareReadings(t, 'da58f9de7', readings, async ({ stele }) => {
    // Release 0.6.0 reports this folder as damaged, so it is not among the readings.
    t.has(
      await stele.json('verify', '--data', MEMBERS[PRUNED - 1]),
      { sound: true },
      'a pruned data folder replays',
    )
  })
  await t.test('it runs the newest protocol after a vote', TIMEOUT, async (t) => {
    let last
    for (const folder of MEMBERS.slice(0, 3))
      last = await fixture.stele.json('member', 'upgrade', ...governanceFlags(folder))
    t.has(last, { state: 'active', protocol: NEWEST_PROTOCOL })
  })
  await compareHalfYearLater(t, fixture, { notices: 1, replaced: 0 })
})
