/** Goal: a batch is accepted exactly when each signature in it is valid. Method: batches of many sizes and keys, with one byte altered anywhere; the published edge cases are in test/primitives/signature.medium.test.ts. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { allValid } from '../../../node/signatures/batch.ts'
import { packItems } from '../../../node/signatures/packing.ts'
import { createSigner } from '../../../primitives/signature.ts'
import type { SignatureItem } from '../../../primitives/signature.ts'

/** Signatures over messages of 0 to 299 bytes by `keys` signers in turn. */
function signed(count: number, keys: number): SignatureItem[] {
  const signers = Array.from({ length: keys }, (_, i) => createSigner(new Uint8Array(32).fill(i + 1)))
  return Array.from({ length: count }, (_, i) => {
    const { publicKey, sign } = signers[i % keys]!
    const message = new Uint8Array((i * 37) % 300).fill(i)
    return { publicKey, message, signature: sign(message) }
  })
}

t.test('good signatures are accepted together, whatever their number and keys', async (t) => {
  for (const [count, keys] of [[1, 1], [2, 1], [16, 16], [200, 3], [512, 512]] as const) t.ok(allValid(packItems(signed(count, keys)), count), `${count} of ${keys} keys`)
})

t.test('one altered bit anywhere spoils a batch, and the next one is judged afresh', async (t) => {
  const items = signed(24, 4)
  for (let i = 0; i < items.length; i++) {
    for (const part of ['publicKey', 'message', 'signature'] as const) {
      const bytes = Uint8Array.from(items[i]![part])
      if (bytes.length === 0) continue
      bytes[(i * 7) % bytes.length]! ^= 1 << (i % 8)
      t.notOk(allValid(packItems(items.with(i, { ...items[i]!, [part]: bytes })), items.length), `${part} of ${i}`)
    }
  }
  t.ok(allValid(packItems(items), items.length))
})

t.test('two signatures that are wrong by the same amount in opposite directions do not cancel out', async (t) => {
  const [a, b] = signed(2, 1) as [SignatureItem, SignatureItem]
  const moved = ({ signature, ...rest }: SignatureItem, by: number): SignatureItem => ({ ...rest, signature: signature.map((byte, i) => (i === 32 ? byte + by : byte)) })
  t.ok(a.signature[32]! < 255 && b.signature[32]! > 0, 'no carry, so that the sum of both S stays the same')
  t.notOk(allValid(packItems([moved(a, 1), moved(b, -1)]), 2))
})

t.test('the module can do nothing but reckon: it imports nothing', async (t) => {
  const module = new WebAssembly.Module(readFileSync(new URL('../../../node/signatures/ed25519-batch/ed25519-batch.wasm', import.meta.url)))
  t.same(WebAssembly.Module.imports(module), [])
})
