// The index of patients' notes across restarts, and after the folder changed behind it.
import { readdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { NoteStore } from '../../../node/charts/note-store.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { SEAL_LIMITS } from '../../../privacy/seal.ts'
import { bytes32 } from '../../helpers/contract-world.ts'
import { testDirectory } from '../../helpers/directory.ts'

const copies = [{ key: bytes32('key'), sealed: new Uint8Array(1600 + SEAL_LIMITS.overheadBytes) }]
const noteOf = (i, sequence = 1) => ({
  body: { account: bytes32(`patient ${i}`), consent: bytes32(`consent ${i}`), sequence, copies },
  signer: bytes32('signer'),
  signature: new Uint8Array(64),
})

t.test('a start reads the notes only if the folder has changed', async (t) => {
  const root = testDirectory(t)
  const folder = join(root, 'notes')
  let store
  async function readsOfStart(index = 'notes.db') {
    store?.index.close()
    store = new NoteStore({ folder, indexPath: join(root, index) }, silentLogger)
    await store.start()
    let reads = 0
    await store.completeIndex(
      () => (reads++, 'doctor'),
      async () => {},
    )
    return reads
  }
  const listed = (...args) => [...store.index.heads(...args)].map(({ consent }) => toHex(consent))
  await readsOfStart()
  await Promise.all(Array.from({ length: 210 }, (_, i) => store.put(noteOf(i), 'doctor')))
  await store.put(noteOf(0, 2), 'doctor')
  await store.delete([...store.index.heads('', { account: noteOf(1).body.account })][0])
  const names = readdirSync(folder).sort()
  const digests = store.index.digests()
  t.equal(await readsOfStart(), 0)
  t.same([listed('', { grantee: 'doctor' }), listed('', { grantee: 'nurse' })], [names, []])
  t.same(listed(names[3], {}, names[6]), names.slice(4, 7))

  // The folder's time has the grain of the kernel's tick.
  await sleep(20)
  renameSync(join(folder, names[0]), join(root, 'aside'))
  writeFileSync(join(folder, `${names[1]}.new`), 'half')
  t.equal(await readsOfStart(), 208)
  t.same([listed(), readdirSync(folder).sort()], [names.slice(1), names.slice(1)])
  t.notSame(store.index.digests(), digests)
  renameSync(join(root, 'aside'), join(folder, names[0]))
  t.equal(await readsOfStart('new.db'), 209)
  t.same([listed(), store.index.digests()], [names, digests])
})
