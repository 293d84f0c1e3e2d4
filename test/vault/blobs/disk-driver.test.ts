import t from 'tap'
import { testDirectory } from '../../helpers/directory.ts'
import { driverCases } from '../driver-cases.ts'

t.test('the disk driver', { timeout: 300_000 }, (t) =>
  driverCases(t, (t) => ({ driver: 'disk', directory: testDirectory(t), owner: 'node 1' })),
)
