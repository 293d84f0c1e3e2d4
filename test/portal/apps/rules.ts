// What an approval opens and what ends it, through the SDK and without a browser.
import { createHash, randomBytes } from 'node:crypto'
import { eraseRecords } from '../../../client/actions/erasure/erase.ts'
import { getChartLog } from '../../../client/actions/get-chart-log.ts'
import { CHART_PROOF } from '../../../client/apps/types.ts'
import { compileDirective } from '../../../client/directives/choices.ts'
import { signedMethod } from '../../../client/gateway/call.ts'
import { createHealthLink, listHealthLinks } from '../../../client/health-links/own.ts'
import * as stele from '../../../client/index.ts'
import * as api from '../../../main/sdk/portal.ts'
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import { isStoredAsInternal, recordIdOf } from '../../../primitives/calls/charts/chart-log.ts'
import { newClientKeys, registerClient, signInSystem } from '../../helpers/clients/fhir-clients.ts'
import { HOME, newPerson, SCOPES } from './scene.ts'

const LONG = { timeout: 600_000 }
const BACK = 'http://127.0.0.1/never-opened'
const scope = 'patient/*.rs'
const FORBIDDEN = { code: 'GATEWAY_FORBIDDEN' }
const NOT_FOUND = { code: 'GATEWAY_NOT_FOUND' }
const direct = (client, rule) =>
  stele.setDirective(client, compileDirective(rule, undefined, Date.now()))

