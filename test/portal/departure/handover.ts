// What passes from the leaver's gateway to the successor's, over a line that fails, with a
// cancelled departure and a crash of each gateway.
import { randomBytes } from 'node:crypto'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { createClient, keysFromSeeds, sendAndWait, toHex } from '../../../client/index.ts'
import * as sdk from '../../../client/portal/index.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { sealBatch } from '../../../gateway/portal/parcels/parcel.ts'
import { enrolActing } from '../../../institution/enrolment/acting.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { eventually } from '../../helpers/dev.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { skipDelay } from '../../helpers/scenes/erasure.ts'
import {
  addressAt,
  confirmAddress,
  newSeed,
  storeNewCode,
  untilMailed,
} from '../../helpers/scenes/way-in.ts'
import { startLine } from './line.ts'
import { settingsOf } from './own-portal.ts'

/** The usual crowd has the largest copies, so that it too needs several batches. */
const CROWD = bySize({ usual: { count: 8, bytes: 65_536 }, full: { count: 2_000, bytes: 8_192 } })
const UNKNOWN = { code: 'WALLET_COPY_UNKNOWN' }
const FROZEN = { code: 'GATEWAY_HANDED_OVER', details: { successor: 1 } }
const HELPER = 'ab'.repeat(32)
const random = (length) => toHex(randomBytes(length))
const broken = () => Promise.reject(new Error('the line is broken'))

