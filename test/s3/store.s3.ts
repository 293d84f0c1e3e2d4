// The S3 client and the vault on a real SeaweedFS server.
import t from 'tap'
import { startSeaweed } from '../outside/seaweed.ts'
import { driverCases } from '../vault/driver-cases.ts'
import { clientCases } from './client-cases.ts'
import { newPlace, vaultCases } from './vault-cases.ts'

t.setTimeout(0)
const seaweed = await startSeaweed()
t.teardown(() => seaweed.stop())
const slow = { timeout: 800_000 }

t.test('the client', slow, (t) => clientCases(t, seaweed))
for (const driver of ['disk', 's3'])
  t.test(`the ${driver} driver`, slow, (t) =>
    driverCases(t, (t) => newPlace(t, seaweed.config, driver)),
  )
t.test('a vault in a bucket', slow, (t) => vaultCases(t, seaweed))
