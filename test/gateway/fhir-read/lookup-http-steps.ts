// What a caller of the running gateway gets over HTTP once her lookups are spent. She is a person
// of the hospital's identity provider, because a system's budget takes hundreds of requests.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { exportJWK, generateKeyPair, SignJWT } from 'jose'
import { SEARCH_LIMITS } from '../../../primitives/calls/search.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { eventually } from '../../helpers/dev.ts'
import { SPENT } from './lookup-steps.ts'

const LOOKUPS_OF_A_PERSON = 100

/** Connects the gateway to a new identity provider, and returns a physician's token. */
async function signInPhysician(net) {
  const { privateKey, publicKey } = await generateKeyPair('ES384')
  const keys = 'lookup-keys.json'
  writeFileSync(join(net.folderOf(1), keys), JSON.stringify({ keys: [await exportJWK(publicKey)] }))
  const issuer = 'https://login.hospital.example'
  const audience = 'stele'
  const roles = [{ claim: 'physician', role: 'physician' }]
  await net.reopenGateway(1, { openId: { issuer, audience, keys, scopes: 'user/*.rs', roles } })
  const claims = { name: 'Ines', roles: ['physician'], scope: 'user/*.rs' }
  return new SignJWT({ iss: issuer, aud: audience, sub: 'ines', ...claims })
    .setProtectedHeader({ alg: 'ES384' })
    .setIssuedAt()
    .setExpirationTime('10m')
    .sign(privateKey)
}

export async function lookupHttpSteps(t, { net, system }) {
  const headers = { authorization: `Bearer ${await signInPhysician(net)}` }
  const get = (path) => net.fhir(1, 'GET', path, undefined, headers)
  const summary = `Patient/$summary?identifier=${system}:guess|H`

  // The budget would renew in the middle of the steps.
  await eventually(async () => DAY_MS - (Date.now() % DAY_MS) > 60_000, Boolean)
  t.equal((await get(summary)).status, 404, 'while lookups are left, the number is unknown')
  for (let left = LOOKUPS_OF_A_PERSON - 1; left > 0; left -= SEARCH_LIMITS.termsMax) {
    const length = Math.min(left, SEARCH_LIMITS.termsMax)
    const guesses = Array.from({ length }, (_, i) => `${system}:guess|H${left}-${i}`)
    t.notMatch((await get(`Patient?identifier=${guesses.join()}`)).text, SPENT)
  }

  const refused = await get(summary)
  t.equal(refused.status, 429)
  t.match(refused.json, { resourceType: /^OperationOutcome$/, issue: [{ code: /^throttled$/ }] })
  t.match(refused.text, SPENT)
  const retryAtMs = Date.now() + 1000 * Number(refused.headers.get('retry-after'))
  t.equal(Math.round(retryAtMs / 600_000) % (DAY_MS / 600_000), 0, 'Retry-After names midnight')
  t.match(await get(`Patient?identifier=${system}:guess|H`), { status: 200, text: SPENT })
  t.equal((await get(`${summary}&hospitals=own`)).status, 404, 'her own hospital still answers')
}
