// Runs in the page, before the portal. It gives the portal the real SDK, except that the test answers
// the functions that it has named in `window.answered`.
import * as emergency from '../../../client/emergency/index.ts'
import * as family from '../../../client/family/index.ts'
import * as stele from '../../../client/index.ts'
import * as summary from '../../../client/summary/index.ts'
import * as portal from '../../../main/sdk/portal.ts'
import { openChannel } from './channel.js'

const channel = openChannel(ask, { lendsObjects: true })

async function ask(name, args) {
  const { value, refusal } = await window.askTest(name, channel.pack(args))
  if (refusal !== undefined) throw new stele.SteleError(refusal)
  return channel.unpack(value)
}

/** The test answers the calls of a client by their methods' names. */
const createClient = ({ chain, account }) => ({
  chain,
  account: account && stele.toHex(account.id),
  signer: (other = account) => other,
  nowMs: Date.now,
  call: (method, params) => ask(method, [params]),
  callSigned: (method, params) => ask(method, [params]),
})

/** These would open connections. They return at once, so the test cannot answer them. */
const UNCONNECTED = {
  createClient,
  webSocket() {},
  fallback() {},
  watchNetwork: () => async () => 'up',
}

function answerable([name, real]) {
  if (typeof real !== 'function' || /^[A-Z]/.test(name)) return [name, real]
  const given = (...args) => (window.answered.has(name) ? ask(name, args) : real(...args))
  return [name, UNCONNECTED[name] ?? given]
}

const ENTRIES = {
  stele,
  'stele/emergency': emergency,
  'stele/family': family,
  'stele/portal': portal,
  'stele/summary': summary,
}

window.answered = new Set()
window.callPage = (id, args) => channel.functionOf(id)(...channel.unpack(args))
window.sdk = Object.fromEntries(
  Object.entries(ENTRIES).map(([name, entry]) => [
    name,
    Object.fromEntries(Object.entries(entry).map(answerable)),
  ]),
)
