// US Core's Provenance, $docref and $lastn under a partial consent.
import { randomUUID } from 'node:crypto'
import t from 'tap'
import { grantConsent, revokeConsent } from '../../../client/actions/consent.ts'
import { registerRecord } from '../../../client/actions/register-record.ts'
import { createClient } from '../../../client/create-client.ts'
import { createWallet } from '../../../client/wallet.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { loadValidator } from '../../../interop/validation/validate.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { registerClient } from '../../helpers/clients/fhir-clients.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'
import { ids, nameOf, requestsTo } from './us-core-requests.ts'

t.setTimeout(0)
const LONG = { timeout: 300_000 }
const HOME = 1
const AWAY = 2
const net = await startSampleNetwork(t, { members: 2 })
const { get, found, store } = requestsTo(net)

await t.test('a chart with restricted records', LONG, async (t) => {
  const wallet = createWallet({ chain: net.chain.id })
  wallet.addRelation(HOME)
  const { signer, sealKeys } = wallet.keys(0)
  const { account } = await enrol(net.institution(HOME), 'patient', {
    signKey: ed25519KeyId(signer.publicKey),
    sealKey: sealKeys.publicKey,
    tagKey: wallet.relations[0].tagKey,
  })
  wallet.setAccount(0, account)
  const client = createClient({
    chain: net.chain,
    transport: net.transport,
    account: wallet.account(0),
  })
  const patient = toHex(account)
  const run = randomUUID()
  const subject = { reference: `Patient/${patient}` }
  const system = 'http://loinc.org'
  const coded = (codes) => ({ coding: codes.split(' ').map((code) => ({ system, code })) })
  const meta = {
    security: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' }],
  }
  const made = (resourceType, name, more) => ({
    resourceType,
    id: `${run}-${name}`,
    identifier: [{ value: name }],
    subject,
    ...more,
  })
  const result = (name, codes, effectiveDateTime, more) =>
    made('Observation', name, { status: 'final', code: coded(codes), effectiveDateTime, ...more })
  const note = (name, code, year, more) =>
    made('DocumentReference', name, {
      status: 'current',
      type: coded(code),
      date: `${year}-06-01T08:00:00Z`,
      content: [{ attachment: { contentType: 'text/plain', data: btoa(name) } }],
      ...more,
    })
  const WEIGHT = '29463-7'
  const MEASURED = '3141-9'
  const PULSE = '8867-4'
  const CCD = '34133-9'
  const PROGRESS = '11506-3'
  const cite = (...names) => ({
    resourceType: 'Provenance',
    id: `${run}-${names.join('-')}`,
    target: names.map((name) => ({ reference: `Observation/${run}-${name}` })),
    recorded: '2024-01-01T00:00:00Z',
    agent: [{ who: { display: 'A scale' } }],
  })
  await store([
    {
      resourceType: 'Patient',
      id: patient,
      identifier: [{ system: 'urn:example:mrn', value: run }],
    },
    result('w1', WEIGHT, '2020'),
    result('w2', WEIGHT, '2021-02-03'),
    result('m', MEASURED, '2019-02-03'),
    result('secret', `${WEIGHT} ${MEASURED}`, '2024', { meta }),
    result('p1', PULSE, '2022-01-01T10:00:00+02:00', { status: 'preliminary' }),
    result('p2', PULSE, '2022-01-01T08:00:00Z'),
    note('ccd1', CCD, 2020, { context: { period: { start: '2010', end: '2020-05-01' } } }),
    note('ccd2', CCD, 2021),
    note('ccd3', CCD, 2022, { meta }),
    note('wrong', CCD, 2023, { status: 'entered-in-error' }),
    note('visit', PROGRESS, 2024),
    cite('w2'),
    cite('w2', 'secret'),
  ])
  await store([result('w2', WEIGHT, '2021-02-03', { status: 'amended' })])
  const terms = { grantee: { member: AWAY }, purposes: ['TREAT'], days: 2 }
  const { consent } = await grantConsent(client, terms, wallet.tags(0))
  const inOrder = async (request) =>
    (await found(request)).map(({ identifier }) => identifier[0].value)
  const names = async (request) => (await inOrder(request)).sort().join(' ')

  await t.test('$lastn', LONG, async (t) => {
    const lastn = (query, member) => get(`Observation/$lastn?patient=${patient}&${query}`, member)
    t.equal(await names(lastn('')), 'p1 p2 secret', 'a tie, and two codes for one thing')
    t.equal(
      await names(lastn('', AWAY)),
      'm p1 p2 w2',
      'a withheld one displaces and joins nothing',
    )
    t.equal(await names(lastn('status=final&date=lt2023')), 'm p2 w1')
    t.same(await inOrder(lastn(`code=${WEIGHT},${MEASURED}&max=3&_count=2`)), [
      'secret',
      'w2',
      'w1',
    ])
    for (const query of ['max=0', 'max=x', 'max=1&max=2', 'colour=red', '_sort=status'])
      t.equal((await lastn(query)).status, 400, query)
    t.equal((await get(`Observation/$lastn?code=${WEIGHT}`)).status, 400)
  })

  await t.test('$docref', LONG, async (t) => {
    const path = 'DocumentReference/$docref'
    const docref = (query, member) => get(`${path}?patient=${patient}&${query}`, member)
    t.equal(await names(docref('')), 'ccd3')
    t.equal(await names(docref('', AWAY)), 'ccd2')
    t.equal(await names(docref('start=2015&end=2016')), 'ccd1', 'by the period of care')
    t.equal(await names(docref('start=2021-06-01T10:00:00%2B02:00&_count=2')), 'ccd2 ccd3 visit')
    t.equal(await names(docref('on-demand=true')), '')
    const parameter = [
      { name: 'patient', valueId: patient },
      ...[CCD, PROGRESS].map((code) => ({ name: 'type', valueCoding: { system, code } })),
    ]
    t.equal(
      await names(net.fhir(HOME, 'POST', path, { resourceType: 'Parameters', parameter })),
      'ccd3 visit',
    )
    t.equal(await names(get(`${path}?patient=nobody`)), '')
    t.equal((await get(path)).status, 400)
    for (const query of ['start=soon', 'start=ge2020', 'on-demand=1', 'type=', 'colour=red'])
      t.equal((await docref(query)).status, 400, query)
  })

  await t.test(
    'the Provenance of a record in format 1 has the time of its block',
    LONG,
    async (t) => {
      const { client: hospital, door } = net.institution(HOME)
      const source = { system: 'urn:example:source', value: 'ward' }
      const older = made('Condition', 'older', { meta: { lastUpdated: '2001-01-01T00:00:00Z' } })
      const plaintext = Buffer.from(JSON.stringify(older))
      const input = {
        subject: account,
        tags: wallet.tags(0),
        descriptor: Buffer.from('{"resourceType":"Condition"}'),
        sections: [{ plaintext, class: 'clinical', confidentiality: 'N', meanings: [] }],
        custodians: [HOME],
        provenance: { activity: 'import', author: source, source, recordedAtMs: 0 },
      }
      const { record } = await registerRecord(hospital, input, { keep: (key) => door.keep(key) })
      const search = `Condition?patient=${patient}&_revinclude=Provenance:target`
      const [derived] = await found(get(search, AWAY), 'include')
      t.match(derived, {
        target: [{ reference: `Condition/${toHex(record)}` }],
        agent: [{ who: { reference: `#member-${HOME}` } }],
      })
      t.ok(derived.recorded > '2002')
      t.same((await get(nameOf(derived), AWAY)).json, derived)
    },
  )

  await t.test('Provenance', LONG, async (t) => {
    const about = (name, ...as) =>
      found(
        get(
          `Observation?patient=${patient}&identifier=${name}&_revinclude=Provenance:target`,
          ...as,
        ),
        'include',
      )
    const isDerived = ({ contained }) => contained !== undefined
    const atHome = await about('w2')
    const away = await about('w2', AWAY)
    t.equal(atHome.length, 3)
    t.strictSame(
      away.map(({ target }) => target.length),
      [1, 1],
      'none that cites the withheld one',
    )
    const derived = away.find(isDerived)
    const { json: target } = await get(derived.target[0].reference, AWAY)
    const [source, transmitter] = [HOME, AWAY].map((member) => ({ reference: `#member-${member}` }))
    t.match(derived, {
      recorded: target.meta.lastUpdated,
      activity: { coding: [{ code: 'UPDATE' }] },
      agent: [
        {
          type: { coding: [{ code: /^author$/ }] },
          who: { display: 'Development system' },
          onBehalfOf: source,
        },
        { who: source },
        { type: { coding: [{ code: 'transmitter' }] }, who: transmitter },
      ],
    })
    const issues = (await loadValidator()).validate(derived)
    t.same(
      issues.filter(({ severity }) => severity === 'error'),
      [],
    )
    const path = nameOf(derived)
    for (const each of [path, `${path}/_history/1`]) t.same((await get(each, AWAY)).json, derived)
    t.same(await found(get(`Provenance?_id=${derived.id}`, AWAY)), [derived])
    t.same(ids(await found(get(`Provenance?target=${nameOf(target)}`, AWAY))), ids(away))
    t.equal((await get(path.replace('/v2', '/v1'), AWAY)).json.activity.coding[0].code, 'CREATE')
    t.equal((await net.fhir(HOME, 'DELETE', path)).status, 405)

    const absent = await get(path.replace('/v2', '/v3'), AWAY)
    const withheld = await get(nameOf((await about('secret')).find(isDerived)), AWAY)
    t.same([withheld.status, withheld.text], [404, absent.text])
    const narrow = await registerClient(net, AWAY, { role: 'physician', scopes: 'system/*.rs' })
    t.teardown(narrow.remove)
    t.equal((await get(path, AWAY, await narrow.signIn())).status, 200)
    t.equal((await get(path, AWAY, await narrow.signIn('system/Provenance.rs'))).status, 404)
    t.same(await about('w2', AWAY, await narrow.signIn('system/Observation.rs')), [])
    await revokeConsent(client, consent)
    t.equal((await get(path, AWAY)).status, 404)
  })
})
