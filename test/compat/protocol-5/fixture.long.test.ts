/** Opens the network that release 0.5.0 wrote, and uses all of it with today's code. */
import t from 'tap'
import { compareReadings, TIMEOUT } from '../full/compare.ts'
import * as readings from './readings.ts'

t.setTimeout(TIMEOUT.timeout)

t.test("today's code reads a network of 664b2f58", TIMEOUT, async (t) => {
  await compareReadings(t, '664b2f58', readings)
})
