import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import t from 'tap'
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import * as library from '../../privacy/hpke-browser.ts'
import * as native from '../../privacy/hpke-native.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'

const key = fc.uint8Array({ minLength: 32, maxLength: 32 })
const bytes = fc.uint8Array({ maxLength: 300, size: 'max' })

for (const [name, sender, recipient] of [
  ['the library', native, library],
  ['Node', library, native],
]) {
  t.test(`${name} opens what the other sealed, unless a bit has changed`, async (t) => {
    const property = fc.property(key, bytes, bytes, fc.nat(), async (secret, info, plain, at) => {
      const sealed = await sender.sealBase(sender.publicKeyOf(secret), info, plain)
      const opened = await recipient.openBase(secret, info, sealed)
      sealed[(at >> 3) % sealed.length] ^= 1 << (at & 7)
      return (
        equalBytes(opened, plain) && (await recipient.openBase(secret, info, sealed)) === undefined
      )
    })
    const secret = new Uint8Array(32).fill(7)
    const empty = new Uint8Array(0)
    await fc.assert(property, { seed: 1, numRuns: 40, examples: [[secret, empty, empty, 0]] })
    t.equal(await recipient.sealBase(new Uint8Array(32), empty, empty), undefined, 'small order')
    t.equal(await recipient.openBase(secret, empty, new Uint8Array(48)), undefined, 'small order')
  })
}

const path = corpusPath('vectors/hpke/rfc9180-appendixA.json')

t.test(
  'the keys are those of RFC 9180, A.1.1 and A.2.1',
  { skip: !path && CORPUS_ABSENT },
  async (t) => {
    const vectors = JSON.parse(readFileSync(path, 'utf8')).filter(
      (each) => each.mode === 0 && each.kem_id === 32 && each.aead_id <= 3,
    )
    t.equal(vectors.length, 2)
    for (const vector of vectors) {
      const { skEm, skRm, pkRm, enc } = vector
      t.equal(toHex(native.publicKeyOf(fromHex(skEm))), enc)
      const schedule = native.keySchedule({ id: vector.aead_id, keyBytes: vector.key.length / 2 })
      for (const [secret, point] of [
        [skEm, pkRm],
        [skRm, enc],
      ]) {
        const shared = native.sharedSecret(fromHex(secret), fromHex(point), fromHex(enc + pkRm))
        const { key, nonce } = schedule(shared, fromHex(vector.info))
        t.same([shared, key, nonce].map(toHex), [
          vector.shared_secret,
          vector.key,
          vector.base_nonce,
        ])
      }
    }
  },
)
