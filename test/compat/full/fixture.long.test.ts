/** Opens the network that release 0.2.0 wrote, and reads all of it with today's code. */
import t from 'tap'
import { shortenVotes } from '../network.ts'
import { compareHalfYearLater, compareReadings, TIMEOUT } from './compare.ts'
import { MEMBERS } from './open.ts'
import * as readings from './readings.ts'
import { switchProtocol } from './switch-protocol.ts'

t.setTimeout(TIMEOUT.timeout)
shortenVotes(60)

t.test("today's code reads a network of 4deff9f4", TIMEOUT, async (t) => {
  const fixture = await compareReadings(t, '4deff9f4', readings, async ({ stele }) => {
    // Two nodes, because a chart opens with the shares of any three.
    await stele.killWhileIndexing('start', `${MEMBERS[0]}/config.yaml`, 'packs')
    await stele.killWhileIndexing('start', `${MEMBERS[1]}/config.yaml`, 'held')
    await stele.killWhileIndexing('custodian', `${MEMBERS[0]}/custodian.yaml`, 'rows', 'held')
  })
  await t.test('it switches to the newest protocol, and its systems keep working', TIMEOUT, (t) =>
    switchProtocol(t, fixture),
  )
  await compareHalfYearLater(t, fixture, { notices: 1, replaced: 0 })
})
