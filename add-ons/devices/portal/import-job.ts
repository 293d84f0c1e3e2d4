/** Previews or imports a file of wearable data, in a worker that ends with the job. */
import { SteleError } from 'stele'
import { flushDevices, openImportDevice } from 'stele/portal'
import type { Batch, ImportDevice, SentPoints } from 'stele/portal'
import { startWorker } from '../../../portal/app/start-worker.ts'
import { text } from '../../../portal/text/add-ons/device-import.ts'
import type { WearableOptions } from '../interop/options.ts'
import type { WearableReport } from '../interop/report.ts'
import type { HospitalAccount } from './shared.ts'

export interface ReadRequest {
  readonly file: File
  readonly options: WearableOptions
  /** Absent for a preview, which sends nothing. */
  readonly device?: Omit<ImportDevice, 'deliver'>
}

export interface ReadResult {
  readonly report: WearableReport
  readonly sent: SentPoints | undefined
}

export type WorkerNews =
  | { readonly percent: number }
  | { readonly batch: Batch }
  | { readonly result: ReadResult }
  | { readonly failure: Pick<SteleError, 'code' | 'message' | 'details'> }

export interface Job {
  readonly file: File
  readonly options: WearableOptions
  readonly signal: AbortSignal
  readonly onPercent: (percent: number) => void
}

/** After an abort it waits for the batch that is under way, so that nothing arrives later. */
async function run(job: Job, device?: ImportDevice): Promise<ReadResult> {
  const { file, signal, onPercent } = job
  const { default: workerUrl } = await import('./import-worker.ts?worker&url')
  signal.throwIfAborted()
  const options = {
    ...job.options,
    localTimeZone: new Intl.DateTimeFormat().resolvedOptions().timeZone,
  }
  const request: ReadRequest = {
    file,
    options,
    ...(device && { device: { secret: device.secret, to: device.to } }),
  }
  const worker = startWorker(workerUrl)
  const { port1: port, port2 } = new MessageChannel()
  let delivery: Promise<unknown> | undefined
  try {
    return await new Promise<ReadResult>((resolve, reject) => {
      signal.addEventListener('abort', () => reject(signal.reason))
      worker.onerror = () => reject(new Error('the worker that reads the file has failed'))
      port.onmessage = ({ data: news }: MessageEvent<WorkerNews>) => {
        if ('percent' in news) onPercent(news.percent)
        else if ('result' in news) resolve(news.result)
        else if ('failure' in news) reject(new SteleError(news.failure))
        else delivery = device!.deliver(news.batch).then(() => port.postMessage('next'), reject)
      }
      worker.postMessage(request, [port2])
    })
  } finally {
    worker.terminate()
    port.onmessage = null
    port.close()
    await delivery
  }
}

export const previewFile = async (job: Job): Promise<WearableReport> => (await run(job)).report

/** Resolves once the readings are in the chart. Safe to repeat. */
export async function importFile({ client, at }: HospitalAccount, job: Job): Promise<SentPoints> {
  const { sent } = await run(job, await openImportDevice(client, at, text.deviceLabel))
  await flushDevices(client, at)
  return sent!
}
