// Goal: what goes into the scratch store comes back the same, and no file shows it.
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'
import * as fc from 'fast-check'
import t from 'tap'
import { ScratchStore } from '../../host/scratch-store.ts'

t.test('any parts are read back in any order, from memory and from disk', async (t) => {
  const parts = fc.array(fc.uint8Array({ maxLength: 150, size: 'max' }), { maxLength: 30 })
  const property = fc.property(parts, (list) => {
    const store = new ScratchStore(100)
    const stored = list.map((bytes) => ({ bytes, position: store.append(bytes) }))
    const isSame = [...stored.toReversed(), ...stored].every(
      ({ bytes, position }) => Buffer.compare(store.read(position, bytes.length), bytes) === 0,
    )
    store.close()
    return isSame
  })
  await t.resolves(fc.assert(property, { seed: 3, numRuns: 100 }))
})

t.test(
  'the file has no name and no plaintext',
  { skip: process.platform !== 'linux' },
  async (t) => {
    const dir = t.testdir()
    const before = process.env['TMPDIR']
    t.teardown(
      () =>
        void (before === undefined
          ? delete process.env['TMPDIR']
          : (process.env['TMPDIR'] = before)),
    )
    process.env['TMPDIR'] = dir
    const store = new ScratchStore(4)
    store.append(Buffer.from('Nora Aldous'))
    t.same(readdirSync(dir), [])
    // One descriptor is that of the listing itself, which is closed by now.
    const open = readdirSync('/proc/self/fd').map((name) => `/proc/self/fd/${name}`)
    const path = open.filter(existsSync).find((each) => readlinkSync(each).startsWith(dir))!
    t.equal(readFileSync(path).length, 11)
    t.notMatch(readFileSync(path, 'latin1'), /Aldous/)
    store.close()

    process.env['TMPDIR'] = `${dir}/absent`
    t.throws(() => new ScratchStore(4).append(Buffer.alloc(9)), { code: 'OUTPUT_UNWRITABLE' })
  },
)
