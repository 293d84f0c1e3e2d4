// Runs some test files in one process. It starts plain `node`, because the hooks that tap loads for
// coverage and mocks cost half a second per process.
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { keepFailures, keepLogs } from './evidence.ts'
import { MALLOC_SETTINGS, TEST_FILE_FLAGS } from './heap.ts'
import { fitsLowPriority, fitsMemory, ROOT } from './jobs.ts'
import { newScratchFolder } from './scratch.ts'
import { hangLimitMsOf } from './times.ts'

/** The networks decide how long a run takes, and a busy neighbour delays each of their messages. */
const LOW_PRIORITY = ['nice', '-n', '10']
/** A file at that priority may take this many times longer before it counts as hung. */
const LOW_PRIORITY_PATIENCE = 3
/** Holds what the processes of this run prepare once for all of them. */
const RUN_FOLDER = mkdtempSync(join(tmpdir(), 'stele-run-'))
/** The scratch folders of the processes that run now. */
const scratches = new Set()
const remove = (folder) => rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
process.once('exit', () => [RUN_FOLDER, ...scratches].forEach(remove))

/**
 * Runs `files` as a subtest of `t`, and returns whether they have passed. `id` names the process
 * within the run. It appends its figures to the file `times`, and fills the folder `evidence` if it fails.
 */
export async function runJob(t, files, { id, ports, times, evidence }) {
  const name = files.length === 1 ? files[0] : `${files[0]} and ${files.length - 1} more`
  const node = [
    ...(fitsLowPriority(files) ? LOW_PRIORITY : []),
    process.execPath,
    ...TEST_FILE_FLAGS,
    `--import=${join(ROOT, 'test/helpers/without-domains.ts')}`,
  ]
  const patience = fitsLowPriority(files) ? LOW_PRIORITY_PATIENCE : 1
  const limits = files.map((file) => patience * hangLimitMsOf(file))
  const scratch = newScratchFolder({ fitsMemory: fitsMemory(files) })
  scratches.add(scratch.path)
  const env = {
    GLIBC_TUNABLES: MALLOC_SETTINGS,
    ...process.env,
    ...(scratch.isInMemory && { STELE_TEST_SCRATCH: scratch.path }),
    TMPDIR: scratch.path,
    NODE_COMPILE_CACHE: join(ROOT, 'node_modules/.cache/compiled'),
    STELE_DEV_PORTS: ports,
    STELE_TEST_EVIDENCE: evidence,
    STELE_TEST_LIMITS_MS: limits.join(),
    STELE_TEST_RUN_FOLDER: RUN_FOLDER,
    STELE_TEST_TIMES: times,
  }
  // `env -u`: tap adds its hooks to the environment of every process it starts.
  const args = ['-u', 'NODE_OPTIONS', ...node, 'test/helpers/several.ts', id, ...files]
  // A pipe would stay open for as long as a service outlives the process.
  const stderrFile = join(RUN_FOLDER, `${id}.stderr`)
  const stdio = [0, 'pipe', openSync(stderrFile, 'a')]
  const options = { cwd: ROOT, env, stdio, buffered: true, timeout: limits[0], at: null, stack: '' }
  const running = t.spawn('env', args, options, name)
  const failures = []
  running.subtest.parser.on('fail', (result) => failures.push(result))
  const { ok } = await running
  closeSync(stdio[2])
  const stderr = readFileSync(stderrFile, 'utf8')
  process.stderr.write(stderr)
  if (!ok) {
    const { exitCode, signal } = running.subtest.options
    // A process that was killed has not kept its logs, nor removed them.
    if (!existsSync(evidence)) keepLogs(evidence, [scratch.path], files[0])
    keepFailures(evidence, failures, { name: `${name}, ended by ${signal ?? exitCode}`, stderr })
  }
  scratches.delete(scratch.path)
  remove(scratch.path)
  return ok
}
