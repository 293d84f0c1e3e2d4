// The anonymous demo's steps, then an anonymous study, bad proofs and revocation, on one network.
import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { addVolunteers } from '../../add-ons/studies/cli/volunteers.ts'
import { getStateProof } from '../../client/index.ts'
import { holderSecret } from '../../client/credentials/credentials.ts'
import * as credentials from '../../main/sdk/credentials.ts'
import * as api from '../../main/sdk/portal.ts'
import { parseStudy } from '../../add-ons/studies/datasets/study-file.ts'
import { setScene, STEPS } from '../../examples/anonymous/steps.ts'
import { GatewayContext } from '../../gateway/core/context.ts'
import { Issuer } from '../../gateway/credentials/issuer.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { credentialKeys, presentation } from '../../primitives/calls/credentials.ts'
import { encode } from '../../primitives/codec.ts'
import { commitToSecret } from '../../privacy/credentials/credential.ts'
import { present } from '../../privacy/credentials/presentation.ts'
import { keysOf } from '../helpers/worlds/consent-world.ts'
import { bytes32 } from '../helpers/contract-world.ts'
import { demoCommands } from '../helpers/networks/demo-commands.ts'
import { eventually } from '../helpers/dev.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
const SEARCH = { kind: 'search', purpose: 'HRESCH' }

const net = await startSampleNetwork(t)
const scene = await setScene(net.network, () => {})
scene.stele = demoCommands(t, net.network.directory)
const { at, stele } = scene
const [researcher, doctor] = await Promise.all(['lindqvist', 'rao'].map(scene.person))

for (const [title, step] of STEPS)
  await t.test(title, LONG, (t) => t.resolves(step(scene, () => {})))

await t.test('a study is requested, approved and fetched without a name', LONG, async (t) => {
  await addVolunteers(net.network.directory, 6)
  const file = join(import.meta.dirname, '../../examples/study/blood-sugar.yaml')
  const study = (...args) => stele.json('study', ...args, '--anonymous', '--as', 'lindqvist')
  const { id } = await study('request', file)
  const options = { own: at(4) }
  const request = (changes) => {
    const text = JSON.stringify({ ...parseStudy(readFileSync(file, 'utf8')), ...changes })
    return credentials.requestStudyAnonymously(researcher, { text }, options)
  }
  t.equal((await request({})).id, id, 'a repeat finds the same study')
  t.same(await api.listOwnStudies(researcher, at(4)), [], 'which is not under the own account')
  for (const [i, name] of ['weber', 'moreau', 'novak'].entries()) {
    const steward = await scene.person(name)
    const offers = () => api.listOfferedStudies(steward, at(i + 1))
    t.match(await eventually(offers, (items) => items.length > 0), [
      { researcher: 'An anonymous researcher' },
    ])
    await api.decideStudy(steward, at(i + 1), { study: id, approve: true })
  }
  t.match(await study('status', 'blood-sugar', '--wait'), { state: /^done$/ })
  const { files } = await study('fetch', 'blood-sugar')
  t.equal(readFileSync(stele.at(files[0]), 'utf8').trim().split('\n').length, 1 + 18)
  await t.rejects(request({ title: 'Something else' }), { code: 'STUDY_NAME_TAKEN' })
})

await t.test('bad proofs get typed refusals', LONG, async (t) => {
  const { issued, slots, ...keys } = await credentials.renewCredentials(doctor, at(2))
  const anchors = {
    ...keys,
    issuerKey: fromHex(keys.issuerKey),
    openingKey: fromHex(keys.openingKey),
  }
  const holder = { account: doctor.signer().id, secret: holderSecret(doctor), issuer: 2 }
  const held = { ...issued[0], ...holder, signature: fromHex(issued[0].signature) }
  const use = { kind: 'search', purpose: 'TREAT', target: new Uint8Array(32) }
  const asked = { use, slots, signKey: keysOf('one-time').signKey }
  const good = present({ ...anchors, chain: net.chain.id }, held, asked, bytes32('mask'))
  const send = (member, changes = {}) => {
    const bytes = encode(presentation, { ...good, claim: { ...good.claim, ...changes } })
    return api.callPortal(at(member), 'credential_present', { presentation: toHex(bytes) })
  }
  const invalid = { code: 'PRESENTATION_INVALID' }
  await t.rejects(api.callPortal(at(3), 'credential_present', { presentation: '00' }), invalid)
  await t.rejects(send(3, { pseudonym: new Uint8Array(48).fill(7) }), invalid)
  await t.rejects(send(3, { issuer: 9 }), { code: /^ISSUER_UNKNOWN$/ })
  await t.rejects(send(3, { day: held.day - 2 }), { code: 'CREDENTIAL_EXPIRED' })
  const flood = Array.from({ length: 16 }, (_, i) =>
    send(3, { signKey: keysOf(`flood ${i}`).signKey }).catch(({ code }) => code),
  )
  const { transaction } = await send(1)
  t.match(transaction, /^[0-9a-f]{64}$/, 'another member relays meanwhile')
  const answers = new Set(await Promise.all(flood))
  t.same(answers.difference(new Set([invalid.code, 'GATEWAY_RATE_LIMITED'])), new Set())
  await t.rejects(send(4), { code: 'PRESENTATION_REPLAYED' })
})

