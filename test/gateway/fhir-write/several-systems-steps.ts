// Several systems write to one gateway, and each has its own ids and its own name as a writer.
import { randomUUID } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { gatewayKeyOf } from '../../../gateway/gateway.ts'
import { toHex } from '../../../primitives/bytes.ts'
import {
  bundle,
  condition,
  diagnosis,
  MRN,
  observation,
  patient,
  post,
  statuses,
} from './fhir-write-scene.ts'

/** tap writes into the options of a case, so cases that run at once cannot share them. */
const long = () => ({ timeout: 600_000 })

export async function severalSystemsSteps(t, scene) {
  const { net, send, create, newPatient, versionsIn, accountsWith } = scene

  await t.test('several systems write to one gateway', long(), async (t) => {
    const config = loadGatewayConfig(net.gateway(1).config)
    const passphrase = readFileSync(join(net.folderOf(1), 'passphrase'), 'utf8').trim()
    const parts = { masterKey: await gatewayKeyOf(config, passphrase) }
    const stores = new GatewayContext(config, parts)
    const as = {}
    const systems = [{ id: 'a' }, { id: 'b' }, { id: 'b2', idSpace: 'b' }, { id: 'old' }]
    const clients = systems.map((system) => {
      const token = randomUUID()
      const tokenFile = join(net.folderOf(1), `${system.id}-token`)
      writeFileSync(tokenFile, token)
      as[system.id] = (...args) =>
        send(args[0], args[1], args[2], { authorization: `Bearer ${token}`, ...args[3] })
      return { ...system, name: `System ${system.id}`, scopes: 'system/*.cu', tokenFile }
    })
    // As release 0.2.0 left them: an alias without a space, for the clients of that time.
    const earlier = await newPatient()
    const aliases = await stores.store('aliases')
    await aliases.put('Patient/7', earlier.account)
    await aliases.put(earlier.account.slice(0, 32), { [`Patient/${earlier.account}`]: '7' })
    await (await stores.store('id-spaces')).put('older', ['staff', 'development', 'old'])
    await net.restartGateway(1, { clients: [...config.clients, ...clients] })
    const accountOf = async ({ identifier }) => toHex((await accountsWith(identifier))[0])
    const count = async (account) => (await versionsIn(account)).length
    const put = (system, resource) =>
      as[system]('PUT', `${resource.resourceType}/${resource.id}`, resource)
    const other = (id) => patient({ id, name: [{ family: 'Berg' }], birthDate: '1955-05-05' })

    await t.test('each has its own ids, unless they are set to share them', async (t) => {
      const ada = patient({ id: '1' })
      const berg = other('1')
      t.equal((await put('a', ada)).status, 201)
      const result = observation('Patient/1', { id: '1' })
      t.equal((await put('b', result)).status, 422, "not into the chart of A's patient")
      t.equal((await put('b', berg)).status, 201)
      t.equal((await put('b', result)).status, 201)
      t.equal((await put('b2', { ...result, status: 'amended' })).status, 200)
      const first = await accountOf(ada)
      const second = await accountOf(berg)
      t.same([await count(first), await count(second)], [1, 3])
      const alike = await put('a', observation(`Patient/${second}`, { id: '1' }))
      t.match(alike, { status: 201, json: { id: '1' } }, "the same id does not replace B's result")
      t.equal((await send('GET', 'Patient/1')).status, 404)

      const nameless = { resourceType: 'Patient', id: 'no-identifier' }
      t.same([(await put('a', nameless)).status, (await put('b', nameless)).status], [201, 201])
      const dots = {
        resource: patient({ id: '..' }),
        request: { method: 'PUT', url: 'Patient/..' },
      }
      t.match(diagnosis(await as.a('POST', '', bundle([dots]))), /is not \. or \.\./)
    })

    await t.test(
      'a reference that came before its target leads there for every reader',
      async (t) => {
        const { me } = await newPatient()
        await put(
          'a',
          observation(me, { id: 'panel', hasMember: [{ reference: 'Observation/part' }] }),
        )
        await put('a', observation(me, { id: 'part' }))
        const found = (await send('GET', `Observation?patient=${me}`)).json.entry.map(
          (e) => e.resource,
        )
        const [panel, part] = [true, false].map((is) => found.find((e) => 'hasMember' in e === is))
        t.same(panel.hasMember, [{ reference: `Observation/${part.id}` }])

        const hasMember = [{ reference: 'Observation/part' }]
        const { json } = await as.b('POST', 'Observation', observation(me, { hasMember }))
        const served = (await send('GET', `Observation/${json.id}`)).json
        t.same(served.hasMember, hasMember, "but not to another client's resource")
      },
    )

    await t.test('a refusal shows a withheld file to nobody who may have guessed it', async (t) => {
      const [first, second] = await Promise.all([newPatient(), newPatient()])
      const letter = ({ me }, id) => ({
        resourceType: 'DocumentReference',
        status: 'current',
        subject: { reference: me },
        content: [{ attachment: { url: `Binary/${id}` } }],
      })
      const resource = {
        resourceType: 'Binary',
        id: 'scan',
        contentType: 'text/plain',
        data: btoa('Well.'),
      }
      const file = { resource, request: { method: 'PUT', url: 'Binary/scan' } }
      for (const system of ['a', 'b'])
        t.same(
          statuses(await as[system]('POST', '', bundle([file, post(letter(first, 'scan'))]))),
          [201, 201],
        )
      const cite = async (system, id) =>
        (await as[system]('POST', 'DocumentReference', letter(second, id))).status
      t.same([await cite('b2', 'scan'), await cite('b2', 'unknown')], [201, 201])
      t.equal(await cite('a', 'scan'), 422, 'only its uploader can have chosen this id')
    })

    await t.test('older aliases keep resolving for older clients', async (t) => {
      t.match((await send('GET', 'Patient/7')).json, {
        id: '7',
        identifier: earlier.made.identifier,
      })
      t.equal((await as.old('POST', 'Observation', observation('Patient/7'))).status, 201)
      t.equal((await as.a('POST', 'Observation', observation('Patient/7'))).status, 422)
      const corrected = { ...earlier.made, id: '7', birthDate: '1980-03-02' }
      t.equal((await put('old', corrected)).status, 409, 'the same person is not enrolled again')
      const berg = other('7')
      t.equal((await put('old', berg)).status, 201, 'but another one is')
      await as.old('POST', 'Observation', observation('Patient/7'))
      t.same([await count(earlier.account), await count(await accountOf(berg))], [2, 2])
      t.equal((await send('GET', `Patient/${earlier.account}`)).json.id, '7')
    })

    await t.test('every version names its writer', async (t) => {
      const { me } = await newPatient()
      const made = await create(condition(me))
      t.equal((await put('b', { ...made, note: [{ text: 'changed' }] })).status, 200)
      const { entry } = (await send('GET', `Condition/${made.id}/_history`)).json
      t.same(
        entry.map(({ response }) => response.outcome.issue[0].diagnostics),
        ['written by System b', 'written by Development system'],
      )
    })

    await t.test('a caller cannot find a birth date by trying', async (t) => {
      const { made, me } = await newPatient()
      const guess = (birthDate) => ({
        resourceType: 'Patient',
        identifier: made.identifier,
        birthDate,
      })
      const years = Array.from({ length: 12 }, (_, at) => post(guess(`${1950 + at}`)))
      const answers = statuses(await as.a('POST', '', bundle(years, 'batch')))
      t.same(answers.toSorted(), [...Array(7).fill(403), ...Array(5).fill(409)])
      const right = await as.a('POST', 'Patient', guess('1980'))
      t.match(
        [right.status, diagnosis(right)],
        [403, /5 different sets/],
        'a right guess looks the same',
      )
      const { value } = made.identifier[0]
      const hl7 = `MSH|^~\\&|A|B|C|D|20240101||ADT^A08|1|P|2.5\rPID|1||${value}^^^&${MRN}&URI||Okafor^Ada||19800203\r`
      const type = { 'content-type': 'x-application/hl7-v2+er7' }
      t.equal((await as.a('POST', '$ingest', hl7, type)).status, 403)
      t.equal((await as.a('POST', 'Observation', observation(me))).status, 201)
      for (let repeat = 0; repeat < 6; repeat++)
        t.equal((await as.b('POST', 'Patient', guess('1981'))).status, 409, 'a repeat counts once')
      t.equal((await as.b('POST', 'Patient', guess('1980'))).status, 200)
    })
  })
}
