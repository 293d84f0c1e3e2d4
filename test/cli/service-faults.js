// Preloaded into a service. It blocks the start for a while, and signals plant other faults.
import { isMainThread } from 'node:worker_threads'

const block = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)

if (isMainThread) {
  block(Number(process.env.SLOW_START_MS ?? 0))
  process.on('SIGUSR2', () => block(Infinity))
  const threads = []
  process.on('worker', (worker) => threads.push(worker))
  process.on('SIGHUP', () => threads.forEach((worker) => worker.terminate()))
  process.on('SIGALRM', () => {
    for (;;);
  })
}
