// Endings during outages, rollbacks and erasures, with the institution's chart in memory.
import { randomBytes } from 'node:crypto'
import { cpSync, mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { Invitations } from '../../../gateway/portal/invitations/invitations-store.ts'
import { WalletCopyStore } from '../../../gateway/portal/invitations/wallet-copy-store.ts'
import { UNREAD_WAIT_MS } from '../../../gateway/rollback/mark-entries.ts'
import { NetworkMarks } from '../../../gateway/rollback/network-marks.ts'
import { toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { silentLogger as logger } from '../../../primitives/ports.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { testDirectory } from '../../helpers/directory.ts'

t.setTimeout(120_000)
const root = testDirectory(t)
const ACCOUNT = 'ab'.repeat(32)
const OWN = new Uint8Array(32)
const OPERATOR = { account: OWN, key: ed25519KeyId(OWN) }
const UNAVAILABLE = { code: 'GATEWAY_UNAVAILABLE' }

class Hospital {
  masterKey = randomBytes(32)
  tagKey = randomBytes(32)
  stored = new Map()
  /** What is down: 'node', 'custodian' or 'ciphertext'. */
  down

  /** With `original`, it gets a copy of that gateway's folder as it is now. */
  gateway(original) {
    const dataDir = mkdtempSync(join(root, 'gateway'))
    if (original) cpSync(original.context.config.dataDir, dataDir, { recursive: true })
    const custodian = {
      tagKey: async () => {
        if (this.down === 'custodian') throw new Error('the custodian is down')
        return this.tagKey
      },
      readHeld: async ({ records: [record] }) =>
        this.down ? [] : [{ bytes: utf8Bytes(this.stored.get(toHex(record))) }],
    }
    const institution = {
      custodian,
      client: { signer: () => ({ id: OWN, signer: { publicKey: OWN } }) },
    }
    const parts = { institution, masterKey: this.masterKey, logger }
    const context = new GatewayContext({ dataDir, file: (path) => path }, parts)
    const marks = new NetworkMarks(context, {
      listMarks: async () => [...this.stored.keys()],
      mayOpen: async () => true,
      storeMarks: async (_, added) => {
        if (this.down) throw new Error(`the ${this.down} is down`)
        for (const [record, sealed] of added) this.stored.set(record, sealed)
        return true
      },
    })
    marks.connect()
    const service = context.service.bind(context)
    context.service = (kind) => (kind === NetworkMarks ? marks : service(kind))
    const copies = service(WalletCopyStore)
    const setCode = (id, key = 'first key') =>
      copies.replace(ACCOUNT, async (held) => {
        const version = (held?.version ?? 0) + 1
        return { id, key, version, copy: '00'.repeat(8192), isPatient: true }
      })
    return { context, marks, copies, setCode, code: async () => (await copies.get(ACCOUNT))?.id }
  }
}

async function withFirstCode() {
  const hospital = new Hospital()
  const gateway = hospital.gateway()
  await gateway.setCode('old')
  return { hospital, gateway, restored: hospital.gateway(gateway) }
}

for (const ending of ['cancelled', 'replaced']) {
  t.test(`a ${ending} invitation is acknowledged only once the network knows`, async (t) => {
    const hospital = new Hospital()
    const gateway = hospital.gateway()
    const invitations = await Invitations.open(gateway.context)
    const invite = () => invitations.create({ kind: 'staff', name: 'Nia', role: 'nurse' }, OPERATOR)
    const { token, invitation } = await invite()
    const restored = await Invitations.open(hospital.gateway(gateway).context)
    const end = ending === 'replaced' ? invite : () => invitations.cancel(invitation.id, () => {})
    hospital.down = 'node'
    await t.rejects(end(), UNAVAILABLE)
    await t.rejects(end(), UNAVAILABLE, 'also when repeated')
    await t.rejects(invitations.preview({ token }), { code: 'INVITATION_UNKNOWN' })
    hospital.down = undefined
    await end()
    await t.rejects(restored.preview({ token }), { code: 'INVITATION_UNKNOWN' })
  })
}

t.test('a new code is acknowledged only once the network knows', async (t) => {
  const { hospital, gateway, restored } = await withFirstCode()
  hospital.down = 'custodian'
  await t.rejects(gateway.setCode('new'), /custodian is down/)
  t.equal(await gateway.code(), 'old')
  hospital.down = 'node'
  await t.rejects(gateway.setCode('new'), UNAVAILABLE)
  await t.rejects(gateway.setCode('new'), UNAVAILABLE, 'also when repeated')
  hospital.down = undefined
  await gateway.setCode('new')
  t.equal(await restored.code(), 'new')
})

t.test('no outage stops the shutting out of a device', async (t) => {
  const { hospital, gateway } = await withFirstCode()
  hospital.down = 'node'
  await t.rejects(gateway.setCode("the thief's"), UNAVAILABLE)
  hospital.down = 'custodian'
  await gateway.copies.confirm(ACCOUNT, 'second key')
  await gateway.setCode('new', 'second key')
  t.equal(await gateway.code(), 'new')
})

t.test("an erased patient's copy does not open, and her old code stays dead", async (t) => {
  const { hospital, gateway, restored } = await withFirstCode()
  await gateway.setCode('new')
  for (const tagKey of [undefined, randomBytes(32)]) {
    hospital.tagKey = tagKey
    t.equal(await restored.code(), undefined)
  }
})

t.test('one account cannot fill the nodes with copies', async (t) => {
  const { hospital, gateway } = await withFirstCode()
  for (let count = 0; count < 20; count++) await gateway.setCode(`code ${count}`)
  await t.rejects(gateway.setCode('one more'), { code: 'GATEWAY_RATE_LIMITED' })
  await gateway.setCode('new', 'second key')
  t.equal(await gateway.code(), 'new', 'a device can still be shut out')
  t.equal([...hospital.stored.values()].filter(({ length }) => length > 100).length, 20)
})

t.test('an outage that has ended does not make a value count as lost in the next', async (t) => {
  const hospital = new Hospital()
  const { marks } = hospital.gateway()
  await marks.add('caller', ACCOUNT)
  let nowMs = performance.now()
  t.capture(performance, 'now', () => nowMs)
  for (const outage of ['first', 'second']) {
    hospital.down = 'ciphertext'
    await t.rejects(marks.read('caller'), UNAVAILABLE, outage)
    hospital.down = undefined
    t.equal(await marks.read('caller'), ACCOUNT)
    nowMs += 2 * UNREAD_WAIT_MS
  }
})
