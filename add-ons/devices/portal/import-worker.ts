/** Reads one file of wearable data and signs its batches, away from the page (ADR 0215). */
import { errorCode, importSender, type Batch } from 'stele/portal'
import type { Progress } from '../interop/input.ts'
import { reportWearableFile } from '../interop/read.ts'
import type { ReadRequest, ReadResult, WorkerNews } from './import-job.ts'

async function read(
  { file, options, device }: ReadRequest,
  port: MessagePort,
): Promise<ReadResult> {
  const tell = (news: WorkerNews): void => port.postMessage(news)
  let toldPercent = 0
  const onProgress = ({ readBytes, totalBytes }: Progress): void => {
    const percent = Math.floor((100 * readBytes) / (totalBytes ?? Infinity))
    if (percent > toldPercent) tell({ percent: (toldPercent = percent) })
  }
  // Reading waits until the page has delivered a batch, so batches cannot pile up in memory.
  const deliver = (batch: Batch): Promise<unknown> =>
    new Promise((resolve) => {
      port.onmessage = resolve
      tell({ batch })
    })
  const sender = device && importSender({ ...device, deliver })
  const report = await reportWearableFile(file, { ...options, onProgress }, (points) =>
    sender?.add(points),
  )
  return { report, sent: await sender?.finish() }
}

function failureOf(error: unknown): WorkerNews {
  const { details = {} } = error as { details?: Record<string, unknown> }
  return {
    failure: { code: errorCode(error) ?? 'INPUT_UNREADABLE', message: String(error), details },
  }
}

addEventListener('message', ({ data, ports: [port] }: MessageEvent<ReadRequest>) => {
  void read(data, port!)
    .then((result): WorkerNews => ({ result }), failureOf)
    .then((news) => port!.postMessage(news))
})
