/** Collects the namespaces. A new namespace adds its methods to `methods` and its ports to `RpcPorts`. */
import type { Static } from 'typebox'
import type { RequestVerifier } from '../ports.ts'
import type { AnyMethod } from '../registry.ts'
import { accessMethods, type AccessPorts } from './access.ts'
import { alertMethods, type AlertPorts } from './alert.ts'
import { chainMethods, type ChainPorts } from './chain.ts'
import { chartMethods, type ChartPorts } from './chart.ts'
import { clusterMethods, type ClusterPorts } from './cluster.ts'
import { consentMethods, type ConsentPorts } from './consent.ts'
import { custodyMethods, type CustodyPorts } from './custody.ts'
import { directoryMethods, type DirectoryPorts } from './directory.ts'
import { familyMethods, type FamilyPorts } from './family.ts'
import { identityMethods, type IdentityPorts } from './identity.ts'
import { keeperMethods, type KeeperPorts } from './keeper.ts'
import { mergeMethods, type MergePorts } from './merge.ts'
import { noteMethods, type NotePorts } from './note.ts'
import { noticeMethods, type NoticePorts } from './notice.ts'
import { outageMethods, type OutagePorts } from './outage.ts'
import { policyMethods, type PolicyPorts } from './policy.ts'
import { queueMethods, type QueuePorts } from './queue.ts'
import { recordMethods, type RecordPorts } from './record.ts'
import { indexMethods, type IndexPorts } from './search-index.ts'
import { searchMethods, type SearchPorts } from './search.ts'
import { subscriptionMethods, type SubscriptionPorts } from './subscription.ts'
import { txMethods, type TxPorts } from './tx.ts'
import { upkeepMethods, type UpkeepPorts } from './upkeep.ts'
import { vaultMethods, type VaultPorts } from './vault.ts'
import { visitMethods, type VisitPorts } from './visit.ts'
import { volumeMethods, type VolumePorts } from './volume.ts'

/** Everything the RPC server needs from the node. */
export type RpcPorts = { readonly requests: RequestVerifier }
  & TxPorts
  & ChainPorts
  & IdentityPorts
  & MergePorts
  & DirectoryPorts
  & ConsentPorts
  & PolicyPorts
  & NotePorts
  & FamilyPorts
  & NoticePorts
  & RecordPorts
  & AccessPorts
  & AlertPorts
  & ChartPorts
  & VisitPorts
  & KeeperPorts
  & OutagePorts
  & SearchPorts
  & VolumePorts
  & CustodyPorts
  & IndexPorts
  & VaultPorts
  & QueuePorts
  & ClusterPorts
  & UpkeepPorts
  & SubscriptionPorts

const methods = [
  ...txMethods,
  ...chainMethods,
  ...identityMethods,
  ...mergeMethods,
  ...directoryMethods,
  ...consentMethods,
  ...policyMethods,
  ...noteMethods,
  ...familyMethods,
  ...noticeMethods,
  ...recordMethods,
  ...accessMethods,
  ...alertMethods,
  ...chartMethods,
  ...visitMethods,
  ...keeperMethods,
  ...outageMethods,
  ...searchMethods,
  ...volumeMethods,
  ...custodyMethods,
  ...indexMethods,
  ...vaultMethods,
  ...queueMethods,
  ...clusterMethods,
  ...upkeepMethods,
  ...subscriptionMethods,
] as const

/** Every method: the one list behind validation, OpenRPC, docs/reference/rpc.md and the types of clients. */
export const methodList: readonly AnyMethod<RpcPorts>[] = methods

type Methods = { readonly [Method in (typeof methods)[number] as Method['name']]: Method }

/** The same methods by name. */
export const METHODS = Object.fromEntries(methods.map((method) => [method.name, method])) as Methods

/** Parameter and result types of every method: `MethodMap['tx_send']['params']`. */
export type MethodMap = { [Name in keyof Methods]: { params: Static<Methods[Name]['params']>; result: Static<Methods[Name]['result']> } }
