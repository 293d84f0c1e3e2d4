// The parts of recovery that need no network: requests, fingerprints, wallets and the tag key's format.
import * as fc from 'fast-check'
import t from 'tap'
import { assignAccounts } from '../../client/family/assign-accounts.ts'
import { parseFingerprint } from '../../client/family/fingerprint.ts'
import * as family from '../../client/family/index.ts'
import * as sdk from '../../client/index.ts'
import { unrestrictedRepresentatives } from '../../contracts/guardians/oversight.ts'
import { families, petitions } from '../../contracts/guardians/tables.ts'
import { tagKeyGiver } from '../../contracts/guardians/tag-key.ts'
import { toHex } from '../../primitives/bytes.ts'
import { familyKey, petitionKey } from '../../primitives/rows/family-rows.ts'
import { isAnswerTo, openTagKey, sealTagKey } from '../../privacy/tag-key-delivery.ts'
import { ChartWorld, DAY_MS } from '../helpers/worlds/chart-world.ts'
import { bytes32, signerOf } from '../helpers/contract-world.ts'

const chain = bytes32('chain')
const SEEDED = { seed: 23, numRuns: 100 }
const MEANING = { kind: 'code', system: 'http://loinc.org', value: '718-7' }

t.test('clients compute the keys of the contract', async (t) => {
  const id = bytes32('id')
  t.same([familyKey(id), petitionKey(id)], [families.keyOf(id), petitions.keyOf(id)])
})

t.test('a request survives line breaks, and any other change is noticed', async (t) => {
  const wallet = sdk.createWallet({ chain })
  const { code, keys } = family.createKeyRequest(wallet, [2, 1, 2])
  t.same(
    keys.map(({ member, fingerprint }) => [member, fingerprint]),
    [2, 1].map((member, i) => [member, family.fingerprintOf(family.publicKeysOf(wallet.keys(i)))]),
  )
  t.equal(family.createKeyRequest(sdk.importWallet(sdk.exportWallet(wallet)), [2, 1]).code, code)
  t.same(family.parseKeyRequest(code.replaceAll(/.{60}/g, '$&\r\n'), chain), keys)
  t.throws(() => family.parseKeyRequest(code, bytes32('other')), {
    details: { rule: /another network/ },
  })
  t.throws(() => family.parseKeyRequest(code.padEnd(20_000), chain), {
    details: { rule: /too long/ },
  })

  const seen = (list) => list.map(({ member, fingerprint }) => `${member} ${fingerprint}`).join()
  const edits = fc.tuple(fc.nat(code.length - 1), fc.constantFrom('', ...'0123456789abcdefx'))
  const isNoticed = ([at, put]) => {
    fc.pre(code[at] !== put)
    try {
      return (
        seen(family.parseKeyRequest(code.slice(0, at) + put + code.slice(at + 1), chain)) !==
        seen(keys)
      )
    } catch (error) {
      return error.code === 'CLIENT_KEY_REQUEST_INVALID'
    }
  }
  await t.resolves(fc.assert(fc.property(edits, isNoticed), SEEDED))
})

t.test('a fingerprint can be typed with spaces, but not in part', async (t) => {
  t.equal(parseFingerprint('1234 5678 9012 3456 7890 1234'), '1234-5678-9012-3456-7890-1234')
  t.equal(parseFingerprint('1234-5678'), undefined)
})

t.test('no account serves twice unless the assignment says so', async (t) => {
  const members = fc.array(fc.integer({ min: 1, max: 4 }), { minLength: 1, maxLength: 4 })
  const property = fc.property(members, members, (hospitals, enrolledAt) => {
    const person = enrolledAt.map((member, i) => ({ member, account: bytes32(`account ${i}`) }))
    const places = hospitals.map((member) => ({ member, serving: [] }))
    const { accounts, links } = assignAccounts(places, person, [])
    const isDistinct = new Set(accounts.map(toHex)).size === hospitals.length
    return links === !isDistinct && links === person.length < hospitals.length
  })
  await t.resolves(fc.assert(property, SEEDED))

  const [a, b] = [1, 2].map((member) => ({ member, account: bytes32(`at ${member}`) }))
  const at = (member, serving = []) => ({ member, serving })
  t.same(assignAccounts([at(3), at(1)], [a, b], []).accounts, [b.account, a.account])
  t.same(assignAccounts([at(1, [b.account]), at(2)], [a, b], []).accounts, [b.account, a.account])
  t.equal(assignAccounts([at(1)], [a], [a.account]).links, true, 'it serves elsewhere already')
})

