// Checks the encrypted stream of a backup: what goes in comes out, and nothing else does.
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import * as fc from 'fast-check'
import t from 'tap'
import { ContentCheck } from '../../../node/backup/check.ts'
import { fileItems } from '../../../node/backup/file-source.ts'
import { itemSchema, type Item } from '../../../node/backup/format.ts'
import { readParts, writeParts } from '../../../node/backup/parts.ts'
import type { BackupStorage } from '../../../node/backup/backup-storage.ts'
import { encode } from '../../../primitives/codec.ts'

const DAMAGED = { code: 'BACKUP_DAMAGED' }
const key = randomBytes(32)
const chunk = (value: Uint8Array): Item => ({ kind: 'chunk', value })

async function written(items: Item[]) {
  const files = new Map<string, Uint8Array>()
  const place = {
    put: async (name, bytes) => void files.set(name, bytes),
    get: async (name) => files.get(name),
  } as BackupStorage
  await writeParts(place, key, ReadableStream.from(items), () => {})
  return { files, read: (by = key) => Array.fromAsync(readParts(place, by, () => {})) }
}

t.test('any changed bit, cut or addition is noticed', async (t) => {
  const chunks = fc.array(fc.uint8Array({ maxLength: 40 }), { maxLength: 4 })
  const property = fc.property(chunks, fc.nat(), fc.nat(7), async (values, place, bit) => {
    const { files, read } = await written(values.map(chunk))
    assert.deepEqual(await read(), values.map(chunk))
    const whole = files.get('000001.part')!
    const at = place % whole.length
    const flipped = whole.map((byte, i) => (i === at ? byte ^ (1 << bit) : byte))
    for (const bad of [flipped, whole.subarray(0, at), Buffer.concat([whole, Buffer.of(bit)])]) {
      files.set('000001.part', bad)
      await assert.rejects(read(), DAMAGED)
    }
  })
  await t.resolves(fc.assert(property, { seed: 28, numRuns: 300 }))
})

t.test('parts that are missing, swapped or under another key are noticed', async (t) => {
  const { files, read } = await written(Array(33).fill(chunk(new Uint8Array(2 ** 20))))
  t.equal(files.size, 3)
  t.equal((await read()).length, 33)
  await t.rejects(read(randomBytes(32)), DAMAGED)
  const last = files.get('000003.part')!
  files.delete('000003.part')
  await t.rejects(read(), { ...DAMAGED, details: { file: '000003.part' } })
  files.set('000002.part', last)
  await t.rejects(read(), { ...DAMAGED, details: { file: '000002.part' } })
})

t.test('no item can name a path outside the folder, a ledger or a store of keys', async (t) => {
  const item = (path: string) => encode(itemSchema, [...fileItems(path, new Uint8Array())][0]!)
  t.ok(item('gateway/invitations/check'))
  const stores = ['data/ledger/a', 'data/shares/a', 'data/mailbox/a', 'custodian/keys/check']
  for (const path of ['../a', '/etc/a', 'gateway/../../a', 'config.yaml', 'node.json', ...stores])
    t.throws(() => item(path), path)
})

t.test('a blob must match its id, and the ledger must reach the certified height', async (t) => {
  const check = new ContentCheck()
  const manifest = { height: 1, base: { index: 0, height: 0 } }
  check.take({ kind: 'manifest', value: Buffer.from(JSON.stringify(manifest)) })
  check.take(chunk(randomBytes(100)))
  t.throws(() => check.take({ kind: 'blob', value: randomBytes(32) }), DAMAGED)
  t.throws(() => check.finish(), DAMAGED)
})
