/** Codes of the custodian and of the door through which an importer hands it keys. docs/errors.md is generated from these tables. */
export const CUSTODIAN_ERRORS = {
  CUSTODIAN_NOT_OPERATOR: 'The ledger does not list this operator key for this member, so the custodian cannot read permits. Check `member` and `operator` in the configuration. After joining or rotating keys, wait for your node to catch up; the custodian retries automatically.',
  CUSTODIAN_SOCKET_LONG: 'The socket path is longer than the system allows. Set `socket` to a shorter path.',
  CUSTODIAN_OTHER_ACTIVE: 'Something accepts connections at an address in `listen.urls`, and only one custodian may run. Stop the other one, or start this one with `--standby`. Do not list a load balancer there.',
  CUSTODIAN_CANNOT_LISTEN: 'The address in `listen` is taken, or does not belong to this machine. Correct `listen.host` or `listen.port`.',
  CUSTODIAN_UNREACHABLE: 'Nothing responds on the custodian\'s socket, or at `remote.urls`. Start `stele custodian` with the same configuration file. With the reason `CUSTODIAN_KEYS_MISSING` it runs, but must be recovered first. The reason `SILENT` means that it is frozen or cut off. Over TLS, its log says whether it refused the certificate.',
  CUSTODIAN_REFUSED: 'The custodian did not store the keys. The details give its error code; see its log for more.',
  CUSTODIAN_KEYS_GONE: 'The master key file exists, but `dataDir` has no key store. Mount its volume and start again. If the folder is permanently lost, run `stele custody recover` with the governance key (docs/operators/keys.md#key-shares-recovery-and-succession). Before the upgrade to charts nothing can be recovered: move the key file away, and the custodian starts empty.',
  CUSTODIAN_KEYS_MISSING: 'The ledger lists packs of this institution whose keys are not in `dataDir`: the folder is new or an old copy. The custodian runs but is not ready, and refuses lookups and enrolment if it lacks patients. Mount the right volume and restart it, or run `stele custody recover` with the governance key (docs/operators/keys.md#key-shares-recovery-and-succession).',
  CUSTODIAN_KEYS_UNREADABLE: 'The command decrypts records, so it needs the custodian\'s master key file, its passphrase and `dataDir`; the socket gives no key out. Run it on the custodian\'s machine, as the user that runs the custodian.',
  CUSTODIAN_NOT_ANNOUNCED: 'The addresses in `announce` are not on the ledger yet. That takes protocol 3 (`stele member upgrade`) and a completed admission. The custodian keeps trying.',
  CUSTODIAN_ADDRESS_FOREIGN: 'The server at an announced address does not answer as that member of this network, so it gets no requests. It may be starting or demand a client certificate; otherwise ask the member to correct `announce`.',
  CUSTODIAN_NOT_A_PERMIT: 'The node sent something that is not a valid permit. Do not trust that node.',
  CUSTODIAN_HEADS_INVALID: 'The node reports that the permit is still valid, but the signed chain heads it sent do not prove that. Do not trust that node.',
  CUSTODIAN_PROOF_STALE: 'The node proved an older state than the other members have reported, so no key was released. The custodian retries. If this persists while the node is up to date, do not trust that node.',
  CUSTODIAN_CURSOR_DAMAGED: 'The file that records the last processed permit is damaged. Delete it; the custodian then processes all unexpired permits again.',
  CUSTODIAN_CATCHING_UP: 'The custodian needs its node and a quorum, to apply the ledger\'s erasures or to read a record. Start the node, and try again. If the message says that a succession is waiting, the patient may be a departed member\'s, and is served once her chart is restored.',
  CUSTODIAN_ERASURE_UNPROVEN: 'The node reports an erasure that its own state proofs do not show. Nothing was destroyed. Do not trust that node.',
  CUSTODIAN_BACKUP_PENDING: 'The custodian could not yet store its backup of the tag key and patient file; the details give the cause. It keeps trying. Repeat the command; nothing is stored twice.',
  CUSTODIAN_INDEX_FULL: 'The search index has its 64 segments, and none can be merged, so new records are stored but cannot be searched. `stele search index --rebuild` frees the room of corrected and withdrawn records.',
  CUSTODIAN_INDEX_PENDING: 'The custodian has not finished indexing, often because a node is down; the details may give the cause. It keeps trying. Run `stele search index` to follow it.',
  CUSTODY_CUSTODIAN_RUNNING: 'A recovery writes to the custodian\'s folder. Stop the custodian and repeat the command; the recovery stays announced.',
  CUSTODY_LOSS_UNCERTAIN: 'Some packs may still open, so nothing was accepted. Do what the message says, and repeat the command. If a node is gone for good, the members must replace or remove it first.',
  CUSTODY_OTHER_RECOVERY: 'The open recovery names a key that this governance key does not derive. Run `stele custody cancel` with the same `--config` and `--rpc`, then start again. Unless you rotated the governance key since, treat it as stolen.',
  CUSTODIAN_LEAVING: 'This member is leaving the network, and nothing was stored. Once its charts have passed to its successor, send writes and enrolments there; `stele member list` names it. Before that, only format 1 records are refused.',
  PATIENT_MISMATCH: 'The data seems to describe another person than the account does, so nothing was stored. The details name the fields that differ, and other accounts that have the same identifier. Check the account id and the file, and compare with `stele identity patient`. If it is the same person, repeat the command for this one patient with --same-person. If the details name a review, decide it with `stele identity review` and then repeat the command; --same-person does not override a recorded death.',
  REVIEW_UNKNOWN: 'The custodian has no review with this id. `stele identity review list --all` shows them.',
  PATIENT_NO_ACCOUNT: 'No patient in the input could be matched to an account, so nothing was stored. Give the account with --subject, or state each patient\'s identifier with `stele identity patient`.',
  IMPORT_CHART_FULL: 'The import would take the chart beyond its size limit on the ledger, so it was not stored. The limit ends with protocol 3: ask the members to vote with `stele member upgrade`.',
  IMPORT_UPDATE_PENDING: 'An update must be merged with the stored records, and either no node delivered one of them, or other writers kept changing the chart. Send it again; nothing is stored twice.',
  IMPORT_CHART_ERASED: 'Everything of this patient was erased, and the chart takes nothing new. Enrol the person again to store new records.',
  IMPORT_FILE_CLOSED: 'The same file was erased or withdrawn from this chart. Check the patient. To undo a withdrawal, use `stele record reopen`.',
  IMPORT_RESOURCE_TOO_LARGE: 'A resource has more labels, or a longer list of codes, than one entry of a pack can hold. Labels are never truncated, so nothing was stored for this account. Leave the resource out or split it.',
  IMPORT_ALREADY_PACKED: 'Format 1 was asked for, but a resource of the input is already in a pack and would be stored twice. Import it without `--format 1`.',
  PATIENT_FILE_FULL: 'The names and labels of one import for one account exceed 512 MiB, so nothing was stored for it. Split the import.',
} as const
export type CustodianErrorCode = keyof typeof CUSTODIAN_ERRORS

/** Clients recognize this refusal by its text, because its code must be one that earlier releases retry. */
export const PATIENTS_LOST = 'the custodian lacks patients that the ledger lists, and answers nothing until `stele custody recover` has finished'

export const TOMBSTONES_DAMAGED = 'a tombstone is damaged, so the custodian cannot tell who was erased; `stele doctor` says how to repair it'
