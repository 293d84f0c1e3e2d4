/** Codes of repair mode. docs/errors.md is generated from these tables. */
export const REPAIR_ERRORS = {
  NODE_REPAIR: 'The node is repairing damaged data or is quarantined, and serves nothing. Ask another node. Operators: see `/readyz` and `stele hold show`.',
  REPAIR_COPY_REFUSED: 'A peer offered a wrong or unproven copy of a lost entry. The node asks the next peer. If this recurs, investigate that member.',
} as const

export type RepairErrorCode = keyof typeof REPAIR_ERRORS
