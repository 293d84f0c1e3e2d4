// A published client opens our SMART Health Links, until the ledger ends them.
import { randomBytes } from 'node:crypto'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import * as stele from '../../client/index.ts'
import { createHealthLink, listHealthLinks } from '../../main/sdk/portal.ts'
import { ipsOf } from '../../client/summary/index.ts'
import { claimAccount } from '../../institution/enrolment/unclaimed.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import { CHART } from '../client/charts/ips-chart.ts'
import { installed, run } from './cache.ts'

const CLIENT = 'kill-the-clipboard@1.1.0'
const PASSCODE = 'blue door'

export const installLinkClient = (): Promise<string> =>
  installed('link-client', CLIENT, (folder) =>
    run('npm', ['install', '--prefix', folder, '--ignore-scripts', '--no-audit', CLIENT]),
  )

/** `net` is from `startSampleNetwork`. */
export async function healthLinkSteps(t, net) {
  const { SHLViewer } = createRequire(join(await installLinkClient(), 'package.json'))(
    'kill-the-clipboard',
  )
  const at = { member: 1, portal: net.gateway(1).portal }
  const office = net.institution(1).client
  const identifier = [{ system: 'urn:test:links', value: 'L-1' }]
  const id = stele.fromHex(
    (await net.fhir(1, 'POST', 'Patient', { resourceType: 'Patient', identifier })).json.id,
  )
  const [lost, kept] = [0, 1].map(() => {
    const account = { id, ...stele.keysFromSeeds(randomBytes(32), randomBytes(32)) }
    const client = stele.createClient({ chain: net.chain, transport: net.transport, account })
    return {
      client,
      signKey: ed25519KeyId(account.signer.publicKey),
      sealKey: account.sealKeys.publicKey,
    }
  })
  await claimAccount(office, { account: id, signKey: lost.signKey, sealKey: lost.sealKey })
  const bundle = JSON.parse(JSON.stringify(ipsOf(CHART, { nowMs: Date.now() })))
  async function make({ client }) {
    const { link } = await createHealthLink(client, at, {
      bundle,
      passcode: PASSCODE,
      validMs: 3_600_000,
    })
    return (more?) =>
      new SHLViewer({ shlinkURI: link }).resolveSHL({
        recipient: 'Dr Ito',
        passcode: PASSCODE,
        ...more,
      })
  }
  const send = (client, call, args) =>
    stele.sendAndWait(client, { contract: 'identity', call, args })
  const gone = { code: 'SHL_MANIFEST_NOT_FOUND_ERROR' }

  let open = await make(lost)
  await t.rejects(open({ passcode: 'red door' }), /passcode/i)
  for (const embeddedLengthMax of [1, 1_000_000])
    t.strictSame((await open({ embeddedLengthMax })).fhirResources, [bundle])
  await net.restartGateway(1)
  const [{ openings, wrongPasscodes }] = await listHealthLinks(lost.client, at)
  t.strictSame([openings.length, wrongPasscodes], [2, 1], 'both outlast a crash')

  await send(lost.client, 'addKey', { seq: 1n, key: { kind: 'sign', value: kept.signKey } })
  await send(kept.client, 'removeKey', { seq: 2n, key: { kind: 'sign', value: lost.signKey } })
  await t.rejects(open(), gone, 'a link ends with the key that made it')
  open = await make(kept)
  await send(office, 'suspend', { account: id })
  await t.rejects(open(), gone, 'with a suspension')
  await send(office, 'resume', { account: id, without: [] })
  open = await make(kept)
  await stele.erasePatient(kept.client)
  await t.rejects(open(), gone, 'and with an erasure')
  await t.rejects(make(kept), { code: 'GATEWAY_FORBIDDEN' })
}
