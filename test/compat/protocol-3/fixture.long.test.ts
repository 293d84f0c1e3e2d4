/** Opens the network that release 0.3.0 wrote, and uses all of it with today's code. */
import t from 'tap'
import { compareReadings, TIMEOUT } from '../full/compare.ts'
import * as readings from './readings.ts'

t.setTimeout(TIMEOUT.timeout)

t.test("today's code reads a network of 0b3c5777", TIMEOUT, async (t) => {
  await compareReadings(t, '0b3c5777', readings)
})
