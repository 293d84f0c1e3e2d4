/** Judges a document's files in a thread of their own, with its own PDF reader, while the caller goes on. */
import { once } from 'node:events'
import { extname } from 'node:path'
import { Worker } from 'node:worker_threads'
import { optionsOf, type Labeller } from './labeller.ts'
import { joinVerdicts, type Verdict } from './verdict.ts'

const TYPE = 'DocumentReference'
const UNREADABLE = { content: [{ attachment: { contentType: 'image/png', data: 'AAAA' } }] }

/** Returns a labeller for this document alone. Files that take too long count as unreadable. */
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
