/**
 * Actions that few programs use. Their code loads with the first call, so that a page that reads
 * charts does not download it.
 */
import type * as listing from './list-patients.ts'
import type * as actions from './rarely-used.ts'
import type * as formatOne from './register-record.ts'
import type * as writing from './store-entries.ts'

export type * from './list-patients.ts'
export type * from './rarely-used.ts'
export type * from './store-entries.ts'

type Actions = typeof actions
type Action = (client: unknown, ...rest: unknown[]) => Promise<unknown>

function onDemand<Name extends keyof Actions>(name: Name): Actions[Name] {
  const action: Action = async (client, ...rest) =>
    ((await import('./rarely-used.ts'))[name] as Action)(client, ...rest)
  return action as Actions[Name]
}

/** Only an institution writes packs, so a patient's erasure does not load this code. */
export const storeEntries: typeof writing.storeEntries = async (client, ...rest) =>
  (await import('./store-entries.ts')).storeEntries(client, ...rest)

/** Only an institution stores a record in format 1. */
export const registerRecord: typeof formatOne.registerRecord = async (client, ...rest) =>
  (await import('./register-record.ts')).registerRecord(client, ...rest)
export const uploadRecord: typeof formatOne.uploadRecord = async (client, ...rest) =>
  (await import('./register-record.ts')).uploadRecord(client, ...rest)

/** Only a clinician lists patients. */
export const listPatients: typeof listing.listPatients = async (client, ...rest) =>
  (await import('./list-patients.ts')).listPatients(client, ...rest)

export const askAggregate: Actions['askAggregate'] = onDemand('askAggregate')
export const readAggregate: Actions['readAggregate'] = onDemand('readAggregate')
export const listAlerts: Actions['listAlerts'] = onDemand('listAlerts')
export const watchAlerts: Actions['watchAlerts'] = onDemand('watchAlerts')
export const describeAlerts: Actions['describeAlerts'] = onDemand('describeAlerts')
export const listSearches: Actions['listSearches'] = onDemand('listSearches')
export const getPolicy: Actions['getPolicy'] = onDemand('getPolicy')
export const listPolicyProposals: Actions['listPolicyProposals'] = onDemand('listPolicyProposals')
export const proposePolicy: Actions['proposePolicy'] = onDemand('proposePolicy')
export const votePolicy: Actions['votePolicy'] = onDemand('votePolicy')
export const withdrawPolicyProposal: Actions['withdrawPolicyProposal'] =
  onDemand('withdrawPolicyProposal')
export const getDeclaredAttributes: Actions['getDeclaredAttributes'] =
  onDemand('getDeclaredAttributes')
export const listErasures: Actions['listErasures'] = onDemand('listErasures')
export const eraseRecords: Actions['eraseRecords'] = onDemand('eraseRecords')
export const erasePatient: Actions['erasePatient'] = onDemand('erasePatient')
export const getErasureStatus: Actions['getErasureStatus'] = onDemand('getErasureStatus')
export const publishDirectory: Actions['publishDirectory'] = onDemand('publishDirectory')
export const listReadBack: Actions['listReadBack'] = onDemand('listReadBack')
export const approveReadBack: Actions['approveReadBack'] = onDemand('approveReadBack')
export const withdrawReadBack: Actions['withdrawReadBack'] = onDemand('withdrawReadBack')
export const listWithdrawals: Actions['listWithdrawals'] = onDemand('listWithdrawals')
export const reopenRecords: Actions['reopenRecords'] = onDemand('reopenRecords')
export const recordDeparture: Actions['recordDeparture'] = onDemand('recordDeparture')
export const getLinkedAccounts: Actions['getLinkedAccounts'] = onDemand('getLinkedAccounts')
export const linkAccounts: Actions['linkAccounts'] = onDemand('linkAccounts')
export const unlinkAccount: Actions['unlinkAccount'] = onDemand('unlinkAccount')
export const confirmLink: Actions['confirmLink'] = onDemand('confirmLink')
export const markOnlyAccount: Actions['markOnlyAccount'] = onDemand('markOnlyAccount')
export const listWaitingErasures: Actions['listWaitingErasures'] = onDemand('listWaitingErasures')
export const undoErasure: Actions['undoErasure'] = onDemand('undoErasure')
export const skipErasureDelay: Actions['skipErasureDelay'] = onDemand('skipErasureDelay')
export const mergedAccounts: Actions['mergedAccounts'] = onDemand('mergedAccounts')
export const getMergeStatus: Actions['getMergeStatus'] = onDemand('getMergeStatus')
export const listMergeHistory: Actions['listMergeHistory'] = onDemand('listMergeHistory')
export const mergeAccounts: Actions['mergeAccounts'] = onDemand('mergeAccounts')
export const unmergeAccounts: Actions['unmergeAccounts'] = onDemand('unmergeAccounts')
export const agreeToMerge: Actions['agreeToMerge'] = onDemand('agreeToMerge')
export const releaseRefusals: Actions['releaseRefusals'] = onDemand('releaseRefusals')
export const getAuditors: Actions['getAuditors'] = onDemand('getAuditors')
export const setAuditors: Actions['setAuditors'] = onDemand('setAuditors')
export const explainAccess: Actions['explainAccess'] = onDemand('explainAccess')
export const addToGroup: Actions['addToGroup'] = onDemand('addToGroup')
export const removeFromGroup: Actions['removeFromGroup'] = onDemand('removeFromGroup')
export const withdrawRecords: Actions['withdrawRecords'] = onDemand('withdrawRecords')
export const getOutageReads: Actions['getOutageReads'] = onDemand('getOutageReads')
export const setOutageReads: Actions['setOutageReads'] = onDemand('setOutageReads')
export const renewOutageReads: Actions['renewOutageReads'] = onDemand('renewOutageReads')
export const restrictOutageReads: Actions['restrictOutageReads'] = onDemand('restrictOutageReads')
export const listOutageRestrictions: Actions['listOutageRestrictions'] =
  onDemand('listOutageRestrictions')
export const getCheckpoint: Actions['getCheckpoint'] = onDemand('getCheckpoint')
export const checkCheckpoint: Actions['checkCheckpoint'] = onDemand('checkCheckpoint')
export const sendPatientNote: Actions['sendPatientNote'] = onDemand('sendPatientNote')
export const findPatient: Actions['findPatient'] = onDemand('findPatient')
export const answerClaim: Actions['answerClaim'] = onDemand('answerClaim')
export const getProof: Actions['getProof'] = onDemand('getProof')
