import { setTimeout as sleep } from 'node:timers/promises'
import { explain } from '../support/output.ts'
import { Progress } from './progress.ts'
import { sayDuration } from './words.ts'

/** How long an interrupted story may take to notice, ms. */
const END_MS_MAX = 15_000

/** The processes of a demo, and their temporary folder. */
export interface DemoNetwork {
  stop(): Promise<void>
  removeFolder(): void
}

/** A story told on a stage of real processes. */
export interface Performance<Stage> {
  /** `interrupted` resolves at the first signal. */
  readonly tell: (stage: Stage, progress: Progress, interrupted: Promise<void>) => Promise<void>
  /** True while the story itself waits for the interruption and goes on after it. */
  readonly awaitsInterruption?: () => boolean
  /** Ends what the story runs beside the stage. */
  readonly end?: () => void
}

/** Tells the story to its end or to a signal, stops all processes and removes their folder. Returns the exit code: 0 told, 1 failed, 130 interrupted. */
export async function perform<Stage extends DemoNetwork>(stage: Stage, { tell, awaitsInterruption = () => false, end = () => {} }: Performance<Stage>): Promise<number> {
  const startedMs = performance.now()
  const progress = new Progress(process.stdout)
  const interruption = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => interruption.abort()) // A second signal changes nothing: leaving at once would leave processes behind.
  process.on('SIGUSR1', () => {}) // No debugger, also in the examples, which start without the launcher.
  // The launcher exits at once when the output is closed (`stele demo | head`), which would leave the nodes running.
  process.stdout.removeAllListeners('error').on('error', () => interruption.abort())
  const interrupted = new Promise<void>((resolve) => interruption.signal.addEventListener('abort', () => resolve()))
  const told = tell(stage, progress, interrupted).then(() => 'told' as const)
  try {
    const outcome = await Promise.race([told, interrupted.then(() => (awaitsInterruption() ? told : 'interrupted' as const))])
    if (outcome === 'interrupted') {
      process.stderr.write('\ninterrupted; stopping everything\n')
      return 130
    }
    process.stdout.write(`\n${progress.summary()}\n\nthe whole demo took ${sayDuration(performance.now() - startedMs)}\n`)
    return 0
  } catch (error) {
    process.stderr.write(`\nthe demo failed: ${explain(error)}\n`)
    return 1
  } finally {
    end()
    await stage.stop()
    // How the story ended was told above. Everybody it talks to is gone, so it ends soon; only then nothing writes into the folder any more.
    await Promise.race([told.catch(() => undefined), sleep(END_MS_MAX)])
    stage.removeFolder()
  }
}
