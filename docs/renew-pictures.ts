/** `npm run docs:pictures`: runs the browser tests that the pictures come from, and renews `docs/images/`. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PICTURES, pngquant, writePictures } from './generate/pictures.ts'

const root = join(import.meta.dirname, '..')

function takeScreenshots(test: string, folder: string): void {
  const env = { ...process.env, STELE_SCREENSHOTS: folder }
  const { status } = spawnSync(process.execPath, [test], { cwd: root, env, stdio: 'inherit' })
  if (status !== 0) throw new Error(`${test} failed, so no picture was changed.`)
}

const screenshots = mkdtempSync(join(tmpdir(), 'stele-pictures-'))
try {
  // A missing tool should show before the tests run.
  pngquant('--version')
  for (const test of new Set(PICTURES.map((each) => each.test))) takeScreenshots(test, screenshots)
  writePictures(screenshots, join(root, 'docs/images'))
  console.log(`Renewed ${PICTURES.length} pictures in docs/images. Look at each before you commit.`)
} catch (error) {
  console.error((error as Error).message)
  process.exitCode = 1
} finally {
  rmSync(screenshots, { recursive: true })
}