export async function approvalRules(t, net) {
  const gateway = net.gateway(HOME)
  const at = { member: HOME, portal: gateway.portal }
  const office = net.institution(HOME).client
  const tokenUrl = new URL('/auth/token', gateway.fhir).href
  const pair = await newClientKeys()
  const settings = {
    scopes: `${SCOPES} system/*.rs user/*.rs`,
    redirectUris: [BACK],
    launchUrl: BACK,
  }
  const register = () => registerClient(net, HOME, { ...settings, keys: pair.keys, role: 'nurse' })
  const app = await register()
  const otherApp = await register()
  const [eva, zoe, nurse] = await Promise.all([
    newPerson(net, 'patient', [HOME, 1]),
    newPerson(net, 'patient', [HOME]),
    newPerson(net, 'clinician', [HOME]),
  ])

  async function exchange(grant_type, fields) {
    const assertion = Object.fromEntries(await pair.tokenForm(app.id, tokenUrl, ''))
    const body = new URLSearchParams({ ...assertion, grant_type, ...fields })
    const answer = await (await fetch(tokenUrl, { method: 'POST', body })).json()
    if (answer.error) throw new Error(JSON.stringify(answer))
    return answer
  }
  /** Does what the application and its browser would. */
  async function begin(more = {}) {
    const verifier = randomBytes(32).toString('base64url')
    const query = new URLSearchParams({
      ...{
        client_id: app.id,
        response_type: 'code',
        redirect_uri: BACK,
        state: verifier.slice(20),
      },
      ...{ scope, aud: gateway.fhir, code_challenge_method: 'S256', ...more },
      code_challenge: createHash('sha256').update(verifier).digest('base64url'),
    })
    const manual = { redirect: 'manual' }
    const { headers } = await fetch(new URL(`/auth/authorize?${query}`, gateway.fhir), manual)
    const cookies = headers.getSetCookie().map((each) => each.split(';')[0])
    async function redeem({ url }, narrower) {
      const back = await fetch(url, { ...manual, headers: { cookie: cookies.join('; ') } })
      const code = new URL(back.headers.get('location')).searchParams.get('code')
      const fields = { code, redirect_uri: BACK, code_verifier: verifier }
      let answer = await exchange('authorization_code', fields)
      const { refresh_token } = answer
      if (narrower) answer = await exchange('refresh_token', { refresh_token, scope: narrower })
      return { authorization: `Bearer ${answer.access_token}` }
    }
    return { request: headers.get('location').split('request=')[1], redeem }
  }
  async function connect(sharer, members, more, asked = { scope }) {
    const { request, redeem } = await begin(asked)
    const until = new Date(Date.now() + 3 * 86_400_000).toISOString().slice(0, 10)
    const choices = { topics: [], withUnsorted: false, until, ...more }
    const approval = { request, ...asked, sharer, members, choices, saveWallet: async () => {} }
    return redeem(await api.approveAppAsPatient(sharer.client, at, approval))
  }
  /** The names of the results, or the status of a refusal. */
  async function seen(token, { ids }) {
    const path = `Observation?patient=${ids[0]}`
    const { status, json } = await net.fhir(HOME, 'GET', path, undefined, token)
    const names = (json.entry ?? []).flatMap(({ resource }) => resource.code?.text ?? [])
    return status === 200 ? names.sort().join() : status
  }
  const sharingOf = async (sharer) =>
    (await api.listSharing(sharer)).groups.find(({ grantee }) => grantee?.account)

  await t.test("an application gets her consent's records and no others", LONG, async (t) => {
    const [first] = await Promise.all([connect(eva, [HOME, 1]), connect(zoe, [HOME])])
    const backend = await signInSystem(gateway, app.id, pair, 'system/*.rs')
    t.equal(await seen({ ...backend, 'x-purpose-of-use': 'PATRQT' }, eva), '', 'not its backend')
    const actors = [{ member: HOME }, { role: 'clerk' }]
    await direct(eva.client, { effect: 'permit', actors, confidentialityMax: 'V' })
    t.equal(await seen(first, eva), 'Sodium 1,Sodium 2', 'a wider consent adds nothing')
    t.notMatch(String(await seen(first, zoe)), /Sodium/, 'nor does another user of the application')

    const patientOf = ({ ids }) => net.fhir(HOME, 'GET', `Patient/${ids[0]}`, undefined, first)
    t.same((await patientOf(eva)).json, { resourceType: 'Patient', id: eva.ids[0] })
    t.equal((await patientOf(zoe)).json.resourceType, 'OperationOutcome')

    const group = await sharingOf(eva)
    const { request } = await begin()
    const consent = stele.toHex(group.terms[0].copies[0].consent.id)
    const claim = ({ client, ids }) => {
      const signed = { request, owner: ids[0], consent }
      const proof = client.signedHeaders(signedMethod(HOME, CHART_PROOF), signed)['stele-auth']
      const params = { request, scope, consents: [{ consent, proof }] }
      return api.callPortalSigned(zoe.client, at, 'app_approve', params)
    }
    await t.rejects(claim(zoe), FORBIDDEN, "another's consent")
    await t.rejects(claim(eva), { code: 'GATEWAY_UNAUTHENTICATED' }, "another's proof")

    const second = await connect(eva, [HOME], { withUnsorted: true })
    t.equal(await seen(second, eva), 'Private 2,Sodium 2')
    t.equal(await seen(first, eva), 'Private 2,Sodium 2', 'new choices hold for both connections')
    await api.stopSharing(eva, group)
    const third = await connect(eva, [HOME])
    t.equal(await seen(first, eva), 401, 'a later approval revives no token')
    t.equal(await seen(third, eva), 'Sodium 2')
    await stele.erasePatient(eva.client)
    t.equal(await seen(third, eva), 401, 'an erasure ends it')
  })

  await t.test("a clinician's application reads as she may", LONG, async (t) => {
    const account = nurse.client.signer().id
    const role = { account, attribute: 'role', value: 'nurse', untilMs: Date.now() + 86_400_000 }
    await Promise.all([
      stele.certifyAttribute(office, role),
      stele.publishDirectory(office, { add: [{ account, name: 'Noor Haddad' }] }),
      direct(zoe.client, { effect: 'permit', actors: [{ member: HOME }], purposes: ['TREAT'] }),
    ])
    const { url } = await api.launchApp(nurse.client, at, { client: app.id, accounts: zoe.ids })
    const launch = { scope: `launch ${scope}`, launch: new URL(url).searchParams.get('launch') }
    const describe = async ({ client }, more) =>
      api.describeAppRequest(client, at, (await begin({ ...launch, ...more })).request)
    await t.rejects(describe(await net.person('rao')), NOT_FOUND, 'the handle is for one person')
    await t.rejects(describe(nurse, { client_id: otherApp.id }), NOT_FOUND, 'and one application')
    const { request, redeem } = await begin(launch)
    const answer = { request, scope: launch.scope, accounts: eva.ids }
    const token = await redeem(await api.approveAppAsClinician(nurse.client, at, answer))
    t.equal(await seen(token, zoe), 'Sodium 2', 'and one patient')
    await t.rejects(describe(nurse), NOT_FOUND, 'and one use')

    async function approve(asked, narrower) {
      const begun = await begin({ scope: asked })
      const forEva = { request: begun.request, scope: asked, accounts: [eva.ids[1]] }
      return begun.redeem(await api.approveAppAsClinician(nurse.client, at, forEva), narrower)
    }
    t.equal(await seen(await approve('launch/patient user/*.rs'), zoe), 'Sodium 2')
    const narrowed = await approve(`offline_access ${scope} user/*.rs`, 'user/*.rs')
    t.equal(await seen(narrowed, zoe), '', 'a refresh without the patient scope stays confined')
    await direct(zoe.client, { effect: 'deny', actors: [{ account }] })
    t.equal(await seen(token, zoe), '', 'a refusal of her holds')
    await sendAndWait(office, { contract: 'identity', call: 'suspend', args: { account } })
    t.equal(await seen(token, zoe), 401, 'so does her suspension')
  })

  await t.test('an approval does not link again what was unlinked', LONG, async (t) => {
    const people = await Promise.all([0, 1].map(() => newPerson(net, 'clinician', [HOME])))
    const [account, other] = people.map(({ client }) => client.signer().id)
    const role = { account, attribute: 'role', value: 'nurse', untilMs: Date.now() + 86_400_000 }
    const [{ request }] = await Promise.all([
      begin(),
      stele.certifyAttribute(office, role),
      stele.publishDirectory(office, { add: [{ account, name: 'Ines Brandt' }] }),
      stele.linkAccounts(office, { account, other }),
    ])
    const prepare = () => api.callPortalSigned(people[0].client, at, 'app_prepare', { request })
    await prepare()
    await stele.unlinkAccount(office, { account })
    await t.rejects(prepare(), FORBIDDEN)
  })

  await t.test('a suspension that nobody noticed ends applications and links', LONG, async (t) => {
    const ida = await newPerson(net, 'patient', [HOME, 1])
    const bundle = { resourceType: 'Bundle' }
    const link = () =>
      createHealthLink(ida.client, at, { bundle, passcode: 'long enough', validMs: 3_600_000 })
    async function suspendBriefly(member, account) {
      const { client } = net.institution(member)
      await sendAndWait(client, { contract: 'identity', call: 'suspend', args: { account } })
      await sendAndWait(client, {
        contract: 'identity',
        call: 'resume',
        args: { account, without: [] },
      })
    }
    const token = await connect(ida, [HOME, 1])
    await link()
    await suspendBriefly(1, ida.clients[1].signer().id)
    t.equal(await seen(token, ida), 'Sodium 2', "the other hospital's chart has left")
    await suspendBriefly(HOME, ida.client.signer().id)
    await net.restartGateway(HOME)
    t.equal(await seen(token, ida), 401)
    await link()
    t.same(
      (await listHealthLinks(ida.client, at)).map(({ ended }) => ended),
      ['account', undefined],
    )
    t.equal(await seen(await connect(ida, [HOME]), ida), 'Sodium 2', 'a new approval works')
    const { chart } = await getChartLog(ida.client, ida.client.signer().id)
    const entry = chart.entries.findLast((each) => !isStoredAsInternal(each))
    await eraseRecords(ida.client, [recordIdOf(chart, entry)])
    t.equal((await listHealthLinks(ida.client, at))[1].ended, 'record', 'an erasure ends a link')
  })

  await t.test('a narrower approval ends her wider connections', LONG, async (t) => {
    const offline = await connect(zoe, [HOME], {}, { scope: `offline_access ${scope}` })
    const whole = await connect(zoe, [HOME])
    t.same([await seen(offline, zoe), await seen(whole, zoe)], [401, 'Sodium 2'])
    await connect(zoe, [HOME], {}, { scope: 'patient/Observation.rs?category=vital-signs' })
    t.equal(await seen(whole, zoe), 401)
  })

  await t.test('a connection ends with the key that approved it', LONG, async (t) => {
    const token = await connect(zoe, [HOME])
    t.equal(await seen(token, zoe), 'Sodium 2')
    const copy = { wallet: stele.exportWallet(zoe.wallet), recovery: { generation: 0 } }
    const { wallet } = api.startRotation(copy, api.newRecoveryCode())
    await api.addNewestKey(zoe.client, wallet, 0)
    await api.removeOtherKeys(zoe.client, stele.importWallet(wallet).account(0))
    t.equal(await seen(token, zoe), 401)
  })
}
