/** The entry `stele/credentials`: anonymous requests, and their opening (docs/clinicians/credentials.md). */
import '../../primitives/platform/require-node.ts'

export * from '../../client/credentials/index.ts'
export * from '../../add-ons/studies/client/anonymous.ts'
