/**
 * Loads a bulk export of any size from files, on all cores (docs/staff/first-load.md).
 *
 * The files are sorted into parts, each of which is usually one patient's resources. A line is one
 * resource.
 */
import { mkdir, readFile, rm } from 'node:fs/promises'
import { availableParallelism } from 'node:os'
import { extname, join } from 'node:path'
import { writeWhole } from '../../host/durable-file.ts'
import { listInputFiles, type ListedFile } from '../../host/input-files.ts'
import type { InputFile } from '../../interop/fhir/import/input.ts'
import { Thread } from '../../host/thread.ts'
import { WarningList, type WarningGroup } from '../../interop/fhir/import/warnings.ts'
import { toHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import { sha256Hex } from '../../primitives/hash.ts'
import { flushIndex } from '../ingest/flush-index.ts'
import type { Institution } from '../core/institution.ts'
import { canPack } from '../charts/stored-chart.ts'
import { readPart, sortFiles, type Origin } from './plan-part.ts'
import { SortedExport } from './sorted-export.ts'
import { storeParts, type Checkpoint, type Counts, type Progress } from './store-parts.ts'
import type { Skipped, Storer, StoreSettings } from './store-thread.ts'

/** How many parts one thread stores at a time. */
const LANES_PER_THREAD = 16
/** A thread takes about as long to start as this many resources take to store. */
const LINES_PER_THREAD = 1000

export interface LoadOptions extends Omit<StoreSettings, 'receivedMs'> {
  /** The folder for the checkpoint. */
  readonly stateDirectory: string
  readonly threads?: number | undefined
  /** Called with the bytes of the files that have been read. */
  readonly onRead: (bytes: number, total: number) => void
  readonly onProgress: (progress: Progress) => void
  readonly onSkipped: (skipped: Skipped) => void
  /** Called for each part that had resources which their chart has from another source. */
  readonly onDoubled?: () => void
}

/**
 * Sorts the files by patient, and stores them from the last checkpoint on. The counts include
 * earlier, interrupted runs. The warnings are of this run.
 */
export async function firstLoad(
  institution: Institution,
  paths: readonly string[],
  {
    stateDirectory,
    threads: threadsMax = availableParallelism(),
    onRead,
    onProgress,
    onSkipped,
    onDoubled,
    ...settings
  }: LoadOptions,
): Promise<{ readonly counts: Counts; readonly warningGroups: WarningGroup[] }> {
  const { client, custodian, member } = institution
  // Reading the files may take an hour, so check first that the node and the custodian are ready.
  // Each call throws if not: `canPack` does so because of `isRequired`. Their results are not
  // needed.
  await canPack(client, { isRequired: true })
  await custodian.tagKey(client.signer().id)
  const receivedMs = client.nowMs()
  await mkdir(stateDirectory, { recursive: true, mode: 0o700 })
  const files = await listInputFiles(paths)

  const sorted = new SortedExport<Origin>()
  const warnings = new WarningList()
  const threads: Thread<Storer>[] = []
  try {
    await sortFiles(withReadProgress(files, onRead), sorted, warnings.add)
    const size = await sorted.finish()
    // The checkpoint is named by a hash of the job, so that only the same load resumes from it.
    const job = [toHex(client.chain.id), member, settings.source, settings.labelling, size]
    const path = join(stateDirectory, `${sha256Hex(Buffer.from(JSON.stringify(job)))}.json`)
    const module = new URL(`./store-thread${extname(import.meta.filename)}`, import.meta.url)
    while (threads.length < Math.min(threadsMax, size.lines / LINES_PER_THREAD))
      threads.push(new Thread(module, { ...settings, receivedMs }))
    const counts = await storeParts(institution, {
      sorted,
      size,
      onProgress,
      lanesMax: LANES_PER_THREAD * threads.length,
      saved: await readCheckpoint(path),
      save: (checkpoint) => writeWhole(path, Buffer.from(JSON.stringify(checkpoint))),
      async store(part) {
        const idlest = threads.reduce((best, each) => (each.load < best.load ? each : best))
        const outcome = await idlest.call('store', readPart(sorted, part))
        for (const each of outcome.warnings) warnings.add(each)
        for (const each of outcome.skipped) onSkipped(each)
        if (outcome.counts['doubled']) onDoubled?.()
        return outcome.counts
      },
    })
    for (const message of await flushIndex(custodian)) warnings.add({ kind: 'write', message })
    await rm(path, { force: true })
    return { counts, warningGroups: warnings.groups() }
  } finally {
    await Promise.all([sorted, ...threads].map((each) => each.close()))
  }
}

/** Wraps the files, so that reading them reports the bytes so far. */
function withReadProgress(
  files: readonly ListedFile[],
  onRead: LoadOptions['onRead'],
): InputFile[] {
  const total = files.reduce((sum, { size = Infinity }) => sum + size, 0)
  let read = 0
  return files.map((file) => ({
    ...file,
    async *open() {
      for await (const chunk of file.open()) {
        yield chunk
        read += chunk.length
        onRead(read, total)
      }
    },
  }))
}

async function readCheckpoint(path: string): Promise<Checkpoint | undefined> {
  try {
    return JSON.parse(await readFile(path, 'utf8')) as Checkpoint
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return undefined
    throw error
  }
}
