// A new SeaweedFS server takes no object for 15 s, so the files of a group share one.
import { shared } from '../helpers/runner/shared.ts'
import { startSeaweed } from '../outside/seaweed.ts'

export const sharedSeaweed = shared(async (t) => {
  const seaweed = await startSeaweed()
  t.teardown(() => seaweed.stop())
  return seaweed
})
