/** Codes of the keystore: what each means and what to do next. docs/errors.md is generated from these tables. */
export const KEYSTORE_ERRORS = {
  KEYSTORE_NOT_FOUND: 'There is no wallet or key file at this path. Check the path, or create a wallet with `stele wallet new` or an institution\'s keys with `stele keygen`.',
  KEYSTORE_EXISTS: 'A wallet or key file already exists at this path and is never overwritten. Choose another path, or move the file away.',
  KEYSTORE_MODE: 'Other users can read or write this wallet or key file. Run `chmod 600` on it, and replace the keys if someone may have read it.',
  KEYSTORE_MALFORMED: 'The file is not a wallet or key file that this version can read. Check the path; the details give the invalid field.',
  KEYSTORE_WRONG_PASSPHRASE: 'The passphrase is wrong for this wallet or key file. Check the passphrase file or STELE_PASSPHRASE. A governance key with its own passphrase needs --governance-passphrase-file. A lost passphrase cannot be recovered, but an institution can replace it: see docs/operators/runbooks.md#a-passphrase-is-lost.',
  KEYSTORE_DAMAGED: 'The passphrase is correct, but the file was altered or damaged. Restore it from a backup.',
  KEYSTORE_BUSY: 'Another command has had this wallet locked for 30 seconds. Wait for it or stop it (its pid is in the details), then try again.',
  KEYSTORE_KIND: 'The file contains the wrong kind of keys. The details give the kind found and the kind expected.',
  PASSPHRASE_MISSING: 'A passphrase is needed. Give a file (`--passphrase-file`, or `passphraseFile` in the configuration), a command or a systemd credential (docs/operators/keys.md), set STELE_PASSPHRASE, or run in a terminal to be prompted. `stele setup fetch` brings back a lost file that `stele setup` made.',
  PASSPHRASE_COMMAND_FAILED: 'The program in `passphraseCommand` did not start, failed, or took over 30 seconds. The details give the reason. Run it as the same user to see why.',
  PASSPHRASE_INVALID: 'The passphrase must be text of 1 to 1,024 bytes, and a passphrase file must have only one line.',
} as const

export type KeystoreErrorCode = keyof typeof KEYSTORE_ERRORS
