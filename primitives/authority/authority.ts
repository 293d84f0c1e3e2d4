/**
 * The table of authority: who may make each contract call, RPC method and gateway request.
 *
 * The guards are in the contracts and handlers. `test/authority/table*.test.ts` hold them to this
 * table, and fail for a call without a row. `npm run docs` writes docs/reference/authority.md.
 * The rows state the newest protocol. A call whose arguments change its callers has a row for each
 * use, such as `chain_block with bodies`. Routes without a guard are in open-routes.ts.
 */
import { contracts } from './contract-rows.ts'
import { fhir } from './fhir-rows.ts'
import { portal } from './portal-rows.ts'
import { rpc } from './rpc-rows.ts'

export const AUTHORITY = { contracts, rpc, portal, fhir } as const
