// The batches in which a leaving member's gateway passes its patients' data to the successor's.
import { randomBytes } from 'node:crypto'
import * as fc from 'fast-check'
import t from 'tap'
import { openBatch, sealBatch } from '../../gateway/portal/parcels/parcel.ts'
import { createSealKeyPair } from '../../privacy/seal.ts'

const seed = Number(process.env.STELE_TEST_SEED ?? 1)
const BAD = { code: 'GATEWAY_BAD_REQUEST' }
const ID = 'ab'.repeat(32)
const CONTEXT = { chain: new Uint8Array(32), proposal: ID }
const newKeys = () => createSealKeyPair({ bytes: (length) => new Uint8Array(randomBytes(length)) })
const keys = newKeys()
const parcelOf = ({ name = 'Odo', address = 'ada@mail.example' } = {}) => ({
  account: ID,
  own: {
    mail: { id: 'id', mailbox: { address, language: 'es', portal: 2 }, chosenMs: 1, key: ID },
    formerAddresses: [],
    names: [{ helper: ID, name }],
  },
  family: { appointments: [], helpers: [] },
})
const pass = async (parcels) =>
  openBatch(CONTEXT, keys, await sealBatch(CONTEXT, keys.publicKey, parcels))

t.test('a batch opens only with its key, for its proposal, and unaltered', async (t) => {
  const sealed = await sealBatch(CONTEXT, keys.publicKey, [parcelOf()])
  await t.rejects(openBatch(CONTEXT, newKeys(), sealed), BAD)
  await t.rejects(openBatch({ ...CONTEXT, proposal: 'cd'.repeat(32) }, keys, sealed), BAD)
  for (const damaged of ['', '!', sealed.slice(4)])
    await t.rejects(openBatch(CONTEXT, keys, damaged), BAD)
  const keepsNames = fc.property(fc.string({ unit: 'grapheme' }), async (name) => {
    const [{ own }] = await pass([parcelOf({ name })])
    return own.names[0].name === name
  })
  await t.resolves(fc.assert(keepsNames, { seed, numRuns: 30 }))
})

t.test('it carries nothing but the known fields in their forms', async (t) => {
  const parcel = parcelOf()
  t.strictSame(await pass([{ ...parcel, own: { ...parcel.own, more: 1 } }]), [parcel])
  await t.rejects(pass([parcelOf({ address: 'ada@mail.example\r\nBcc: x@mail.example' })]), BAD)
  const refusesOthers = fc.property(fc.jsonValue(), (own) =>
    pass([{ ...parcel, own }]).then(
      () => false,
      ({ code }) => code === BAD.code,
    ),
  )
  await t.resolves(fc.assert(refusesOthers, { seed, numRuns: 50 }))
})
