// A SMART application on `fhirclient`, and people and results for it to read.
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import * as stele from '../../../client/index.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { registerClient } from '../../helpers/clients/fhir-clients.ts'
import { installSmartClient } from '../../outside/smart-client.ts'

/** Lakeside Clinic, where Dr Rao works. */
export const HOME = 2
export const BORN = '1969-04-17'
export const SCOPES = 'openid fhirUser offline_access launch launch/patient patient/*.rs'
const RESTRICTED = { system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' }

const diaryOf = (clientId) => `<!doctype html><script src="/client.js"></script><main></main>
<script type="module">
  const show = (words) => (document.querySelector('main').textContent = words)
  const scope = new URLSearchParams(location.search).get('ask')
  if (scope) FHIR.oauth2.authorize({ clientId: '${clientId}', scope, redirectUri: '/back' })
  else try {
    window.smart = await FHIR.oauth2.ready()
    const results = await smart.patient.request('Observation', { flat: true })
    const [{ text, family }] = (await smart.user.read()).name
    show('Done for ' + (family ?? text) + ': ' + results.map(({ code }) => code.text).sort())
  } catch (error) {
    show('Done with ' + error.message)
  }
</script>`

/** Returns the address that starts a standalone launch for a scope. */
export async function startApp(t, net, settings = {}, pageOf = diaryOf) {
  const id = `diary-${randomUUID()}`
  const script = readFileSync(await installSmartClient())
  const server = createServer(({ url }, response) => {
    const isScript = url === '/client.js'
    response.setHeader('content-type', `text/${isScript ? 'javascript' : 'html'}; charset=utf-8`)
    response.end(isScript ? script : pageOf(id))
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => server.close().closeAllConnections())
  const origin = `http://127.0.0.1:${server.address().port}`
  const start = (params) => `${origin}/?${new URLSearchParams(params)}`
  await registerClient(net, HOME, {
    id,
    name: 'Lab Diary',
    scopes: SCOPES,
    origins: [origin],
    redirectUris: [`${origin}/back`],
    launchUrl: start({ ask: 'launch openid fhirUser patient/Observation.read' }),
    ...settings,
  })
  return (ask) => start({ ask, iss: net.gateway(HOME).fhir })
}

/** One ordinary and one restricted result. */
export async function addResults(net, member, account) {
  const subject = { reference: `Patient/${account}` }
  const entry = [
    { code: { text: `Sodium ${member}` } },
    { code: { text: `Private ${member}` }, meta: { security: [RESTRICTED] } },
  ].map((own) => ({
    resource: { resourceType: 'Observation', status: 'final', subject, ...own },
    request: { method: 'POST', url: 'Observation' },
  }))
  await write(net, member, 'POST', '', { resourceType: 'Bundle', type: 'transaction', entry })
}

export async function write(net, ...request) {
  const { status, text } = await net.fhir(...request)
  if (status >= 300) throw new Error(text)
}

/** `clients` and `ids` are in the order of `members`. */
export async function newPerson(net, kind, members) {
  const { chain, transport } = net
  const wallet = stele.createWallet({ chain: chain.id })
  const clients = await Promise.all(
    members.map(async (member) => {
      const { index, tagKey } = wallet.addRelation(member)
      const { signer, sealKeys } = wallet.keys(index)
      const card = { signKey: ed25519KeyId(signer.publicKey), sealKey: sealKeys.publicKey, tagKey }
      const { account } = await enrol(net.institution(member), kind, card)
      wallet.setAccount(index, account)
      if (kind === 'patient') await addResults(net, member, stele.toHex(account))
      return stele.createClient({ chain, transport, account: wallet.account(index) })
    }),
  )
  const ids = clients.map((each) => stele.toHex(each.signer().id))
  return { wallet, clients, ids, client: clients[0], relations: [...members.keys()] }
}
