/** Opens the network that release 0.4.0 wrote, and uses all of it with today's code. */
import t from 'tap'
import { compareReadings, TIMEOUT } from '../full/compare.ts'
import type { Fixture } from '../full/open.ts'
import { readChart, valuesIn } from '../protocol-3/requests.ts'
import * as readings from './readings.ts'
import { CODES } from './requests.ts'

t.setTimeout(TIMEOUT.timeout)

/** The pack needs three shares. No custodian runs, so node 4 can get its share only from the box. */
async function openBox(t, f: Fixture): Promise<void> {
  const { resources } = await f.withNodesAlone([1, 2, 4], () => readChart(f, 'rao', 'ben'))
  t.strictSame(valuesIn(resources, CODES.boxed), [68.25])
}

t.test("today's code reads a network of bb52f782", TIMEOUT, async (t) => {
  await compareReadings(t, 'bb52f782', readings, (f) =>
    t.test('the absent holder opens its box', TIMEOUT, (t) => openBox(t, f)),
  )
})
