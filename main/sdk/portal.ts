/** The entry `stele/portal`: the API that an institution serves beside its portal. */
import '../../primitives/platform/require-node.ts'

export * from '../../client/portal/index.ts'
export * from '../../add-ons/claims/client/index.ts'
export * from '../../add-ons/coin/client/index.ts'
export * from '../../add-ons/devices/client/index.ts'
export * from '../../add-ons/drugs/client/index.ts'
export * from '../../add-ons/genomics/client/genomics.ts'
export * from '../../add-ons/record-proofs/client/index.ts'
export * from '../../add-ons/studies/client/index.ts'
export * from '../../add-ons/trials/client/index.ts'
