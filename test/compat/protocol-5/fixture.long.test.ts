/** Opens the network that release 0.5.0 wrote, and uses all of it with today's code. */
import t from 'tap'
import { compareHalfYearLater, compareReadings, TIMEOUT } from '../full/compare.ts'
import * as readings from './readings.ts'
import { switchProtocol } from './switch.ts'

t.setTimeout(TIMEOUT.timeout)

t.test("today's code reads a network of 664b2f58", TIMEOUT, async (t) => {
  const fixture = await compareReadings(t, '664b2f58', readings)
  await t.test('it switches to the newest protocol, and its appointments hold', TIMEOUT, (t) =>
    switchProtocol(t, fixture),
  )
  await compareHalfYearLater(t, fixture, { notices: 1, replaced: 0 })
})
