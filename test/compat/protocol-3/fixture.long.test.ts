/** Opens the network that release 0.3.0 wrote, and uses all of it with today's code. */
import { join } from 'node:path'
import t from 'tap'
import { dropCursors } from '../../../contracts/charts/compaction-tables.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { readKeys } from '../../../keystore/keys.ts'
import { compareHalfYearLater, compareReadings, TIMEOUT } from '../full/compare.ts'
import { MEMBERS } from '../full/open.ts'
import { resourcesOf } from '../full/reading.ts'
import { shortenVotes, waitUntil } from '../network.ts'
import { countSteps } from './counted-steps.ts'
import * as readings from './readings.ts'
import { CODES, get, valuesAt } from './requests.ts'
import { NEWEST_PROTOCOL } from '../../../primitives/protocol.ts'

t.setTimeout(TIMEOUT.timeout)
shortenVotes(40)

t.test("today's code reads a network of 0b3c5777", TIMEOUT, async (t) => {
  const f = await compareReadings(t, '0b3c5777', readings)

  await t.test('vaccinations join the emergency summary, with no vote', TIMEOUT, async (t) => {
    const rowsOf = ({ resources }, type) =>
      resources
        .filter(({ descriptor }) => descriptor.resourceType === type)
        .map(({ record, version }) => [record, version])
    const own = await f.as('ana', 'chart')
    const opened = await f.as('rao', 'emergency open ana --reason collapse')
    t.ok(rowsOf(own, 'Immunization').length > 0)
    t.same(rowsOf(opened, 'Immunization'), rowsOf(own, 'Immunization'))
    t.same([...rowsOf(opened, 'Observation'), ...rowsOf(opened, 'Encounter')], [])
  })

  // The last reading stopped it.
  await f.stele.start('start', `${MEMBERS[2]}/config.yaml`)
  const rao = await f.person('rao')
  await waitUntil(
    'node 3',
    async () => (await rao.client.call('cluster_status', {})).quorum.reachable === 4,
  )

  await t.test('writes and first searches take few steps, with no vote', TIMEOUT, (t) =>
    countSteps(t, f),
  )

  await t.test('it switches to the newest protocol, and its approvals stay', TIMEOUT, async (t) => {
    const config = (folder) => ['--config', `${folder}/custodian.yaml`]
    const approvals = async () =>
      (await f.stele.json('identity', 'read-back', 'list', ...config(MEMBERS[0]))).accounts
    const before = await approvals()
    let last
    for (const folder of [MEMBERS[1], MEMBERS[3], MEMBERS[0]]) {
      const key = ['--governance', `${folder}/governance.json`]
      last = await f.stele.json('member', 'upgrade', ...config(folder), ...key)
      t.equal(last.readBack.decided, true)
    }
    t.has(last, { state: 'active', protocol: NEWEST_PROTOCOL })
    t.ok(before.length > 0)
    const standings = (accounts) => accounts.map(({ account, standing }) => [account, standing])
    t.same(standings(await approvals()), standings(before))
  })

  await t.test('what Ana closed before the upgrade closes its originals', TIMEOUT, async (t) => {
    const { patient, erasedResult, refusedResult, erasedLetter, keptLetter } = f.notes.closed
    async function readable() {
      const all = resourcesOf(await get(f, 2, `Patient/${patient}/$everything?_count=1000`))
      const text = all.map((each) => atob(each.data ?? each.content?.[0].attachment.data ?? ''))
      const facts = [erasedResult.value, refusedResult.value, erasedLetter.text, keptLetter.text]
      return facts.filter((fact) => text.join().includes(fact))
    }
    t.equal((await readable()).length, 4, 'the vote alone closes nothing')
    // The last reading stopped it.
    await f.stele.start('custodian', `${MEMBERS[0]}/custodian.yaml`)
    const { client } = await f.person('ana')
    const erased = async () =>
      (await f.sdk.listErasures(client)).flatMap(({ records }) =>
        records.map((id) => f.sdk.toHex(id)),
      )
    await waitUntil('the links', async () =>
      (await erased()).includes(erasedResult.original.record),
    )
    const gone = [erasedResult, erasedResult.original, erasedLetter, erasedLetter.binary]
    t.same((await erased()).sort(), gone.map(({ record }) => record).sort())
    t.same(await readable(), [keptLetter.text])
    t.same(await valuesAt(f, 2, patient, CODES.kept), [139.25])
  })

  await t.test('a poll finds what the release stored and compacted', TIMEOUT, async (t) => {
    async function versionsAt(path) {
      const page = await get(f, 1, path)
      const next = page.link.find(({ relation }) => relation === 'next')
      const own = resourcesOf(page).map(({ id, meta }) => `${id}/${meta?.versionId}`)
      return next ? [...own, ...(await versionsAt(next.url))] : own
    }
    const stored = await versionsAt(`Observation?patient=${(await f.person('ben')).id}&_count=1000`)
    const polled = new Set(await versionsAt('Observation?_sort=_lastUpdated&_count=1000'))
    t.ok(stored.length > 0)
    t.same(
      stored.filter((each) => !polled.has(each)),
      [],
    )
  })

  await t.test(
    'the custodian has the dealings of the replaced packs dropped',
    TIMEOUT,
    async (t) => {
      const home = join(f.folder, MEMBERS[0])
      const passphrase = f.read(`${MEMBERS[0]}/passphrase`).trim()
      const { sign } = await readKeys(join(home, 'operator.json'), 'operator', passphrase)
      const hospital = f.clientOf(f.sdk.institutionAccount(rao.client.chain.id, 1, sign))
      const position = () =>
        remoteState(hospital, 'linearizable').read((reader) => reader.get(dropCursors, 1)?.position)
      await t.resolves(waitUntil('the cursor', async () => (await position()) > 0))
    },
  )

  await compareHalfYearLater(t, f, { notices: 1, replaced: 35 })
})
