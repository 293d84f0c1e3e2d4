// A snapshot of version 2 is made, downloaded and installed within a fixed heap. The full size has
// more parts than a manifest of version 1 can list.
import { execFile } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import t from 'tap'
import { toHex } from '../../../primitives/bytes.ts'
import { openDatabase } from '../../../state/db/database.ts'
import { SNAPSHOT_LIMITS } from '../../../state/snapshot/format.ts'
import { openWorldState } from '../../../state/world/world-state.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { CHAIN, largeState, ROWS_PER_PATIENT } from './large-state.ts'

const { chunkBytes: USUAL_PART, chunksMax, partsPerPage } = SNAPSHOT_LIMITS
const TIMEOUT = { timeout: 3_600_000 }
t.setTimeout(4 * TIMEOUT.timeout)

const CASES = bySize({
  usual: [{ patients: 250, chunkBytes: 1, moreThan: partsPerPage }],
  full: [
    { patients: 8_000, chunkBytes: 1, moreThan: chunksMax / 4 },
    { patients: 32_000, chunkBytes: 1, moreThan: chunksMax },
    { patients: 80_000, chunkBytes: USUAL_PART, moreThan: 256 },
    { patients: 320_000, chunkBytes: USUAL_PART, moreThan: 1024 },
  ],
})

async function runStep(...args) {
  const program = join(import.meta.dirname, 'transfer.ts')
  const command = ['--max-old-space-size=128', program, ...args]
  const { stdout } = await promisify(execFile)(process.execPath, command)
  return JSON.parse(stdout)
}

for (const { patients, chunkBytes, moreThan } of CASES) {
  t.test(`more than ${moreThan} parts are made and installed`, TIMEOUT, async (t) => {
    const directory = testDirectory(t)
    const state = await largeState(directory, patients)
    const root = toHex(state.world.root)
    await state.close()

    const made = await runStep('make', directory, String(chunkBytes))
    const { manifest, bytes } = await state.folder.manifest(1)
    t.ok(manifest.parts > moreThan, `${manifest.parts} parts of ${manifest.bytes} bytes`)
    t.ok(bytes.length < 1024 + 40 * manifest.pages.length, `a manifest of ${bytes.length} bytes`)
    t.comment(`making: ${JSON.stringify(made.cost)}`)
    const files = readdirSync(join(state.folder.of(1), '000000')).length
    t.equal(files, Math.min(manifest.parts, partsPerPage) + 1, 'a folder holds one page')

    const installed = await runStep('install', directory)
    t.comment(`installing: ${JSON.stringify(installed.cost)}`)
    t.equal(installed.root, root)
    const copy = openWorldState(await openDatabase(join(directory, 'installed')), { chain: CHAIN })
    t.has(await copy.verifyAll(), { values: patients * ROWS_PER_PATIENT })
    await copy.close()
  })
}
