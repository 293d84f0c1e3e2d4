/** What a reader can find wrong with a holder's answer. */
export const SHARE_FAULT_CODES = {
  SHARE_WRONG:
    'the node signed and sent a share that it was not dealt; report it to the other members',
  SHARE_MISSING:
    'the node has lost a share that it was dealt; the custodian can replace it only if it still has the keys',
  SHARE_UNSIGNED:
    'an answer in the name of this node lacks its signature; the node that passed it on may be at fault',
} as const
