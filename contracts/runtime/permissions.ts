/** The tables that `policyJudge` reads. */
export const POLICY_READS = {
  'membership.members': 'read', 'identity.accounts': 'read', 'identity.attributes': 'read', 'identity.persons': 'read', 'identity.replacements': 'read', 'identity.withdrawn': 'read', 'policy.current': 'read', 'policy.certified': 'read', 'credentials.requests': 'read',
} as const

/** The tables that `inheritedRefusals` reads. */
const MERGE_READS = {
  'consent.keptLimits': 'read', 'consent.carried': 'read', 'consent.paperRecorders': 'read',
  'identity.merges': 'read', 'identity.restatements': 'read', 'guardians.keyChanges': 'read', 'consent.directives': 'read', 'consent.earlierDirectives': 'read', 'consent.liveDirectives': 'read',
} as const

/** The tables that `hasLapsed` reads. */
const LAPSE_READS = { 'guardians.lastRecoveries': 'read', 'guardians.reconfirmations': 'read' } as const

/** The tables that `consentJudge` reads. */
const CONSENT_READS = {
  ...MERGE_READS, ...LAPSE_READS,
  'guardians.appointments': 'read', 'guardians.families': 'read',
  ...POLICY_READS, 'identity.groups': 'read', 'consent.consents': 'read', 'consent.pairs': 'read', 'consent.directives': 'read', 'consent.liveDirectives': 'read',
  'consent.directiveCounts': 'read', 'consent.directiveLists': 'read',
} as const

/** What a contract needs to move coins through `contracts/coin/move-coins.ts`. */
export const COIN_WRITES = {
  'features.features': 'read', 'membership.members': 'read', 'identity.accounts': 'read',
  'coin.balances': 'write', 'coin.pages': 'write', 'coin.movements': 'write', 'coin.escrows': 'write',
} as const

/**
 * Contract × table → read or write; what is not listed is closed. One table, so that a reviewer sees in one place who can change
 * what: only `consent` writes consents, only `records` writes records, only `membership` writes members and their keys, and `access` writes only which reads of outages it has listed.
 */
