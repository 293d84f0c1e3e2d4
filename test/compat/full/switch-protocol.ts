/** Switches the running fixture to the newest protocol, with each way in which a member can take part. */
import { waitUntil } from '../network.ts'
import { MEMBERS, type Fixture } from './open.ts'
import { requestToken, sendResult, weightOf } from './requests.ts'
import { NEWEST_PROTOCOL } from '../../../primitives/protocol.ts'

const READ_BACK = 'urn:stele:read-back'

export async function switchProtocol(t, f: Fixture): Promise<void> {
  const folder = (member: number) => MEMBERS[member - 1]
  const config = (member: number) => ['--config', `${folder(member)}/custodian.yaml`]
  const upgrade = (member: number, ...flags: string[]) => {
    const key = ['--governance', `${folder(member)}/governance.json`]
    return f.stele.json('member', 'upgrade', ...config(member), ...key, ...flags)
  }
  async function doctor(member: number, check: string): Promise<string[]> {
    // Its exit code also depends on this machine's disk and clock.
    const output = await f.stele
      .run('doctor', '--config', folder(member), '--json')
      .catch((error) => error.message.split('\n')[1])
    const warnings = JSON.parse(output).findings.filter(({ status }) => status === 'warn')
    return warnings.filter((each) => each.check === check).map(({ text }) => text)
  }
  /** A request by the development client of any member's gateway. */
  async function fhir(member: number, method: string, path: string, body?: object) {
    const { fhir: base, token } = f.gateway(member)
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/fhir+json' }
    const response = await fetch(`${base}/${path}`, { method, headers, body: JSON.stringify(body) })
    return { status: response.status, json: await response.json() }
  }
  const weightAt = async (member: number) =>
    (await fhir(member, 'GET', 'Observation/cara-weight')).json.valueQuantity?.value
  async function storeWeightAt(member: number): Promise<void> {
    const identifier = [{ system: `urn:oid:2.999.${member}`, value: 'cara' }]
    await fhir(member, 'PUT', 'Patient/cara', { resourceType: 'Patient', id: 'cara', identifier })
    await fhir(member, 'PUT', 'Observation/cara-weight', weightOf('cara', 'cara-weight', 62.5))
  }

  // The last reading stopped it.
  await f.stele.start('custodian', `${folder(1)}/custodian.yaml`)

  // Under protocol 2 the operator key alone lets an account read back.
  const [ana, rao] = await Promise.all([f.person('ana'), f.person('rao')])
  const adler = await f.person('adler')
  await f.stele.json('identity', 'group', 'add', READ_BACK, ...config(1), '--account', adler.id)
  const details = { who: 'Adler', device: 'test', reason: 'test' }
  const asked = { subject: f.sdk.fromHex(ana.id), purpose: 'HOPERAT', details }
  t.ok((await f.sdk.readChart(adler.client, asked)).resources.length > 0)
  t.match((await doctor(1, 'authority')).join('\n'), /operator key alone can add a read-back/)
  await storeWeightAt(4)

  const listed = await f.stele.json('identity', 'read-back', 'list', ...config(1))
  const system = listed.accounts.find(({ client }) => client === 'development')
  const first = await upgrade(1, '--confirm', system.account)
  t.match(first, { state: 'voting', readBack: { decided: true } })
  t.strictSame(
    first.readBack.accounts.map(({ account, confirmed }) => [account, confirmed]).sort(),
    [
      [system.account, true],
      [adler.id, false],
    ].sort(),
  )
  t.match(await upgrade(2), { state: 'voting', readBack: { decided: false } }, 'a released script')

  const switched = new AbortController()
  const weights = new Set()
  const reading = (async () => {
    while (!switched.signal.aborted) weights.add(await weightAt(1)).add(await weightAt(4))
  })()
  const last = await upgrade(3, '--confirm-all').finally(() => switched.abort())
  await reading
  t.match(last, { state: /^active$/, protocol: NEWEST_PROTOCOL, readBack: { decided: true } })
  t.strictSame([...weights], [62.5], 'no read fails during the switch')
  await waitUntil('every node to switch', async () => {
    const { nodes } = await rao.client.call('cluster_status', {})
    return nodes.every(({ height }) => height >= last.height)
  })

  await t.rejects(
    f.sdk.readChart(adler.client, asked),
    { code: 'CLIENT_ACCESS_DENIED' },
    'not confirmed',
  )
  t.match(await doctor(1, 'read-back'), [new RegExp(`${adler.id} is not approved`)])
  await sendResult(f, '4.9')
  t.ok((await requestToken(f, 'after the switch')).access_token)
  // The clients of members 2 and 3 make their first request only now.
  await Promise.all([storeWeightAt(2), storeWeightAt(3)])
  t.strictSame(await Promise.all([1, 2, 3, 4].map(weightAt)), [62.5, 62.5, 62.5, 62.5])

  // Member 4 never voted.
  t.match(await doctor(4, 'read-back'), [/reads every chart without an approval/])
  const late = await upgrade(4, '--confirm-all')
  t.match(late.readBack, { decided: true, accounts: [{ standing: /^approved$/ }] })
  t.equal(await weightAt(4), 62.5)
  t.strictSame(await doctor(4, 'read-back'), [])
}
