/** The thread that verifies presentations of credentials, one message at a time. */
import { parentPort } from 'node:worker_threads'
import type { SignatureItem } from '../../primitives/signature.ts'
import { verifyPresentation } from '../../privacy/credentials/presentation.ts'

parentPort!.on('message', (item: SignatureItem) =>
  parentPort!.postMessage(verifyPresentation(item)),
)
