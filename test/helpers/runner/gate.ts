// Says which files the gate runs. The committed test/last-full-run chooses the share, so a
// contributor's run and CI's run the same files, and submitting again cannot avoid a failure.
//
// Usage: gate.ts report          names the share, the files that it leaves out and the last full run
//        gate.ts record COMMIT   writes that commit and the next share into test/last-full-run
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { filesOf, ROOT } from './jobs.ts'
import { divideTests, SHARE_COUNT } from './shares.ts'

const LAST_FULL_RUN = join(ROOT, 'test/last-full-run')

/** Lists the files that have passed in an unfinished full run. `.ci/run --all` names and empties it. */
export const PASSED_LIST = process.env['STELE_TEST_PASSED']

const git = (...args) => spawnSync('git', args, { cwd: ROOT, encoding: 'utf8' })

/** Reads the text of test/last-full-run. Shares count from 1. */
export function parseFullRun(text) {
  const [, commit, share] = /^commit ([0-9a-f]{40})\nshare ([1-9]\d*)\n$/.exec(text) ?? []
  if (commit === undefined || Number(share) > SHARE_COUNT) {
    throw new Error(
      `test/last-full-run must have two lines: "commit" with a full hash, and "share" with a number from 1 to ${SHARE_COUNT}`,
    )
  }
  return { commit, share: Number(share) }
}

/** The text of test/last-full-run after `commit` has passed in full, when it named `share` before. */
export const nextFullRun = (commit, share) =>
  `commit ${commit}\nshare ${(share % SHARE_COUNT) + 1}\n`

export const lastFullRun = () => parseFullRun(readFileSync(LAST_FULL_RUN, 'utf8'))

/** The files after the short tier that the gate runs with this share, and those that it leaves out. */
export function gateOf(share) {
  const { core, shares } = divideTests()
  const chosen = new Set([...core, ...shares[share - 1]])
  const files = filesOf('slow')
  return {
    chosen: files.filter((file) => chosen.has(file)),
    leftOut: files.filter((file) => !chosen.has(file)),
  }
}

/** The files after the short tier that the list at `path` does not name. */
export function unpassedFiles(path = PASSED_LIST) {
  if (path === undefined || !existsSync(path))
    throw new Error('no full run is unfinished; begin one with `.ci/run --all`')
  const passed = new Set(readFileSync(path, 'utf8').split('\n'))
  return filesOf('slow').filter((file) => !passed.has(file))
}

/** The files of a value of STELE_TEST_TIER. */
export function filesToRun(name) {
  if (name === 'gate') return gateOf(lastFullRun().share).chosen
  if (name === 'left-out') return gateOf(lastFullRun().share).leftOut
  return name === 'unpassed' ? unpassedFiles() : filesOf(name)
}

function report() {
  const { commit, share } = lastFullRun()
  const { leftOut } = gateOf(share)
  const { status, stdout } = git('rev-list', '--count', `${commit}..HEAD`)
  const age = status === 0 ? `${stdout.trim()} commits old` : 'not in this history'
  console.log(`The gate left out these files, which \`.ci/run --all\` runs:`)
  for (const file of leftOut) console.log(`  ${file}`)
  console.log(`It ran share ${share} of ${SHARE_COUNT}, and left out ${leftOut.length} files.`)
  console.log(`The last full run, of commit ${commit.slice(0, 8)}, is ${age}.`)
}

/** Throws unless every file has passed, and the checkout is still at `commit`, where the run began. */
function record(commit) {
  const unpassed = unpassedFiles()
  if (unpassed.length > 0) throw new Error(`these files have not passed:\n${unpassed.join('\n')}`)
  const changes = git('status', '--porcelain', '--', '.', ':!test/last-full-run').stdout
  if (changes !== '' || git('rev-parse', 'HEAD').stdout.trim() !== commit)
    throw new Error(
      `the checkout changed during the run; commit, and run \`.ci/run --resume\`\n${changes}`,
    )
  writeFileSync(LAST_FULL_RUN, nextFullRun(commit, lastFullRun().share))
  rmSync(PASSED_LIST)
  console.log('Every test file has passed. Commit test/last-full-run, which names the next share.')
}

if (import.meta.main) ({ report, record })[process.argv[2]](process.argv[3])