export async function prepareHandover(t, scene) {
  const { net, LEAVER, SUCCESSOR, OTHER, portalOf, membership } = scene
  const successor = portalOf(SUCCESSOR)
  const asMember = (member, method, params) =>
    sdk.callPortalSigned(net.institution(member).client, successor, method, params)
  const untilObstacle = (pattern) =>
    eventually(
      () => net.institution(LEAVER).custodian.planObstacle(),
      (obstacle) => pattern.test(obstacle),
    )

  /** A helper has an account without a chart, which costs the succession nothing. */
  async function newPerson(member, { isHelper = false } = {}) {
    const keys = keysFromSeeds(newSeed(), newSeed())
    const card = { signKey: ed25519KeyId(keys.signer.publicKey), sealKey: keys.sealKeys.publicKey }
    const hospital = net.institution(member)
    const id = isHelper
      ? await enrolActing(hospital, card)
      : (await enrol(hospital, 'patient', { ...card, tagKey: newSeed() })).account
    const { chain, transport } = net
    const client = createClient({ chain, transport, account: { id, ...keys } })
    return { id, client, at: portalOf(member), seed: newSeed() }
  }

  function countParcels() {
    const { file, dataDir } = loadGatewayConfig(net.gateway(SUCCESSOR).config)
    const folder = join(file(dataDir), 'handover-arrivals', 'files')
    return readdirSync(folder, { recursive: true, withFileTypes: true }).filter((each) =>
      each.isFile(),
    ).length
  }

  // Bea also has an account at the successor, with another code and address.
  const [bea, beaThere, erin] = await Promise.all(
    [LEAVER, SUCCESSOR, LEAVER].map((member) => newPerson(member)),
  )
  const codes = {
    first: await storeNewCode(bea, 'Bea'),
    there: await storeNewCode(beaThere, 'Bea there'),
    erased: await storeNewCode(erin, 'Erin'),
  }
  await confirmAddress(bea, 'bea@mail.example', 'es')
  await confirmAddress(beaThere, 'bea.there@mail.example')
  await confirmAddress(erin, 'erin@mail.example')
  await sdk.callPortalSigned(bea.client, bea.at, 'family_nameHelper', {
    account: HELPER,
    name: 'Odo Brandt',
  })
  const crowd = []
  await forEachBounded(Array.from({ length: CROWD.count }), 16, async () => {
    const { client, at } = await newPerson(LEAVER, { isHelper: true })
    const stored = { id: random(32), copy: random(CROWD.bytes), codeBox: random(40), version: 0 }
    await sdk.callPortalSigned(client, at, 'putWalletCopy', stored)
    crowd.push({ client, copy: stored.copy })
  })
  let line

  async function testStatement(t) {
    const say = (...terms) =>
      scene.member(OTHER, 'preflight', '--kind', 'remove', '--member', String(LEAVER), ...terms)
    const planned = await say('--successor', String(SUCCESSOR))
    t.match(planned, /passes on its patients' recovery codes.*but not health links, connected app/)
    t.notMatch(planned, /would lose/)
    const { people } = await sdk.callPortalSigned(
      net.institution(OTHER).client,
      portalOf(LEAVER),
      'departure_count',
      {},
    )
    t.ok(people >= CROWD.count + 3)
    const loss = new RegExp(`warning: ${people} patients and helpers would lose the way in`)
    t.match(await say('--successor', String(SUCCESSOR), '--now'), loss)
  }

  async function testCancelled(t) {
    await net.gateway(LEAVER).child.stop()
    const { proposal, ended, toVoter } = await scene.voteOnDeparture(LEAVER)
    t.match(toVoter, /up to \d+ patients would lose the way in.*its gateway does not answer/)
    await untilObstacle(/it does not report; start it/)

    const notFound = { error: { code: 'GATEWAY_NOT_FOUND', message: 'not found' } }
    const asEarlierRelease = async () => ({ status: 404, body: JSON.stringify(notFound) })
    line = await startLine(t.parent, scene, asEarlierRelease)
    await untilObstacle(/successor's gateway runs an earlier release; upgrade it/)
    codes.second = await storeNewCode(bea, 'Bea')

    // Another server answers with a key that a third member has signed.
    line.intercept = async () => {
      const key = random(32)
      const signed = net.institution(OTHER).client.signedHeaders('handover key', { proposal, key })
      return { status: 200, body: JSON.stringify({ key, signature: signed['stele-auth'] }) }
    }
    await untilObstacle(/cannot prove whose it is/)
    t.notOk(line.bodies.some((body) => body.includes('sealed')))
    await t.rejects(asMember(OTHER, 'departure_open', { proposal }), { code: 'GATEWAY_FORBIDDEN' })

    // The successor stores each batch, but its answer is lost.
    line.intercept = (method, forward) =>
      method === 'departure_put' ? forward().then(broken) : forward()
    await untilObstacle(/successor's portal does not answer/)
    t.ok(countParcels() > 0)
    await net.restartGateway(LEAVER)
    await t.rejects(storeNewCode(bea, 'Bea'), FROZEN, 'the freeze outlasts a crash')
    await t.rejects(sdk.removeMailAddress(bea), FROZEN)
    await t.rejects(sdk.recoverWallet(bea.client, successor, codes.second), UNKNOWN, 'not yet')

    await scene.member(LEAVER, 'withdraw', proposal)
    t.match((await ended).stderr, /at member 2 .*runs an earlier release; upgrade it/)
    await eventually(
      async () => countParcels(),
      (count) => count === 0,
    )
    const unlessFrozen = (error) => (error.code === FROZEN.code ? undefined : Promise.reject(error))
    codes.newest = await eventually(() => storeNewCode(bea, 'Bea').catch(unlessFrozen), Boolean)
  }

  async function testDeparture(t) {
    // The line breaks after the first batch.
    let batches = 0
    line.intercept = (method, forward) =>
      method === 'departure_put' && ++batches > 1 ? broken() : forward()
    const departure = await scene.voteOnDeparture()
    await eventually(
      async () => batches,
      (count) => count > 1,
    )
    await untilObstacle(/successor's portal does not answer/)
    t.equal((await membership()).plan.stage, 'dealing')

    // The leaver names an address for a patient who is not its own.
    const { proposal } = departure
    const { key } = await asMember(LEAVER, 'departure_open', { proposal })
    const mailbox = { address: 'planted@mail.example', language: 'en', portal: SUCCESSOR }
    const own = {
      formerAddresses: [],
      names: [{ helper: HELPER, name: 'Planted' }],
      mail: { id: 'id', mailbox, chosenMs: Date.now(), key },
    }
    const parcel = { account: toHex(beaThere.id), own, family: { appointments: [], helpers: [] } }
    const sealed = await sealBatch({ chain: net.chain.id, proposal }, fromHex(key), [parcel])
    await asMember(LEAVER, 'departure_put', { proposal, sealed })

    const { client } = net.institution(LEAVER)
    const call = { contract: 'charts', call: 'eraseAll', args: { subject: erin.id } }
    await skipDelay(client, net.folderOf(LEAVER), (await sendAndWait(client, call)).id)
    await net.restartGateway(SUCCESSOR)
    line.intercept = (_method, forward) => forward()
    t.match(await scene.untilDeparted(departure), /at member 2 .*the gateway has not passed on/)
    const secrets = ['bea@mail.example', 'Odo Brandt', toHex(bea.id)]
    const seen = line.bodies.map(
      (body) => body + Buffer.from(JSON.parse(body).sealed ?? '', 'base64'),
    )
    t.notOk(seen.some((body) => secrets.some((secret) => body.includes(secret))))
    const { left } = await eventually(
      () => settingsOf(net, LEAVER),
      (settings) => settings.left !== undefined,
    )
    t.has(left, { successor: { member: SUCCESSOR }, hasPassedCodes: true }, 'the leaver knows')
    await line.remove()
  }

  async function testArrived(t) {
    const [letter] = await untilMailed(successor, 'bea@mail.example', /^Otro hospital guarda/)
    t.ok(letter.text.endsWith(`\n\nCity Hospital\n\n${successor.portal}\n`), letter.text)
    await eventually(
      async () => countParcels(),
      (count) => count === 0,
    )
    await net.restartGateway(SUCCESSOR)

    const recover = (code) => sdk.recoverWallet(bea.client, successor, code)
    t.equal((await recover(codes.newest)).name, 'Bea')
    t.equal((await recover(codes.there)).name, 'Bea there')
    for (const name of ['first', 'second', 'erased'])
      await t.rejects(recover(codes[name]), UNKNOWN, name)
    let arrived = 0
    await forEachBounded(crowd, 16, async ({ client, copy }) => {
      const stored = await sdk.callPortalSigned(client, successor, 'ownWalletCopy', {})
      if (stored.copy === copy) arrived++
    })
    t.equal(arrived, CROWD.count)
    t.equal(await addressAt({ ...bea, at: successor }, 'es'), 'bea@mail.example')
    t.equal(await addressAt(beaThere), 'bea.there@mail.example')
    const helpersOf = async ({ client, id }) =>
      (await sdk.callPortalSigned(client, successor, 'family_names', { subject: toHex(id) }))
        .helpers
    t.strictSame(await helpersOf(bea), { [HELPER]: 'Odo Brandt' })
    t.strictSame(await helpersOf(beaThere), {})
    const told = (await sdk.listOutbox(successor)).filter(({ subject }) =>
      /^(?:Otro|Another) hospital/.test(subject),
    )
    t.strictSame(
      told.map(({ to }) => to),
      ['bea@mail.example'],
    )
  }

  return { testStatement, testCancelled, testDeparture, testArrived }
}
