/** Codes of the composed node and of its command line, as far as they stand in no table of a part. What each means; what to do next. */
export const NODE_ERRORS = {
  CONFIG_UNREADABLE: 'The configuration file cannot be read. Check the path and its permissions.',
  CONFIG_SYNTAX: 'The configuration file is not valid YAML. Fix the line and column given in the details.',
  CONFIG_INVALID: 'The configuration has an invalid value or an unknown key. Fix the key named in the details (docs/reference/configuration.md).',
  GENESIS_UNREADABLE: 'The genesis file cannot be read, or is not JSON. Check the path in the configuration.',

  NODE_UNKNOWN: 'Neither genesis nor the ledger lists this node id. Check `node` and `genesis` in the configuration; a joining node also needs `p2p.peers`.',
  NODE_KEYS_MISMATCH: 'The keystore holds another node\'s keys, or this node\'s keys from before a rotation. Point `keystore` at the right file.',
  NODE_DESERTED: 'No known peer responds. If the network is up, this node was removed, its keys were rotated, or all its peers were replaced. Run `stele member list --json` against another member\'s node to find out which (docs/operators/runbooks.md#no-peer-responds).',
  NODE_KEYS_AHEAD: 'This node\'s ledger does not list the keys in its keystore yet, so it follows without voting until it reaches the rotation. If no rotation was accepted, peers reject it: correct `keystore`, or have the members vote.',
  NODE_KEYS_ROTATED: 'The members rotated this node\'s keys. Install the new keystore and start the node again; its data is intact.',
  DATA_FOLDER_SPLIT: 'Subfolders of the data folder (`mounted` in the details) are separate mounts, which the node cannot rename, so it did not start. Move all their contents, above all the ledger, to one file system for the whole of `dataDir`.',
  LEDGER_LOST: 'This node has run before, but its ledger is missing or ends before its state. It does not start, because it could vote twice. Check `dataDir`; if the ledger is really lost, keep the folder and replace the node (`stele member propose replace`). Never empty the folder or remove the state to force a start (docs/operators/runbooks.md#missing-files).',
  ATTESTATION_CONTRADICTED: 'A member attested to a different block from the one this node committed at that height. Compare block hashes with the other members, and replace the node that differs (docs/operators/runbooks.md#conflicting-attestations).',
  NODE_REGRESSED: 'A peer was wiped or restored from a backup, so its votes and acknowledgements are ignored. Its member must replace it (`stele member propose replace`).',
  NODE_DATA_OUTDATED: 'Peers know a later state of this node than its data folder holds: the folder is an old copy, or empty. They have recorded nothing. Put back the folder that the node last ran on and start it. If that is lost, use `stele restore` or replace the node (docs/operators/backup.md).',
  NODE_REFUSED: 'Peers (`by` in the details) refuse this node because its data was wiped or restored from a backup. Stop it, keep its folder and replace it (`stele member propose replace`; docs/operators/membership.md#replace-a-node).',
  PRESENCE_UNREADABLE: 'presence.json, which is used to detect rolled-back peers, is damaged. Recover it from this node\'s disk if you can; if you delete it, this node forgets which peers were rolled back.',
  NODE_REMOVED: 'The members voted to remove this node. Stop it for good; to return, join with a new number (docs/operators/membership.md#add-a-member).',
  PEERS_FILE_INVALID: 'The file in `p2p.peers` is not a valid peers file. Create it again with `stele member peers`.',
  BLOCK_PRUNED: 'This node pruned the block or joined after it; the details give its first height. Ask a node that keeps more blocks, or use an archive.',
  NODE_NOT_STARTED: 'The node is still starting. Retry shortly, or ask another node.',
  NODE_DIVERGED: 'The cluster certified a different block from the one this node committed: a Byzantine member forked its ledger. Keep the data folder as evidence and replace the node (docs/operators/runbooks.md#a-quarantined-node).',
  BLOCK_CERTIFIED_ELSEWHERE: 'The cluster certified a block that this node rejected. The node executes it again and quarantines itself if the result still differs. Fix the cause, then run `stele hold release --config FILE` (docs/operators/runbooks.md#a-quarantined-node).',
  NODE_STOP_STUCK: 'A component did not stop during an internal restart, so the process exits. No acknowledged write is lost. Start the node again, and report the component that the log names (`takes long to stop`).',
  NODE_STOPPING: 'The node is shutting down. Ask another node.',
  VERIFIER_FAILED: 'A verification thread exited. The node replaces the thread for credentials. After the loss of a signature thread it stops, and its supervisor starts it again. Check the cause.',
  DEV_FOLDER_TAKEN: 'The folder holds part of a local network but no genesis.json. Choose another `--data`, or delete the folder if an interrupted run left it.',
  DEMO_INPUT: 'The demo cannot use the folder given with `--fhir`. It needs FHIR R4 bundles as `*.json` files, and one of them must have a Patient and an Observation that is not sensitive.',
  DEMO_ACTOR_ENDED: 'A process of the demo ended early. Check that the machine has enough free memory, then run the demo again.',
  DEMO_METHOD_UNKNOWN: 'A process of the demo got a request it does not know. This is a bug; please report it.',
  CHILD_FAILED: 'A process of the local network did not start, or it ended or stopped making progress during the setup. The details say what was awaited, or give its last output and its log. The next start continues the setup.',
  DEV_PORT_IN_USE: 'A port of the local network is in use. Choose another `--port-base`, or omit the option.',

  TX_SIGNATURE_INVALID: 'A signature of the transaction does not verify, so nothing was written. Sign the transaction again.',
  TX_PROOF_INVALID: 'A signature in the arguments (a storage receipt, ballot or node key certification) does not verify, so nothing was written. Get a new one and sign again. If keys were just rotated, resend the same bytes shortly.',
  TX_CANCELLED: 'The signer cancelled this transaction with `tx_cancel`. To submit it after all, sign a new one.',
  REQUEST_REPLAYED: 'This signed request was already used. Sign a new one for every call.',
  REQUEST_TIME_OFF: 'The request is too old, or the clocks of client and node differ by more than a minute. Correct the clock and sign again.',
  PROOF_HEIGHT_UNAVAILABLE: 'The node has no state proof for this height. Omit the height to get the newest.',


  USAGE_DETAILS: 'A request must state its reason. Give `--reason TEXT`, or `--details FILE` with {"who": …, "device": …, "reason": …}.',
  USAGE_GRANTEE: 'A consent needs exactly one grantee. Pass either `--account` or `--member`.',
  USAGE_CODE: 'The code is malformed. Write it as system|code, such as http://loinc.org|718-7.',
  USAGE_INPUT: 'A record needs exactly one input. Pass either `--fhir` or `--file`.',
  USAGE_SUBJECT: 'The custodian has no tag key for this account. Check that this institution enrolled the patient. An erased account takes no new records, so enrol a new card for that person. If the custodian was restored from a backup, enrol the patient\'s card again (`stele wallet card`; docs/operators/backup.md#restore-a-custodian).',

  RELEASE_REFUSED: 'This permit releases no key now; the details give the reason. If the permit expired or its consent ended, request access again.',
  RELEASE_NO_PERMIT: 'This node\'s ledger has no decision for this request id. Check the id, or retry once the request is committed.',
  RELEASE_NOT_FINAL: 'The permit is committed but not final yet. The custodian retries automatically.',
  RELEASE_OTHER_REGISTRAR: 'An account other than the institution registered this record version, so the custodian releases no key for it. Store the record again as a new version.',
  RELEASE_TOO_FEW_HEADS: 'Too few members reported their newest block. A key release needs more than two thirds of them. Check which nodes are down or disconnected.',
  RELEASE_HEAD_NOT_REACHED: 'Another member has a newer block that this node has not executed yet. The custodian retries automatically.',
} as const
export type NodeErrorCode = keyof typeof NODE_ERRORS

/** Refusals inside agreement that stand in logs, never in an answer to a caller. */
export const AGREEMENT_REFUSALS = {
  MESSAGE_MALFORMED: 'A peer\'s consensus message cannot be decoded and was dropped. Check that all nodes run compatible versions.',
  MESSAGE_INVALID: 'A peer\'s consensus message is inconsistent and was dropped. The sender is faulty.',
  NOT_PROMOTABLE: 'This node does not campaign, because it is not a voter or a change of voters is in progress.',
  UNEXECUTED_TAIL: 'This node does not campaign until it has executed the blocks that it received.',
  READ_NOT_FRESH: 'A linearizable read reused a read number. This is a bug; please report it.',
  RECONFIGURATION_INVALID: 'The requested change cannot be applied to the current set of voters.',
} as const
