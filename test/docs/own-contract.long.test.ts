// Follows docs/contributors/own-contract.md in a copy of the sources: saves the page's files, types
// its commands, and compares the output. The copy shares the checkout's node_modules.
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import t from 'tap'
import { ROOMS, ROOT } from '../../docs/generate/sources.ts'
import '../helpers/home.ts'
import { openReader } from './guides/follow.ts'
import { blocksOf, filesToSave } from './guides/pages.ts'
import { inBackground } from './guides/shell.ts'

const SLOW = { timeout: 280_000 }
t.setTimeout(290_000)

const PAGE = 'contributors/own-contract.md'
const COPIED = [...ROOMS, 'scripts', 'package.json', 'tsconfig.json', 'LICENSE']

t.test('the contract of the page takes a call on a running node', SLOW, async (t) => {
  const fork = mkdtempSync(join(tmpdir(), 'stele-fork-'))
  t.teardown(() => rmSync(fork, { recursive: true }))
  for (const path of COPIED) cpSync(new URL(path, ROOT), join(fork, path), { recursive: true })
  symlinkSync(new URL('node_modules', ROOT), join(fork, 'node_modules'))
  for (const [path, text] of filesToSave(readFileSync(new URL(`docs/${PAGE}`, ROOT), 'utf8'))) {
    mkdirSync(dirname(join(fork, path)), { recursive: true })
    writeFileSync(join(fork, path), text)
  }

  // No later run has this folder, so compiled code would be kept in vain.
  const reader = openReader(
    fork,
    {},
    { NODE_DISABLE_COMPILE_CACHE: '1', STELE_NODE_FLAGS: '--max-opt=1' },
  )
  try {
    await reader.follow(t, {
      page: PAGE,
      around: { 'stele dev': (command) => inBackground(command, '^ready') },
      shows: [new RegExp(`^${blocksOf(PAGE, 'text')[0]}$`, 'm')],
    })
  } finally {
    await reader.close()
  }
})
