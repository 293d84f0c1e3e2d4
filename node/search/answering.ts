/** Assembles the parts with which a node answers searches. */
import { createSigner } from '../../primitives/signature.ts'
import type { BlobRepair } from '../records/repair-blobs.ts'
import { SearchRelay } from './relay.ts'
import type { RelayParts } from './relay.ts'
import { SearchResponder } from './responder.ts'
import type { ResponderParts } from './responder.ts'
import { SegmentCache } from './segment-cache.ts'

type Collaborators = Omit<RelayParts, 'responder' | 'signer'> &
  Pick<ResponderParts, 'inventory' | 'keys' | 'reads'> & {
    readonly blobs: Pick<BlobRepair, 'chunk'>
  }

/** It runs nothing in the background, so there is nothing to stop. */
export function startAnswering(attestationSeed: Uint8Array, given: Collaborators): SearchRelay {
  const responder = new SearchResponder({ ...given, segments: new SegmentCache(given.blobs) })
  const relay = new SearchRelay({ ...given, responder, signer: createSigner(attestationSeed) })
  relay.start()
  return relay
}