export const PERMISSIONS = {
  identity: {
    'identity.invitedKeys': 'write', 'identity.inviters': 'write', 'identity.spared': 'write', 'charts.rows': 'read',
    ...MERGE_READS, 'identity.merges': 'write', 'identity.mergeHistory': 'write', 'identity.restatements': 'write', 'charts.heads': 'read', 'charts.closedCharts': 'read', 'charts.successors': 'read',
    // Only to void, when an account resumes, the recovery that it could not veto.
    'guardians.overrules': 'read', 'guardians.petitions': 'write',
    ...LAPSE_READS, 'guardians.families': 'write', 'guardians.keyChanges': 'write', 'guardians.lastRecoveries': 'write',
    'identity.keyHandovers': 'write',
    'membership.members': 'read', 'identity.accounts': 'write', 'identity.attributes': 'write', 'identity.sequences': 'write', 'identity.suspensions': 'write',
    'emergency.answers': 'write', 'emergency.proxyAnswers': 'read',
    'identity.interventions': 'write', 'identity.groups': 'write', 'charts.auditors': 'write',
    'identity.readBackApprovals': 'write', 'identity.readBackUpgrades': 'write',
    'identity.persons': 'write', 'identity.replacements': 'write', 'identity.withdrawn': 'write', 'identity.resumptions': 'write', 'identity.newClientKeys': 'write',
  },
  consent: {
    'emergency.answers': 'write',
    ...MERGE_READS,
    'identity.persons': 'read', 'identity.replacements': 'read', 'identity.inviters': 'read', 'consent.keptLimits': 'write',
    'consent.paperProposals': 'write', 'consent.paperQueues': 'write', 'consent.paperRecorders': 'write', 'consent.paperStepCounts': 'write', 'consent.paperSteps': 'write', 'guardians.installHeights': 'read',
    'identity.restatements': 'write', 'identity.attributes': 'read', 'identity.withdrawn': 'read', 'identity.groups': 'read', 'identity.spared': 'read', 'charts.heads': 'read', 'charts.rows': 'read', 'charts.closedCharts': 'read',
    'consent.carried': 'write', 'consent.origins': 'write', 'charts.successors': 'read',
    'membership.members': 'read', 'identity.accounts': 'read', 'identity.sequences': 'write',
    'consent.consents': 'write', 'consent.earlier': 'write', 'consent.pairs': 'write', 'consent.tombstones': 'write', 'consent.counts': 'write', 'consent.lists': 'write',
    'consent.directives': 'write', 'consent.earlierDirectives': 'write', 'consent.liveDirectives': 'write', 'consent.directiveCounts': 'write', 'consent.directiveLists': 'write',
    ...LAPSE_READS, 'guardians.families': 'read', 'guardians.appointments': 'read',
  },
  records: {
    'charts.closedCharts': 'read',
    ...CONSENT_READS, 'membership.nodes': 'read', 'membership.roster': 'read',
    'records.records': 'write', 'records.versions': 'write', 'records.sections': 'write', 'records.corrections': 'write', 'records.counts': 'write', 'records.lists': 'write',
    'charts.heads': 'read', 'charts.marks': 'read',
  },
  access: {
    'access.outageReads': 'write', 'emergency.bars': 'read', 'emergency.outageSwitches': 'read',
    'identity.spared': 'read', 'identity.inviters': 'read',
    'charts.successionKeys': 'read', 'charts.openSuccessions': 'read',
    'guardians.approvalHeights': 'read', 'guardians.installHeights': 'read',
    'emergency.answers': 'read', 'emergency.proxyAnswers': 'read', 'features.features': 'read',
    'charts.citations': 'read', 'charts.olderCitations': 'read', 'charts.versionLimits': 'read',
    'charts.progress': 'read', 'charts.newestVersions': 'read', 'charts.olderVersions': 'read', 'charts.newLabels': 'read', 'charts.closings': 'read',
    'charts.closingRows': 'read', 'charts.undoHeights': 'read', 'charts.olderClosings': 'read', 'charts.volumes': 'read', 'charts.volumeNumbers': 'read',
    'charts.closedCharts': 'read',
    ...CONSENT_READS, 'emergency.emergencies': 'read', 'emergency.newest': 'read', 'guardians.families': 'read', 'guardians.petitions': 'read',
    'charts.packs': 'read', 'charts.moves': 'read', 'charts.compactions': 'read', 'charts.origins': 'read',
    'search.open': 'read', 'search.handleKeys': 'read', 'identity.readBackApprovals': 'read', 'identity.readBackUpgrades': 'read',
    'records.records': 'read', 'records.versions': 'read', 'records.sections': 'read', 'records.corrections': 'read',
    'charts.heads': 'read', 'charts.rows': 'read', 'charts.dealings': 'read', 'charts.marks': 'read', 'charts.recoveries': 'read', 'charts.successors': 'read', 'charts.auditors': 'read',
  },
  charts: {
    'membership.plan': 'read', 'membership.governance': 'read', 'charts.lateDealings': 'write', 'charts.successionKeys': 'write', 'charts.openSuccessions': 'write',
    'identity.keyHandovers': 'read', 'charts.announced': 'write', 'charts.announcedQueue': 'write', 'charts.announcedList': 'write', 'charts.closedCharts': 'write',
    'charts.compactions': 'write', 'charts.origins': 'write', 'charts.moves': 'write', 'charts.compactionQueues': 'write', 'charts.compactionList': 'write',
    'charts.progress': 'write', 'charts.newestVersions': 'write', 'charts.olderVersions': 'write', 'charts.newLabels': 'write', 'charts.closings': 'write',
    'charts.closingRows': 'write', 'charts.undoHeights': 'write', 'charts.olderClosings': 'write', 'charts.volumes': 'write', 'charts.volumeNumbers': 'write',
    'charts.alarmCounts': 'write', 'charts.subjectAlarmCounts': 'write', 'charts.redealCounts': 'write', 'charts.redeals': 'write',
    'charts.citations': 'write', 'charts.olderCitations': 'write', 'charts.versionLimits': 'write',
    'charts.dropCursors': 'write',
    'charts.losses': 'write', 'charts.lossCounts': 'write', 'charts.lossLists': 'write',
    ...CONSENT_READS, 'membership.nodes': 'read', 'membership.roster': 'read', 'records.records': 'read',
    // Only to add the account of a round's newcomer.
    'identity.accounts': 'write',
    'charts.heads': 'write', 'charts.rows': 'write', 'charts.packs': 'write', 'charts.dealings': 'write', 'charts.marks': 'write', 'charts.prefixes': 'write',
    'charts.subjectCounts': 'write', 'charts.subjects': 'write', 'charts.erasures': 'write', 'charts.erasureCount': 'write', 'charts.erasureList': 'write',
    'membership.proposals': 'read', 'membership.ballots': 'read',
    'charts.recoveries': 'write', 'charts.recoveryDelay': 'read', 'charts.successorVotes': 'write', 'charts.successors': 'write', 'charts.auditors': 'write',
  },
  emergency: {
    'emergency.outageSwitches': 'write',
    ...LAPSE_READS, 'guardians.appointments': 'read', 'emergency.proxyAnswers': 'write', 'features.features': 'read',
    ...MERGE_READS, 'charts.heads': 'read',
    'emergency.answers': 'write', 'identity.sequences': 'write', 'guardians.families': 'read',
    ...POLICY_READS, 'charts.successors': 'read', 'emergency.emergencies': 'write', 'emergency.newest': 'write', 'emergency.unreviewed': 'write', 'emergency.bars': 'write',
  },
  guardians: {
    'guardians.nominations': 'write', 'guardians.appointments': 'write', 'guardians.openCircles': 'write', 'guardians.guardianVetoes': 'write', 'identity.inviters': 'read',
    'identity.withdrawn': 'read', 'emergency.answers': 'write', 'emergency.proxyAnswers': 'write',
    ...MERGE_READS, 'identity.merges': 'write', 'identity.mergeHistory': 'write',
    'consent.directives': 'read', 'consent.liveDirectives': 'read', 'guardians.keyChanges': 'write', 'guardians.approvalHeights': 'write', 'guardians.installHeights': 'write',
    'guardians.endApprovals': 'write', 'guardians.remainingAppointments': 'write', 'guardians.trailExports': 'write', 'guardians.repeatedExports': 'write',
    'guardians.lastRecoveries': 'write', 'guardians.reconfirmations': 'write',
    'identity.persons': 'read', 'identity.replacements': 'read',
    'identity.keyHandovers': 'write',
    'guardians.overrules': 'write', 'identity.suspensions': 'read',
    'membership.members': 'read', 'identity.attributes': 'read', 'charts.successors': 'read', 'charts.recoveryDelay': 'read',
    'identity.accounts': 'write', 'identity.sequences': 'write', 'guardians.families': 'write', 'guardians.petitions': 'write',
  },
  search: {
    ...LAPSE_READS, 'membership.plan': 'read',
    ...POLICY_READS, 'membership.nodes': 'read', 'membership.roster': 'read', 'charts.heads': 'read', 'charts.successors': 'read', 'emergency.unreviewed': 'read', 'guardians.families': 'read',
    'search.indexes': 'write', 'search.segments': 'write', 'search.handleKeys': 'write', 'search.open': 'write',
    'search.accountSpending': 'write', 'search.memberSpending': 'write', 'search.claims': 'write', 'search.newestClaims': 'write',
    'search.partOwners': 'write', 'search.drafts': 'write', 'search.gaps': 'write', 'search.nameKeys': 'write',
    'search.nameSpending': 'write',
  },
  trials: {
    'membership.members': 'read', 'trials.trials': 'write', 'trials.versions': 'write', 'trials.participants': 'write', 'trials.entries': 'write',
    'trials.slots': 'write', 'trials.results': 'write', 'trials.memberCounts': 'write', 'trials.memberTrials': 'write', 'trials.siteEntries': 'write',
  },
  features: {
    'membership.members': 'read', 'membership.roster': 'read', 'features.features': 'write', 'features.votes': 'write',
  },
  credentials: {
    'features.features': 'read', 'membership.members': 'read', 'membership.roster': 'read', 'membership.parameters': 'read', 'policy.current': 'read',
    'identity.accounts': 'write', 'identity.attributes': 'write', 'policy.certified': 'write', 'credentials.issuers': 'write', 'credentials.requests': 'write',
    'credentials.pseudonyms': 'write', 'credentials.openings': 'write', 'credentials.openingCount': 'write', 'credentials.openingList': 'write',
  },
  coin: {
    ...COIN_WRITES, 'identity.accounts': 'write', 'coin.supply': 'write', 'coin.fees': 'write', 'coin.sold': 'write', 'coin.drawn': 'write', 'coin.rewards': 'write',
    'anonymization.datasets': 'read', 'anonymization.requests': 'write', 'anonymization.selections': 'read', 'anonymization.releases': 'write',
    'anonymization.versions': 'read', 'anonymization.comparisons': 'read', 'anonymization.budgets': 'write',
  },
  claims: {
    ...COIN_WRITES, 'claims.claims': 'write', 'claims.fingerprints': 'write', 'claims.memberCounts': 'write', 'claims.memberClaims': 'write', 'claims.relayed': 'write',
    'claims.corrections': 'write', 'claims.debts': 'write',
  },
  drugs: {
    ...COIN_WRITES,
    'drugs.products': 'write', 'drugs.lots': 'write', 'drugs.items': 'write', 'drugs.history': 'write', 'drugs.events': 'write', 'drugs.holdings': 'write',
    'drugs.stock': 'write', 'drugs.stockCounts': 'write', 'drugs.stockLists': 'write', 'drugs.recallCount': 'write', 'drugs.recalls': 'write', 'drugs.orders': 'write',
    'drugs.cases': 'write', 'drugs.deliveries': 'write', 'drugs.laterEvents': 'write', 'drugs.laterSenders': 'write',
  },
  anonymization: {
    ...POLICY_READS, 'membership.roster': 'read',
    'anonymization.datasets': 'write', 'anonymization.versions': 'write', 'anonymization.requests': 'write', 'anonymization.selections': 'write', 'anonymization.releases': 'write',
    'anonymization.attestations': 'write', 'anonymization.accepted': 'write', 'anonymization.budgets': 'write', 'anonymization.answers': 'write', 'anonymization.challenges': 'write',
    'anonymization.registrySize': 'write', 'anonymization.registry': 'write', 'anonymization.comparisons': 'write',
    'anonymization.contributions': 'write', 'anonymization.sites': 'write', 'anonymization.overlapParts': 'write', 'anonymization.overlapClaims': 'write',
  },
  policy: {
    'membership.members': 'read', 'membership.roster': 'read', 'identity.accounts': 'read',
    'policy.current': 'write', 'policy.versions': 'write', 'policy.certified': 'write', 'policy.proposals': 'write',
  },
  membership: {
    'membership.plan': 'write', 'membership.terms': 'write', 'membership.confirmations': 'write', 'membership.riskVotes': 'write',
    'membership.proposedOperators': 'write', 'membership.usedRequests': 'write',
    'membership.overtaken': 'write', 'membership.lastRekey': 'write', 'charts.subjectCounts': 'read', 'charts.lateDealings': 'read',
    // Only to pass custody to the successor that a removal names.
    'charts.successors': 'write', 'charts.successionKeys': 'write', 'charts.openSuccessions': 'write', 'charts.recoveries': 'write',
    'membership.members': 'write', 'membership.nodes': 'write', 'membership.roster': 'write', 'membership.parameters': 'write', 'membership.governance': 'write',
    'membership.proposals': 'write', 'membership.proposalList': 'write', 'membership.ballots': 'write', 'membership.activations': 'write', 'membership.pauses': 'write', 'membership.addresses': 'write', 'identity.accounts': 'write',
  },
} as const satisfies Record<string, Record<string, 'read' | 'write'>>

const rows = new Map(Object.entries(PERMISSIONS).map(([contract, row]) => [contract, new Map<string, 'read' | 'write'>(Object.entries(row))]))

/** What `contract` may do with the table of this full name (`namespace.name`). */
export function permissionOf(contract: string, fullName: string): 'none' | 'read' | 'write' {
  return rows.get(contract)?.get(fullName) ?? 'none'
}
