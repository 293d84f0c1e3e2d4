// The package entry `stele/node`: saved contexts, key files, genesis, wallet files and importing records.
/// <reference types="node" preserve="true" />
import '../../primitives/platform/require-node.ts'

export * from './connect.ts'
export * from '../../institution/ingest/from-program.ts'
export * from '../../custodian-api/config/config.ts'
export * from '../../custodian/stores/master-key.ts'
export * from '../../host/genesis-file.ts'
export {
  connectionOptions,
  type ConnectionOptions,
  type NodeAccess,
} from '../../host/node-access.ts'
export * from '../../institution/ingest/fhir-import.ts'
export * from '../../institution/ingest/fhir-import-plan.ts'
export { flushIndex } from '../../institution/ingest/flush-index.ts'
export * from '../../institution/core/institution.ts'
export type { GivenInstitution as Institution } from '../../institution/core/with-custodian.ts'
export * from '../../institution/writes/record-import.ts'
export { readBundle, type FhirResource } from '../../interop/fhir/bundle.ts'
export { createLabeller } from '../../interop/labels/labeller.ts'
export * from '../../keystore/keys.ts'
export * from '../../keystore/wallet-store.ts'
export { headerRules } from '../../node/chain/chain-rules.ts'