await t.test('an anonymous account cannot use what staff can', LONG, async (t) => {
  const asked = { kind: 'search', purpose: 'TREAT' }
  const anonymous = await credentials.anonymousClient(doctor, asked, { own: at(2) })
  await t.rejects(anonymous.callSigned('access_patients', {}), { code: 'RPC_FORBIDDEN' })
  await t.rejects(credentials.renewCredentials(anonymous, at(2)), { code: 'GATEWAY_FORBIDDEN' })
  const key = credentialKeys.requests(anonymous.signer().id)
  await t.rejects(getStateProof(doctor, { key }), { code: 'RPC_NOT_FOUND' })
})

await t.test('the issuer gives one secret a day, to its own staff with a role', LONG, async (t) => {
  const refused = { code: 'CREDENTIAL_REFUSED' }
  await t.rejects(credentials.renewCredentials(doctor, at(1)), refused)
  await t.rejects(credentials.renewCredentials(await scene.person('ana'), at(1)), refused)
  await t.rejects(credentials.renewCredentials(await scene.person('novak'), at(3)), refused)
  const { commitment, proof } = commitToSecret(new Uint8Array(32).fill(1), doctor.signer().id)
  const params = { commitment: toHex(commitment), proof: toHex(proof) }
  await t.rejects(api.callPortalSigned(doctor, at(2), 'credential_issue', params), refused)
})

await t.test('new keys end old credentials, and only a kept role is renewed', LONG, async (t) => {
  const [holder, administrator] = await Promise.all(['weber', 'adler'].map(scene.person))
  const kept = await credentials.renewCredentials(holder, at(1))
  let renewals = 0
  const onRenewed = () => void renewals++
  const ask = () =>
    credentials.anonymousClient(holder, SEARCH, { own: at(1), credentials: kept, onRenewed })
  await ask()
  t.equal(renewals, 0)
  await stele.run('credential', 'replace-keys', '--as', 'adler')
  await ask()
  t.equal(renewals, 1)
  const change = { account: toHex(holder.signer().id), attribute: 'role', certified: null }
  await api.certifyStaff(administrator, at(1), change)
  await t.rejects(ask(), { code: 'CREDENTIAL_REFUSED' })
})

await t.test('part of an id is not looked up under the own account', LONG, async (t) => {
  const part = toHex((await scene.person('ben')).signer().id).slice(0, 12)
  const asked = ['--subject', part, '--purpose', 'HRESCH', '--reason', 'x', '--as', 'lindqvist']
  await t.rejects(stele.run('chart', '--anonymous', ...asked), {
    details: { said: /needs the whole id/ },
  })
})

await t.test('an opened request keeps its result after a new ceremony', LONG, async (t) => {
  const out = stele.at('ceremony')
  await stele.run('credential', 'ceremony', '--members', '1', '2', '--threshold', '2', '--out', out)
  const config = (slug) => ['--config', stele.at(`${slug}/custodian.yaml`)]
  for (const slug of ['city-hospital', 'lakeside-clinic', 'st-brigid']) {
    const key = ['--governance', stele.at(`${slug}/governance.json`)]
    await stele.run('feature', 'vote', join(out, 'credentials.yaml'), ...config(slug), ...key)
  }
  const { features } = await stele.json('feature', 'list', ...config('st-brigid'))
  t.match(features[0], { feature: 'credentials', settings: { threshold: 2 } })
  const { openings } = await stele.json('credential', 'openings', ...config('st-brigid'))
  t.match(openings, [{ needed: 3, holder: { name: 'Prof Lindqvist' } }])
})

await t.test('a restored gateway does not publish replaced keys again', LONG, async (t) => {
  const parts = { institution: await net.institution(1), masterKey: new Uint8Array(32) }
  const file = (name) => stele.at(name)
  const issuerIn = (dataDir) => new Issuer(new GatewayContext({ dataDir, file }, parts))
  const keyIn = async (dataDir) => toHex((await issuerIn(dataDir).keys()).credential.publicKey)
  const replaced = await keyIn('live')
  t.equal(await keyIn('live'), replaced, 'a restart keeps the keys')
  cpSync(file('live'), file('restored'), { recursive: true })
  await issuerIn('live').replaceKeys()
  t.not(await keyIn('restored'), replaced)
})
