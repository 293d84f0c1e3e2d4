// Blobs that arrive one by one end in few objects, and every tool still finds them there.
import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { S3Client } from '../../host/s3/client.ts'
import { blobItems } from '../../node/backup/blob-source.ts'
import { checkVault, openVault as openToVerify } from '../../node/verify/vault.ts'
import { toHex } from '../../primitives/bytes.ts'
import { putSmallBlob } from '../../vault/blobs/put-small-blob.ts'
import { moveVault } from '../../vault/s3/move.ts'
import { claimPlace } from '../../vault/s3/placement.ts'
import { bySize } from '../helpers/runner/size.ts'
import { listed, openVault, PARTS } from '../vault/driver-cases.ts'
import { makeBlob } from '../vault/fixtures.ts'

export async function groupCase(t, { directory: data, ...rest }) {
  const place = { ...rest, directory: join(data, 'vault') }
  const { groups, each, bytes } = bySize({
    usual: { groups: 2, each: 13, bytes: 290_000 },
    full: { groups: 8, each: 256, bytes: 2_000 },
  })
  const client = new S3Client(place.s3)
  const keys = (prefix) => Array.fromAsync(client.list(prefix), ({ key }) => key)
  const blobs = Array.from({ length: groups * each + 2 }, () => makeBlob(0, bytes)).sort((a, b) =>
    Buffer.compare(a.ref.blob, b.ref.blob),
  )
  const first = await openVault(t, place)
  for (const { chunks } of blobs) await putSmallBlob(first, chunks[0])
  t.same(
    await listed(first),
    blobs.map(({ ref }) => toHex(ref.blob)),
  )
  const began = performance.now()
  await first.tidy()
  const grouped = performance.now()
  t.same([(await keys('groups/')).length, (await keys('blobs/')).length], [groups, 2])

  const erased = blobs.shift()
  t.equal(await first.delete(erased.ref.blob), true)
  t.comment(
    `${groups * each} blobs grouped in ${Math.round(grouped - began)} ms, one erased in ${Math.round(performance.now() - grouped)} ms`,
  )
  const all = Buffer.concat(await Promise.all((await keys('')).map((key) => client.get(key))))
  t.same(
    [erased.ref.blob, erased.chunks[0], blobs[0].chunks[0]].map((part) =>
      all.includes(part.subarray(0, 32)),
    ),
    [false, false, true],
  )
  const names = blobs.map(({ ref }) => toHex(ref.blob))
  const items = await Array.fromAsync(blobItems(place, assert.fail))
  t.same(
    items.filter(({ kind }) => kind === 'blob').map(({ value }) => toHex(value)),
    names,
    'a backup',
  )
  await first.stop()

  rmSync(data, { recursive: true })
  const successor = { ...place, owner: 'node 5' }
  await claimPlace(successor, PARTS)
  const journal = { find: assert.fail, progress() {} }
  t.match(await checkVault(data, await openToVerify(data, successor, journal), journal), {
    blobs: names.length,
  })
  await client.delete((await keys('groups/')).at(-1))
  const { has } = await openToVerify(data, successor, journal)
  const left = names.slice(each - 1)
  t.same(
    names.filter((name) => has(Buffer.from(name, 'hex'))),
    left,
    'verify sees that a group is lost',
  )

  t.match(await moveVault(successor, { to: 'disk', deleteSource: true }, PARTS), {
    copied: left.length,
  })
  t.same(await keys(''), ['stele-vault'])
  t.same(await listed(await openVault(t, { ...successor, driver: 'disk' })), left)
}
