/**
 * What each contract call does. A summary names, in backticks, every argument that `MEANINGS` does
 * not explain. `NOTATION` in catalogue.ts defines hash(…) and governance(…).
 */
export const SUMMARIES: Readonly<Record<string, string>> = {
  'identity.enroll': 'Creates an account of this `kind`. Its id is the id of this transaction.',
  'identity.enrollUnclaimed':
    'Creates an account for a patient without a wallet. It takes records, but cannot sign until `claim`.',
  'identity.claim': "Gives an unclaimed account the patient's own keys.",
  'identity.certify':
    'Certifies an `attribute` of an account. The `value` is the number of a role, a specialty, a licence state or, for `organisation`, a member.',
  'identity.decertify': "Withdraws the sender's certification of an `attribute`.",
  'identity.setGroup':
    'Puts an account into a staff `group`, which is the first 16 bytes of hash("staff-group", its FHIR reference). An end in the past takes it out.',
  'identity.addKey':
    "Adds a signing or sealing `key` to the sender's account, from the next block on.",
  'identity.removeKey': "Removes a `key` from the sender's account at once.",
  'identity.suspend': 'Suspends an account. A repeat is not an error.',
  'identity.resume':
    'Ends a suspension, and removes the keys in `without`, such as those that a thief added.',
  'identity.approveReadBack':
    'Approves an account for reading its institution\'s own charts. `number` is one more than its approvals and withdrawals so far, and `newestKey` is the first height of its newest signing key. The `signature` is governance("read-back-approval", u32 member ‖ account ‖ u32 number ‖ u64 newestKey).',
  'identity.withdrawReadBack':
    "Withdraws an account's approval for reading its institution's own charts.",
  'identity.endCarryOver':
    "Ends read-back for the sender's accounts that have had it without an approval since before protocol 3.",
  'identity.reportClientKey':
    'Records that a service account has a new key or secret at the gateway.',
  'identity.link':
    'Links an account with an `other` of the same member of staff, so that a refusal of either holds for both. With an `approval`, consents do too. That is governance("account-link", account ‖ u32 its revision ‖ other ‖ u32 its revision).',
  'identity.confirmLink':
    'If `confirmed`, lets the consents for the sender also hold for the `other`, linked account.',
  'identity.unlink':
    'Takes an account out of its links. Refusals stay shared, unless the `approval` is governance("account-unlink", account ‖ u32 its revision).',
  'identity.setSignIn':
    'Marks an account that a gateway holds for a user of the identity provider. It is `matched` once it is known whether that user has another account.',
  'identity.noteInviter':
    'Names the `inviter` of the staff account that will be enrolled with this sealing key.',
  'identity.confirmPerson':
    'Confirms that an account\'s holder is not its inviter. The optional `approval` is governance("account-person", account).',
  'identity.merge': 'Merges the account `from` with the account `into` of the same patient.',
  'identity.unmerge': 'Undoes the merge of the account `from` with the account `into`.',
  'identity.spareMerged': 'Opens an account that the erasure of a merged account has closed.',
  'identity.answerMerge':
    "Says whether the patient `agrees` that the `other` account is hers. `revision` is the merge revision of the sender's account.",
  'identity.restateRefusals':
    "States for each of the `items` that its `copy`, a directive of a merged account, stands for the sender's `refusal`.",
  'identity.releaseRefusals':
    'Ends the refusals that an unmerge has left on an account, at its merge `revision`. An institution needs the `approval` governance("release-refusals", account ‖ u32 revision).',
  'consent.grant':
    "Lets a grantee use the sender's records. All terms must hold, and any item of a list is enough. The consent's id is the id of this transaction.",
  'consent.amend':
    'Replaces the terms of a grant, apart from its grantee. `replaces` is its present version, counted from 1.',
  'consent.revoke':
    'Ends a grant or a directive of the sender. Revoking twice is `OK`. So is revoking an unknown id, which blocks a later grant with that id.',
  'consent.direct':
    'Stores a directive, whose `terms` are a tree of permit and deny rules. The first rule is the root, and each other rule is an exception to the rule at the position `parent`. An empty list in a rule is no limit. `replaces` names a directive and its present version. If it is null, the directive is new, and has the id of this transaction.',
  'consent.revokeFor': 'Ends a grant or a directive of the named patient.',
  'consent.liftLimits': 'Ends the limits that a stopped sharing has kept.',
  'consent.carryOptOut': 'Gives an unclaimed account the directive that denies break-glass.',
  'consent.carryRefusal':
    "Copies the `terms` of a refusal to a patient's new account, which takes each `origin` once. `carried` says whether the copy closes more than the patient chose.",
  'consent.recordChoice':
    "Records a choice that a patient has signed on paper. `parts` has one item for each of her merged accounts. A `kind` that opens anything waits for `decideChoice`. The choice's id is the id of this transaction.",
  'consent.decideChoice':
    'Applies a waiting `choice` on paper if the officer `approves`, and drops it otherwise.',
  'records.register':
    'Registers a `version`, counted from 1, of a `record` in format 1, with its `provenance`. The first of the `sections` is the descriptor. `custodians` are the members that store it, ascending.',
  'access.request':
    'Asks to open `sections`, ascending, of a `record`. The `version` 0 means the newest. A denial is `OK` too, so read the event `decision`.',
  'access.requestChart':
    'Asks to open a `part` of each entry in a `selection` of a chart, in which an empty list, 0 and null are no limit. `capacity` is the role in which the sender asks, and `localPurpose` narrows the purpose. A denial is `OK` too, so read the event `decision`.',
  'access.requestVolume':
    'Makes the `request` of `requestChart` for one `volume` of a large chart. The method `volume_next` names the volumes.',
  'access.requestHit':
    'Asks to open the records behind a `handle` that a `search` found in the index of a `member`.',
  'charts.registerPack':
    'Adds a pack to a chart whose log has `revision` rows. The packs of one `import` are numbered from 0, and become visible with the last. `slots` ascend and run parallel to `labels`. `files` are the entries with a blob of their own, and `originals` the format 1 records that entries continue.',
  'charts.registerRound':
    "Adds packs to several charts. `items` has parallel lists, with one position for each pack. Each of the `holders` signs once for all, and `threshold` shares restore a key. The random `secret` masks the items' results in the event.",
  'charts.advanceIndex':
    'Indexes further rows of a large chart. `volumeBytes` must be null, except on a development network.',
  'charts.relabel': 'Replaces the `labels` of entries in a chart whose log has `revision` rows.',
  'charts.withdraw': 'Closes misfiled `records` for a `reason`. Their keys are kept.',
  'charts.reopen':
    'Undoes `withdrawals`, named by their transactions. The `signature` is governance("reopening", subject ‖ each withdrawal).',
  'charts.deal': "Replaces the `dealings` of packs' key shares.",
  'charts.planCompaction':
    'Reserves a new pack for the small packs at these `positions` of the log. `slots` has the new slot of each of their entries.',
  'charts.activateCompaction':
    'Switches readers to a planned pack. The contract only stores `mac`, by which the custodian recognises its own work.',
  'charts.undoCompaction': 'Gives up a planned or active compaction. Readers get the old packs.',
  'charts.completeCompaction': 'Gives up the old packs of an active compaction.',
  'charts.dropDealings':
    'Removes some dealings of the packs that final compactions have replaced, in the charts of the patients whom the member `enroller` enrolled.',
  'charts.acceptLoss':
    'Records that a pack has lost the keys of the `dealing` with this number, or the ciphertext of these `slots`.',
  'charts.erase':
    "Closes `records`, and orders their keys destroyed. The erasure's id is the id of this transaction.",
  'charts.eraseLinked':
    'Erases the `records` that are originals, files or drugs of erased records.',
  'charts.limitVersions':
    'Each of the `limits` ties the versions of a record up to `upTo` to the records that they name.',
  'charts.eraseAll': 'Erases a whole chart, which then takes nothing new.',
  'charts.decideErasure':
    'The `decision` undoes a waiting erasure, or completes it now. The `signature` is governance("erasure-decision", erasure ‖ u32 0 to undo or 1 to complete).',
  'charts.completeErasure': 'Orders the keys of a waiting erasure destroyed.',
  'charts.confirmErasure':
    "Records the `receipts` of nodes that have destroyed their shares. `own` says that the sender's custodian has erased too.",
  'charts.setAuditors': 'Names the `auditors` to whom the details of requests must be sealed.',
  'charts.startRecovery':
    'Opens the sender\'s charts to one X25519 `key` after a delay. `number` counts its recoveries. The `signature` is governance("key-recovery", u32 member ‖ u32 number ‖ key).',
  'charts.endRecovery': "Cancels or closes the sender's recovery with this `number`.",
  'charts.endRecoveryDelay':
    "Opens a waiting recovery now. The proposal is an accepted replacement of the sender's node, whose ballots approve that recovery.",
  'charts.voteSuccessor':
    'Votes to hand the charts of a `departed` member to a `successor`. The `signature` is governance("succession", u32 departed ‖ u32 successor).',
  'charts.nameSuccessionKey':
    'Names the X25519 `key` that opens a `departed` member\'s charts if the sender succeeds it. `number` counts these keys. The `signature` is governance("succession-key", u32 departed ‖ u32 number ‖ key).',
  'charts.endSuccession': "Ends the sender's recovery of a `departed` member's charts for good.",
  'emergency.declare':
    "Declares an emergency, which opens the patient's summary for 4 hours. Its id is the id of this transaction.",
  'emergency.extend':
    'Opens more than the summary in a declared `emergency`. It does not add time.',
  'emergency.review':
    'Records the `outcome` of the review of an `emergency`. `unjustified` ends the access at once.',
  'emergency.answer':
    "Says whether break-glass `opens` the patient's current items at the levels R and V.",
  'emergency.askFirst':
    "Keeps a patient's current items at the levels R and V closed until she has answered.",
  'emergency.switchOutageReads':
    'Says whether the institution reads its own charts in an outage. The `signature` is that of its governance key over the `change`.',
  'emergency.reportOutageEmergency':
    'Puts an `emergency`, the break-glass of an outage, up for review, with one `read` that the clinician signed. It opens nothing.',
  'access.reportOutageRead':
    "Enters a `read` of an outage in the patient's trail, once, and flags it if the ledger would refuse it. The outage began at `sinceMs` and the read was at `readAtMs`, both by the hospital's clock. `emergency` is its break-glass, if any, and `grant` is what it opened, or null for a denial.",
  'guardians.name':
    "Sets the sender's `circle` of guardians, of whom `threshold` must approve a petition. Null removes all guardians.",
  'guardians.nameWithChoice':
    'Sets the `circle` as `name` does. With `barsOfficers`, officers can neither recover the account nor appoint a representative.',
  'guardians.appoint':
    "Appoints a representative, who can read the sender's chart and write consents for her.",
  'guardians.appointUpTo': 'Appoints a representative with a highest level.',
  'guardians.dismiss': "Ends a representative's appointment.",
  'guardians.attest':
    "Sets whether the patient's death or incapacity is `attested`. The ledger does not say which.",
  'guardians.petition':
    'Starts a petition with an `aim`, and counts as its first approval. Its id is the id of this transaction.',
  'guardians.approve':
    'Approves a `petition` or a nomination. The delay starts with the last approval needed.',
  'guardians.complete':
    'Carries out an approved `petition` or nomination. A petition for access needs no completion.',
  'guardians.veto':
    "Voids all petitions about the sender, and ends guardians' access and takeovers.",
  'guardians.confirm':
    'Confirms that the sender has reviewed the change of her keys at this `height`.',
  'guardians.nominate':
    'Proposes a representative, whom officers then `approve`. `invitedBy` is the account of the clerk or officer who invited them.',
  'guardians.end':
    'Ends an appointment by staff, in the name of the account `actor`. With `voidsConsents`, the consents that the representative signed permit nothing.',
  'guardians.approveEnd':
    'Approves the end of any appointment or takeover, which a second officer completes. If either sets `voidsConsents`, the consents that the representative signed permit nothing.',
  'guardians.reconfirm':
    'Confirms the `guardian`, whose position has lapsed with a recovery of his account. It keeps the circle, and voids all petitions as `name` does.',
  'guardians.noteTrailExport':
    "Tells all patients of the sender's institution that she exports their audit trails. A repeat within a day adds no notice.",
  'guardians.lower': 'Lowers the level of a present or former appointment.',
  'guardians.overrule':
    "Lets two officers start one recovery to `keys`, which the suspended account cannot veto. It needs that account's earlier veto, and the governance key's `signature`.",
  'guardians.stop': 'Voids one `petition` or nomination by officers.',
  'search.deal':
    "Records a `dealing` of the sender's search keys, with the holders' `receipts`. Other keys than before start an empty index, and replace its `handleKey`.",
  'search.dealWithNames':
    'Takes the `receipts` and `handleKey` of `deal`, and a `dealing` that includes the key of names.',
  'search.publish': "Adds a `segment` to the sender's index, `retires` others, or does both.",
  'search.stage':
    'Adds a `part` to the `draft` of a segment. Null, or another draft, gives the present one up.',
  'search.assemble':
    'Publishes the draft with the head `segment`, and `retires` others. It ranks as if it had been added at the revision `asOf`.',
  'search.amend':
    'Replaces a head with `segment`, and the part `drops` with `part`. The old head is retired under the new id `former`.',
  'search.report':
    "Tells searchers about a `gap` in the sender's index. Null means that nothing is missing.",
  'search.request':
    'Asks for a search of this `kind`. Its id is the id of this transaction. A denial is `OK` too, so read the event `searched`.',
  'search.requestByName':
    'Asks for a search by name and birth date. The `kind` must be `emergency`.',
  'search.requestPatientByName':
    'Asks for a search by name and birth date among the patients who share with the sender, who must be a clinician. The `kind` must be `patient`.',
  'search.claim':
    'Tells a patient that the sender has enrolled somebody under her identifier. She is behind the `handle` that a `search` found in the index of a `member`.',
  'search.answer':
    "Gives the patient's `answer` to a `claim`, named by its transaction. It replaces an earlier answer.",
  'membership.propose':
    'Proposes a `change` of members, nodes, parameters or contract versions. Voting may last at most 30 days.',
  'membership.proposeWithTerms':
    "Proposes a `change` whose `terms` make it wait for new key shares, or name a removed member's successor.",
  'membership.proposeRebuild':
    'Proposes the new node and operator key that another member\'s `request` names. The `signature` is that member\'s governance("rebuild", canonical request), and counts as its yes ballot.',
  'membership.vote':
    'Casts a `ballot`, which cannot be changed. The `signature` is governance("ballot", canonical ballot).',
  'membership.withdraw':
    'Closes an open proposal, or abandons an accepted change that still waits.',
  'membership.confirmDealt':
    'Says that all packs that the sender kept at this `height` are dealt for the planned change.',
  'membership.acceptRisk':
    'Votes to let a planned change go on without a `member`. The `signature` is governance("risk-acceptance", proposal ‖ u32 member).',
  'membership.announce':
    "Replaces the `record` of the sender's https origins and their DER certificates. Null withdraws it.",
  'policy.propose':
    'Proposes a Cedar `policy`. `replaces` is the version in force, or 0 for the default. Voting may last at most 30 days.',
  'policy.vote':
    'Casts a `ballot` on the proposal of the member `proposer`. The `signature` is governance("ballot", canonical ballot).',
  'policy.withdraw': "Ends the sender's open proposal.",
  'policy.certify':
    'Certifies a declared attribute. `attribute` and `value` are positions in the declarations of the policy `version` in force.',
  'policy.decertify':
    'Withdraws the `attribute` at this position in the declarations of the policy `version` in force.',
  'features.vote':
    'Votes for a `change` of an add-on: its next revision, on or off, and its settings.',
  'features.voteOnSwitch':
    'Votes for a `change` of an add-on, or of the deletion of old audit entries.',
  'features.voteOnRule': 'Votes for a `change` of the rule on what break-glass opens by default.',
  'anonymization.define':
    'Creates a data set with these `terms`, or its next version. A field that ends in Ppm counts millionths.',
  'anonymization.request':
    'Asks for a release of a data set. A denial is `OK` too, so read the event `requested`.',
  'anonymization.select':
    'Commits to the number of `persons` that the sender contributes. `selection` is the salted Merkle root of their consents, and `original` that of their rows.',
  'anonymization.close':
    'Ends the selection for a joint release, so that its contributors can count.',
  'anonymization.release':
    'Claims a release with these `figures`. `release` is the hash of its rows, classes and figures, and `document` that of everything that members check. `readAtHeight` is the newest block whose consents it follows.',
  'anonymization.challenge':
    "Posts a random `seed`, which selects the rows that the release's author must open to the sender.",
  'anonymization.overlap':
    "Commits, by the salted hash `part`, to how the sender's people are spread over this release and the one at `position` in the registry.",
  'anonymization.compare':
    'Claims the `comparisons` of a release with the accepted ones that share a contributor.',
  'anonymization.attest':
    'Gives the `verdict` on a release: `sound`, or the first rule that it breaks.',
  'anonymization.end': 'Ends a release that is overdue and undecided.',
  'anonymization.contribute':
    'Enrols the sender for aggregates, with its number of `persons` and the salted hash `original` of their rows.',
  'anonymization.spend':
    'Pays `epsilon` millionths of the privacy budget for one answer with the noise of `mechanism`. `query` is hash("aggregate-query", canonical query).',
  'credentials.publish':
    'Sets the public `credentialKey` and `attestationKey` with which the sender issues.',
  'credentials.present':
    'Turns a `claim` and its `proof` into an account for one request. The account\'s id is hash("anonymous-account", signKey).',
  'credentials.voteToOpen':
    'Votes to reveal the holder of an anonymous account, for a `reason`. The `signature` is that of a yes ballot for hash("credential-opening", account).',
  'credentials.open':
    "Gives the sender's part of the decryption of a holder's id: a `point`, and the `proof` that it used its share.",
  'coin.open': 'Opens a coin account. Its id is hash("coin-account", signKey ‖ sealKey).',
  'coin.confirmFee':
    "Confirms an account's fee for a `month`, written as 202603, and mints its coins.",
  'coin.confirmPurchase': 'Mints the coins that the member `buyer` has paid for.',
  'coin.transfer': 'Pays coins to the account `to`.',
  'coin.burn': 'Destroys coins of the sender.',
  'coin.hold':
    "Locks coins for the institution's account `to`, with a timeout in `days`. `service` is a salted commitment. The escrow's id is hash(\"coin-payment\", sender's account ‖ reference).",
  'coin.release': 'Pays an `escrow` to its payee.',
  'coin.refund': 'Returns an `escrow` to its payer.',
  'coin.payFromPool':
    "Pays an account's bill from the shared pool to the member `provider`. `cost` is a salted commitment to the bill.",
  'coin.offerReward':
    'Locks a reward for the people in a release. `request` is the id of its `anonymization.request`.',
  'coin.settleReward':
    'Settles the reward of a `request`, or returns it if no release was accepted in time.',
  'claims.submit':
    'Submits a claim for a `total` in cents to the member `payer`. `document` is its salted hash, and `fingerprint` a keyed hash of the payer and the services. `seed` is random, and the claim\'s id is hash("claim-id", u32 sender\'s member ‖ seed).',
  'claims.withdraw': 'Cancels a `claim` that is not adjudicated yet.',
  'claims.adjudicate':
    'Says whether a `claim` is `denied`, and how many cents are `payable`. `decision` is the salted hash of the response.',
  'claims.pay':
    'Pays a `claim` if `inCoins` is true, and otherwise marks it as settled outside the ledger. From protocol 6, what its original was paid and what the provider owes are deducted from the coins, and a payment elsewhere with such a deduction needs `claims.settle`.',
  'claims.dispute': "Relays the patient's dispute of a `claim`, with her `reason`.",
  'claims.resolve':
    'Ends the dispute of a `claim`. If it is `upheld`, an unpaid claim is cancelled.',
  'claims.replace':
    'Submits a replacement for a `claim`, to the same payer. `seed`, `document`, `fingerprint` and `total` are as in `claims.submit`. Its decision cancels the original, and only the difference is paid or owed.',
  'claims.void':
    'Cancels a `claim`, also after its payment. The provider then owes what it got for it.',
  'claims.refund':
    'Ends the debt from an overpaid `claim`, which must be `amount` cents. If `inCoins` is true, the provider pays it back. Otherwise the payer says that it got the money outside the ledger.',
  'claims.settle':
    'Says that `amount` cents were paid for a `claim` outside the ledger. That must be what is due after the deductions of `claims.pay`.',
  'drugs.product':
    'Describes the product with this `gtin`. `name` is hash("drug-text", its name), and the temperature `range` is in tenths of a degree Celsius.',
  'drugs.record':
    'Records the `steps` of EPCIS events, all or none. A site is a GLN or 0. An item\'s id is hash("drug-item", u64 GTIN ‖ hash("drug-text", serial number)). An SSCC has 32 zero bytes in place of that inner hash.',
  'drugs.recall':
    'Recalls a `lot` for good. Its id is hash("drug-lot", u64 GTIN ‖ hash("drug-text", lot number)). `reason` is hash("drug-text", the reason).',
  'drugs.report': 'Marks an `item` as copied. This blocks nothing.',
  'drugs.order':
    'Orders a `quantity` of a `gtin` from the member `seller`, and locks coins with a timeout in `days`. `number` is hash("drug-text", order number), and the order\'s id is hash("drug-order", u32 sender\'s member ‖ number).',
  'drugs.accept': 'Pays the seller of an `order`, whatever has arrived.',
  'drugs.refund': 'Returns the coins of an `order` to its buyer.',
  'trials.register':
    'Registers a trial with the sender as its sponsor, and a reporting window of `windowDays`. `seed` is random, and the trial\'s id is hash("trial-id", u32 sender\'s member ‖ seed).',
  'trials.amend':
    'Registers the next `version` of the protocol. It can add sites, but not drop one.',
  'trials.consent':
    "Records the salted hash `consent` of a participant's agreement to the current `version`. The first one enrols her.",
  'trials.withdraw': 'Records that a participant has left the trial.',
  'trials.entry':
    "Records the salted `commitment` to the next `revision` of a `slot`, which is an opaque name for one participant's form.",
  'trials.lock': "Locks the trial's data.",
  'trials.results':
    'Records the salted hash of the `results` of a locked trial. `number` counts its reports from 1.',
}
