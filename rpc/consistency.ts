import { Type } from 'typebox'
import type { ReadBarrier } from './ports.ts'
import { oneOf } from './schema.ts'

/** How fresh a read must be. */
export const consistency = Type.Optional(oneOf(['local', 'linearizable'], '`local` (default): this node\'s current state, at the block in `asOf`. `linearizable`: includes everything committed before the call, and needs a quorum'))
export type Consistency = 'local' | 'linearizable' | undefined

export const minHeight = Type.Optional(Type.Integer({ minimum: 0, description: 'the `height` of a recent `visit_rows`; a node that has reached it answers without asking a quorum' }))

/** Waits until a read of this node's state is as fresh as was asked for. Codes to expect: `FRESHNESS_ERRORS`. */
export function fresh(ports: { readonly reads: ReadBarrier }, wanted: Consistency, context: { readonly signal: AbortSignal }, height?: number): Promise<void> {
  return wanted === 'linearizable' ? ports.reads.linearizable(context.signal, height) : Promise.resolve()
}

export const FRESHNESS_ERRORS = ['NO_LEADER'] as const
