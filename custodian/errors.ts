/** Codes of the custodian and of the door through which an importer hands it keys. docs/errors.md is generated from these tables. */
export const CUSTODIAN_ERRORS = {
  CUSTODIAN_NOT_OPERATOR: 'The ledger does not name the key of the operator keystore for this member, so no permits can be read. Check `member` and `operator` in the configuration. An institution that has just joined, or has just got new keys, waits until its own node has come to the vote; the custodian asks again by itself.',
  CUSTODIAN_SOCKET_LONG: 'The path of the socket is longer than the system allows; set `socket` to a shorter one.',
  CUSTODIAN_UNREACHABLE: 'No custodian answers at its socket; start `stele custodian` with the same configuration file.',
  CUSTODIAN_REFUSED: 'The custodian did not keep what it was given; the details hold its own code, its log says more.',
  CUSTODIAN_KEYS_GONE: 'The file of the master key is there, but `dataDir` holds no key store: mount its volume and start again. Only if the folder is lost for good, move the key file away: the custodian begins anew then, and nobody can read any more what it alone had the keys of.',
  CUSTODIAN_NOT_A_PERMIT: 'What the node offered as a permit proves to be none; do not trust that node.',
  CUSTODIAN_HEADS_INVALID: 'The node says the permit holds, but the signed heads it shows do not carry that; do not trust that node.',
  CUSTODIAN_CURSOR_DAMAGED: 'The file that remembers the last permit is damaged; delete it and the custodian goes through live permits again.',
} as const
export type CustodianErrorCode = keyof typeof CUSTODIAN_ERRORS
