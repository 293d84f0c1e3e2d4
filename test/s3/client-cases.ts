// The S3 client against a real server.
import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import { S3Client } from '../../host/s3/client.ts'
import { S3Transport } from '../../host/s3/transport.ts'
import type { Seaweed } from '../outside/seaweed.ts'

const MIB = 1024 * 1024
const keysOf = async (objects) => (await Array.fromAsync(objects)).map(({ key }) => key)

export async function clientCases(t: Test, seaweed: Seaweed): Promise<void> {
  const config = { ...seaweed.config, prefix: 'client' }
  const client = new S3Client(config)

  await t.test('put, get, range, head and delete', async (t) => {
    const key = 'a b/ü+&<?#%.bin'
    const bytes = randomBytes(1000)
    await client.put(key, bytes)
    t.ok(bytes.equals(await client.get(key)))
    t.ok(bytes.subarray(10, 30).equals(await client.range(key, 10, 20)))
    t.ok(bytes.subarray(990).equals(await client.range(key, 990, 20)), 'cut at the end')
    t.equal((await client.range(key, 1000, 20)).length, 0)
    t.match(await client.head(key), { size: 1000 })
    t.strictSame(await keysOf(client.list('a b/')), [key])
    await t.rejects(client.put(key, bytes, { ifAbsent: true }), { code: 'S3_CONFLICT' })
    await client.delete(key)
    await client.delete(key)
    t.equal(await client.head(key), undefined)
    await t.rejects(client.get(key), { code: 'S3_NOT_FOUND' })
    await t.rejects(client.get('../x'), { code: 'S3_SETTINGS_INVALID' })
  })

  await t.test('a listing spans pages, and stays inside its prefix', async (t) => {
    const keys = ['a', 'b', 'c', 'd', 'e'].map((name) => `list/${name}`)
    for (const key of keys) await client.put(key, Buffer.from(key))
    await new S3Client({ ...config, prefix: 'client2' }).put('list/z', Buffer.from('z'))
    t.strictSame(await keysOf(client.list('list/', { pageSize: 2 })), keys)
    t.strictSame(await keysOf(client.list('list/', { after: keys[1], pageSize: 2 })), keys.slice(2))
  })

  await t.test('streams of no, one and several parts', async (t) => {
    for (const size of [0, 100, 8 * MIB, 9 * MIB]) {
      const bytes = randomBytes(size)
      t.equal(await client.upload('stream', [bytes.subarray(0, 7), bytes.subarray(7)]), size)
      t.ok(bytes.equals(Buffer.concat(await Array.fromAsync(client.download('stream')))), `${size}`)
    }
  })

  await t.test('an upload that fails or is abandoned leaves nothing', async (t) => {
    const raw = new S3Transport(config, {})
    const unfinished = async () => {
      const { body } = await raw.send({ method: 'GET', query: { uploads: '' } })
      return [
        ...Buffer.from(body)
          .toString()
          .matchAll(/<Key>(.*?)</g),
      ].map(([, key]) => key)
    }
    function* broken() {
      yield Buffer.alloc(8 * MIB)
      throw new Error('the source failed')
    }
    await t.rejects(client.upload('broken', broken()), /the source failed/)
    t.equal(await client.head('broken'), undefined)
    t.strictSame(await unfinished(), [])
    for (const key of ['client/left/x', 'other/x'])
      await raw.send({ method: 'POST', key, query: { uploads: '' } })
    await client.abortUploads('left/')
    t.strictSame(await unfinished(), ['other/x'])
  })

  await t.test('errors name their cause, and rotated credentials are picked up', async (t) => {
    const missing = new S3Client({ ...config, bucket: 'missing' })
    await t.rejects(missing.head('x'), { code: 'S3_NO_BUCKET' })
    const credentialsFile = join(t.testdir(), 'credentials')
    const right = readFileSync(config.credentialsFile, 'utf8')
    writeFileSync(credentialsFile, `${right.trim()}0`)
    const rotating = new S3Client({ ...config, credentialsFile })
    await t.rejects(rotating.get('list/a'), {
      code: 'S3_DENIED',
      details: { reason: 'SignatureDoesNotMatch' },
    })
    writeFileSync(credentialsFile, right)
    t.equal((await rotating.get('list/a')).length, 6)
    t.equal(await client.isVersioned(), false)
  })
}
