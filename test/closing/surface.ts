// The product's calls, methods, routes and commands that the marker test does not use, and why.
//
// Entries are separated by commas. A final `*` excuses a whole family, and is only for families that
// have nothing to do with the content of charts. Everything else is named, so that an addition
// fails surface.medium.test.ts until it has a row here, or in routes.ts, closings.ts or readers.ts.

export const EXCUSED = {
  'It runs the network, and touches no chart.': `
    membership.*, features.*, tx_*, chain_*, cluster_*, node_info, node_subscribe, node_unsubscribe,
    clusterStatus, castBallot, stele up, stele demo, stele dev, stele context *, stele custodian,
    stele gateway, stele setup *, stele network *, stele run, stele keygen, stele key *, stele init,
    stele outage *, stele docs,
    stele start, stele status, stele health, stele doctor, stele member *, stele feature *, stele vault *,
    stele snapshot *, stele archive *, stele hold *, stele recovery *, stele verify *, stele proof,
    stele tx *, stele node *, upkeep_*, upkeepStatus, blockOutline, reviewProposal`,

  'It manages accounts, keys, staff or clients. It decides who a reader is, and closes no fact.': `
    identity.enroll, identity.enrollUnclaimed, identity.claim, identity.certify, identity.decertify,
    identity.setGroup, identity.addKey, identity.removeKey, identity.suspend, identity.resume,
    identity.approveReadBack, identity.withdrawReadBack, identity.endCarryOver, identity.link,
    identity.reportClientKey,
    identity.confirmLink, identity.unlink, identity.setSignIn, guardians.*, policy.*, credentials.*,
    identity.noteInviter, identity.confirmPerson,
    search.claim, search.answer, charts.setAuditors, identity_*, directory_*, family_*, credential_*,
    client_*, invitePatient, inviteStaff, listInvitations, cancelInvitation, previewInvitation,
    approval_*, recovery_*, departure_*,
    redeemInvitation, representative_*, listStaff, certifyStaff, linkStaff, unlinkStaff, markOnlyStaffAccount,
    recordStaffDeparture, putWalletCopy, ownWalletCopy, offerWallet, getWalletCopy, takeWallet,
    app_describe, app_deny, app_list, app_launch, accessRequest_*, POST /auth/introspect,
    POST /auth/revoke, healthLink_revoke, mail_*, stele wallet *, stele guardian *, stele representative *,
    stele invite, stele identity *, stele staff *, stele client *, stele credential *, stele policy *,
    policy_purposes, policy_chartPurposes, reviewPolicyUpgrade, proposePolicyUpgrade`,

  'It deals in ids, labels, consents, trails or the details of patients, and in no clinical content.': `
    emergency.review, consent_list, consent_directives, note_put, note_meanings, note_list, notice_list, record_list,
    record_history, access_audit, access_explain, access_patients, access_releaseCheck, access_permits,
    alert_list, chart_changes, chart_originals, chart_erasures, chart_erasureReceipts, search_log,
    feed.senders, feed.message, feed.decisions, findOwnPatients, patientDetails, document_patients,
    findPatientInOutage, review_note, review_addNote, opening_*,
    lookUpPatients, patientCard_*, feed.queue, feed.acceptLoss, stele feed *,
    healthLink_list, POST /fhir/Patient/$match, GET /fhir/Patient/$ihe-pix, POST /fhir/Patient/$ihe-pix,
    GET /fhir/_import/:id, DELETE /fhir/_import/:id, GET /fhir/Subscription, GET /fhir/Subscription/:id,
    PUT /fhir/Subscription/:id, stele consent list, stele consent export, stele audit *, stele notices,
    stele alerts, stele patient find, stele patient erasures, stele patients, stele emergency status,
    stele emergency card, stele emergency reviews, stele emergency review, stele record list,
    stele access explain, stele erasure list, stele search log`,

  'It stores nothing, and quotes no stored record.': `
    numberSystems, previewImport, POST /fhir/:type/$validate, POST /fhir/:type/:id/$validate, stele record check,
    stele record summary, stele deidentify, stele anonymize`,

  'It is an inner step of storing, reading or keeping encrypted records.': `
    charts.registerPack, charts.registerRound, chart_round,
    charts.advanceIndex, charts.limitVersions, charts.deal, charts.planCompaction,
    charts.activateCompaction, charts.undoCompaction, charts.completeCompaction, charts.acceptLoss,
    charts.confirmErasure, charts.startRecovery, charts.endRecovery, charts.endRecoveryDelay,
    charts.dropDealings, charts.nameSuccessionKey, charts.endSuccession,
    charts.voteSuccessor, search.deal, search.publish, search.stage, search.assemble, search.amend,
    search.dealWithNames, search.requestByName, search.requestPatientByName,
    search.report, chart_access, chart_ordinary, chart_gaps, chart_records, chart_holders, chart_deal, chart_stage,
    volume_records, chart_keep, chart_commit, visit_check, visit_add, visit_rows, index_*, queue_*, custody_*, vault_*,
    PUT /vault/:blob/:index, GET /vault/:blob/:index, stele search index, search_catchUp, stele custody status,
    stele custody losses, stele custody accept-loss, stele custody add-gateway, stele custody cancel,
    stele custody vote-successor, stele custody compactions, stele custody undo-compaction`,

  'It is another form of a request that the test makes.': `
    GET /fhir/:type/_search, POST /fhir/:type/_search, GET /fhir/Patient/:id/:type/_search,
    POST /fhir/Patient/:id/:type/_search, POST /fhir/Patient/:id/$everything, GET /fhir/Patient/$summary,
    POST /fhir/Patient/$summary, POST /fhir/Patient/:id/$summary, POST /fhir/DocumentReference/$docref,
    POST /fhir/Observation/$lastn, GET /fhir/$export, POST /fhir/$export, GET /fhir/Patient/$export,
    GET /fhir/Group/all/$export, POST /fhir/Group/all/$export, stele consent grant, stele consent deny,
    stele consent amend, stele consent revoke, stele consent import, stele chart, stele search,
    stele record get, stele record reopen, stele emergency open, stele emergency extend,
    stele emergency opt-out, stele emergency deny-restricted, stele erasure skip-delay`,

  'It works only in an outage, and opens no more than the ledger would (test/node/outage-judge.test.ts).': `
    emergency.switchOutageReads, emergency.reportOutageEmergency, access.reportOutageRead, outage_*`,

  'It decides on current items (test/contracts/consent/emergency-current.test.ts).': `
    emergency.answer, emergency.askFirst, stele emergency allow-current, stele emergency deny-current`,

  'It writes ordinary directives for an unclaimed account (test/contracts/consent/paper.test.ts).': `
    consent.recordChoice, consent.decideChoice, paper_*`,

  'It opens data on purpose.': `
    consent.liftLimits, stele consent lift-limits,
    stele consent anonymous, stele emergency opt-in, stele emergency allow-restricted,
    stele emergency allow-restricted-allergies, stele erasure undo`,

  'It needs two accounts of one person, and a case has one.': `
    identity.unmerge, identity.answerMerge, identity.restateRefusals,
    identity.spareMerged,
    identity.releaseRefusals, merge_accounts, merge_status, comparePatients, mergePatients,
    unmergePatients, listPatientMerges, listDuplicatePatients, POST /fhir/Patient/$merge,
    GET /fhir/Patient/:id/$conflicts, stele patient merge, stele patient unmerge, stele patient merges,
    suggestDuplicatePatients, stele patient duplicates, stele patient release-refusals`,

  'It is for records of format 1, which a new network does not write by default.': `
    records.register, access.request, stele access request, stele record repack`,

  'It changes only what an earlier release stored (test/gateway/feed/reread.long.test.ts).': `
    stele record reread`,

  'An erasure does not reach backups (docs/staff/erasure.md).': `stele backup *, stele restore`,

  "It holds the patient's own words about a record, and is in no chart.": `
    report_send, report_own, report_list, report_answer`,

  'A study needs a cohort, and releases columns and counts, in which no planted word would show.': `
    anonymization.*, study_*, stele study *, stele dataset *`,

  'It belongs to an add-on, whose data has its own formats and tests.': `
    coin.*, claims.*, drugs.*, trials.*, coin_*, claim_*, drug_*, trial_*, device_*, genome_*,
    proof_attest, GET /beacon/g_variants, POST /beacon/g_variants, stele claim *, stele coin *,
    stele device *, stele drug *, stele genome *, stele prove *, stele trial *`,
}

/** What story.ts and round.ts use themselves. */
export const IN_EVERY_RUN = [
  'consent.grant',
  'POST /fhir/Subscription',
  'DELETE /fhir/Subscription/:id',
  'stele custody recover',
]
