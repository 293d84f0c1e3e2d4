/** Reads a listed file of wearable data, and shows the progress of a large one. */
import { openAsBlob } from 'node:fs'
import { say, table } from '../../../cli/support/output.ts'
import type { ListedFile } from '../../../host/input-files.ts'
import type { Point } from '../../../primitives/terminology/measures.ts'
import type { Progress } from '../interop/input.ts'
import type { WearableOptions } from '../interop/options.ts'
import type { WearableReport } from '../interop/report.ts'

export const FILES_HELP =
  "Apple's export.zip, Fitbit's archive or CSV, a LibreView or Dexcom Clarity CSV, Open mHealth JSON, folders, or - for standard input"

const MB = 1_000_000
const STEP_BYTES_MIN = 50 * MB
const STEPS_MAX = 20

/** `verb` starts each line of progress, as in "checking". */
export async function readListedFile(
  file: ListedFile,
  options: WearableOptions,
  verb: string,
  onPoints?: (points: Point[]) => unknown,
): Promise<WearableReport> {
  const { reportWearableFile } = await import('../interop/read.ts')
  let shownBytes = 0
  const onProgress = ({ readBytes, totalBytes }: Progress): void => {
    if (readBytes - shownBytes < Math.max(STEP_BYTES_MIN, (totalBytes ?? 0) / STEPS_MAX)) return
    shownBytes = readBytes
    const total = totalBytes === undefined ? '' : ` of ${Math.round(totalBytes / MB)}`
    say(table([[`${verb} ${file.name}: ${Math.round(readBytes / MB)}${total} MB`]]))
  }
  const blob = file.size === undefined ? undefined : (): Promise<Blob> => openAsBlob(file.name)
  return reportWearableFile({ ...file, blob }, { ...options, onProgress }, onPoints)
}
