/** Opens the network that release 0.3.0 wrote, and uses all of it with today's code. */
import t from 'tap'
import { compareReadings, TIMEOUT } from '../full/compare.ts'
import { MEMBERS } from '../full/open.ts'
import { shortenVotes, waitUntil } from '../network.ts'
import * as readings from './readings.ts'

t.setTimeout(TIMEOUT.timeout)
shortenVotes(100)

t.test("today's code reads a network of 0b3c5777", TIMEOUT, async (t) => {
  const f = await compareReadings(t, '0b3c5777', readings)

  await t.test('it switches to protocol 4, and its approvals stay', TIMEOUT, async (t) => {
    const config = (folder) => ['--config', `${folder}/custodian.yaml`]
    const approvals = async () =>
      (await f.stele.json('identity', 'read-back', 'list', ...config(MEMBERS[0]))).accounts
    const before = await approvals()
    // The last reading stopped it.
    await f.stele.start('start', `${MEMBERS[2]}/config.yaml`)
    const { client } = await f.person('rao')
    await waitUntil(
      'node 3',
      async () => (await client.call('cluster_status', {})).quorum.reachable === 4,
    )
    let last
    for (const folder of [MEMBERS[1], MEMBERS[3], MEMBERS[0]]) {
      const key = ['--governance', `${folder}/governance.json`]
      last = await f.stele.json('member', 'upgrade', ...config(folder), ...key)
      t.equal(last.readBack.decided, true)
    }
    t.has(last, { state: 'active', protocol: 4 })
    t.ok(before.length > 0)
    const standings = (accounts) => accounts.map(({ account, standing }) => [account, standing])
    t.same(standings(await approvals()), standings(before))
  })
})
