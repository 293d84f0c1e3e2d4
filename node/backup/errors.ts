/** Error codes of `stele backup` and `stele restore`. */
export const BACKUP_ERRORS = {
  BACKUP_INCOMPLETE:
    'There is no backup.json here. Name one backup, or the folder that holds the backups. A folder that has only .part files is an interrupted backup: delete it. If every backup is lost, run `stele restore` without naming one (docs/operators/backup.md#without-a-backup).',
  BACKUP_DAMAGED:
    'A part of the backup is missing, altered or inconsistent; the details say which. Use another backup.',
  BACKUP_VERSION_UNSUPPORTED: 'A later version of Stele wrote this backup. Use that version.',
  BACKUP_SOURCE_UNUSABLE:
    'The data folder has no intact, certified ledger to copy, so no backup was made. If the node was pruning or joining, run the command again. Otherwise check `dataDir` and `stele status`, and run `stele verify --data DIR`.',
  BACKUP_GATEWAY_EMPTY:
    'The schedule makes and deletes no backup while the gateway has no data. Start the gateway and its custodian, or restore the gateway. If you run none, remove gateway.yaml.',
  BACKUP_DESTINATION_MISSING:
    'The folder in `backup.to` is missing, or its share is not mounted, so no backup was made. Mount the share, or create the folder. If the share was removed on purpose, delete last-backup.json in `backup.stateDir`.',
  RESTORE_FOLDER_TAKEN:
    'A restore never overwrites files. Choose an empty folder, or move away the file in the details.',
  RESTORE_NUMBER_SPENT:
    'A node that has run never gets another number, and its number never gets other data. If its member needs a new node, stop the services, move this folder away, and restore into an empty one.',
  RESTORE_NEEDS_BACKUP:
    'A restore without a backup needs protocol 6 and at least four members. See docs/reference/operations/backups.md#a-rebuild-without-a-backup.',
  RESTORE_NOT_A_MEMBER:
    "The node at --rpc belongs to another network, or the backup's member has left. A member that has left joins as a new one (docs/operators/membership.md#add-a-member).",
} as const
