/** What the commands that set up and check a network say about one with too few members. */

/** With fewer members, a record needs the key shares of every node. */
export const MEMBERS_FOR_A_SPARE = 4

export const SMALL_NETWORK_RISK =
  'with fewer than four members, one failure stops all reading, and an institution that loses its machine loses its records, even with a backup'

export const SMALL_NETWORK_ADVICE =
  "Until there are four, keep a copy of the custodian's folder: docs/operators/backup.md#fewer-than-four-members."
