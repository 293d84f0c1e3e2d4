/** Labels a document's attachments in a worker thread, so that reading a PDF does not block the caller. */
import { once } from 'node:events'
import { extname } from 'node:path'
import { Worker } from 'node:worker_threads'
import { optionsOf, type Labeller } from './labeller.ts'
import { joinVerdicts, type Verdict } from './verdict.ts'

const TYPE = 'DocumentReference'
/** A document with an unreadable file, whose verdict stands in after a timeout. */
const UNREADABLE = { content: [{ attachment: { contentType: 'image/png', data: 'AAAA' } }] }

/**
 * Judges a document, and returns a labeller for it alone that reuses the verdict on its
 * attachments. Files that take longer than `waitMs` count as unreadable.
 */
export async function judgeInThread(
  labeller: Labeller,
  document: object,
  waitMs = 45_000,
): Promise<Labeller> {
  const module = new URL(`./document-worker${extname(import.meta.filename)}`, import.meta.url)
  const worker = new Worker(module, {
    execArgv: [],
    workerData: { type: TYPE, document, labelling: optionsOf(labeller) },
  })
  const signal = AbortSignal.timeout(waitMs)
  const verdict = await once(worker, 'message', { signal })
    .then(
      ([answer]) => answer as Verdict,
      (error: unknown) => {
        if (!signal.aborted) throw error
        return labeller.judge(TYPE, UNREADABLE)
      },
    )
    .finally(() => worker.on('error', ({ name }: Error) => process.emitWarning(name)).terminate())
  return {
    ...labeller,
    judge: (type, { content: _judged, ...rest }) =>
      joinVerdicts(verdict, labeller.judge(type, rest)),
  }
}
