// Everything that needs an S3 server shares one.
import t from 'tap'
import { startSeaweed } from '../outside/seaweed.ts'
import { clientCases } from './client-cases.ts'

t.setTimeout(0)
const seaweed = await startSeaweed()
t.teardown(() => seaweed.stop())
const slow = { timeout: 800_000 }

await t.test('the client', slow, (t) => clientCases(t, seaweed))