t.test('a wallet file keeps wards, and a backup leaves out their tag keys', async (t) => {
  const wallet = sdk.createWallet({ chain })
  wallet.addRelation(1)
  t.same(Object.keys(sdk.exportWallet(wallet)), ['v', 'chain', 'relations'], 'as in 0.1.0')
  const ward = { label: 'Mia', account: bytes32('mia'), member: 2, relation: 0 }
  wallet.wards.set({ ...ward, tagKey: bytes32('tags'), meanings: [MEANING] })
  wallet.wards.set({ ...ward, label: ' Mia Lima ' })

  const file = sdk.exportWallet(wallet)
  const { wards } = sdk.importWallet(file)
  t.same(wards.named('mia lima'), [{ ...ward, label: 'Mia Lima', tagKey: bytes32('tags') }])
  t.same(wards.tags(ward.account).meanings(), [MEANING])
  t.equal(sdk.importWallet(sdk.exportBackup(wallet)).wards.tags(ward.account), undefined)
  for (const fault of [{ relation: 1 }, { label: 'a\nb' }, { account: 'ab' }, { more: 1 }]) {
    const damaged = { ...file, wards: [{ ...file.wards[0], ...fault }] }
    t.throws(() => sdk.importWallet(damaged), { code: 'CLIENT_WALLET_INVALID' })
  }
})

t.test('recovered keys get one tag key, and keep it', async (t) => {
  const wallet = sdk.createWallet({ chain })
  t.equal(wallet.addRecovery(1).tagKey, undefined)
  wallet.setTagKey(0, bytes32('tags'))
  t.throws(() => wallet.setTagKey(0, bytes32('other')), { code: 'CLIENT_WALLET_INVALID' })
  t.same(wallet.tags(0).tagOf(MEANING), sdk.createTagDictionary(bytes32('tags')).tagOf(MEANING))
})

t.test('a tag key is accepted only from the institution, and for this request', async (t) => {
  const { sealKeys } = sdk.keysFromSeeds(bytes32('sign'), bytes32('seal'))
  const request = {
    subject: bytes32('mia'),
    recipient: bytes32('dev'),
    sealKey: sealKeys.publicKey,
  }
  const operator = signerOf('operator')
  const delivery = await sealTagKey(chain, request, bytes32('tags'), operator)
  t.same(await openTagKey(chain, delivery, sealKeys.secretKey), bytes32('tags'))
  t.ok(isAnswerTo(chain, request, delivery, operator.publicKey))
  t.notOk(isAnswerTo(chain, request, delivery, signerOf('node').publicKey))
  t.notOk(isAnswerTo(chain, { ...request, subject: bytes32('ana') }, delivery, operator.publicKey))
  const withheld = { ...delivery, body: { request, sealed: null } }
  t.notOk(isAnswerTo(chain, request, withheld, operator.publicKey))
})

t.test('a representative gets the tag key and the details while appointed', async (t) => {
  const world = new ChartWorld()
  const parent = world.enroll(2, 'patient', 'parent')
  const subject = world.patient.account
  const request = { subject, recipient: parent.account, sealKey: bytes32('seal parent') }
  const giver = (asked, laterMs = 0n) => tagKeyGiver(world.reader, asked, world.timeMs + laterMs)
  t.equal(giver(request), undefined)

  const appointment = {
    seq: ++world.patient.seq,
    representative: parent.account,
    until: world.timeMs + DAY_MS,
  }
  t.equal(world.call(world.patient, 'guardians', 'appoint', appointment).code, 'OK')
  t.equal(giver(request), 1)
  t.equal(giver({ ...request, sealKey: bytes32('seal thief') }), undefined)
  t.equal(giver(request, DAY_MS), undefined)
  t.same(
    unrestrictedRepresentatives(
      { reader: world.reader, timeMs: world.timeMs, protocol: 3 },
      subject,
    ),
    [parent.account],
  )
  world.grant()
  t.same(world.ask().opened.recipients, [bytes32('seal patient'), request.sealKey])

  world.call(world.institution(2), 'identity', 'suspend', { account: parent.account })
  t.equal(giver(request), undefined)
  t.same(world.ask().opened.recipients, [bytes32('seal patient')])
})
