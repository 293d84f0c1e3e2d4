/** The thread that `judgeInThread` starts. It judges one document, and ends. */
import { parentPort, workerData } from 'node:worker_threads'
import { createLabeller } from './labeller.ts'

const { labelling, type, document } = workerData
parentPort!.postMessage(createLabeller(labelling).judge(type, document))
