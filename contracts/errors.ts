/** Errors that contracts throw; receipt codes are in each contract's `codes.ts`. All of these are bugs, wrong set-ups or a program that is too old, never outcomes of a call. */
export const CONTRACT_ERRORS = {
  CONTRACT_ACTIVATION_INVALID: 'the built-in list of contract versions is out of order; this is a bug in this build',
  CONTRACT_VERSION_MISSING: 'the members activated a contract version that this build does not have; upgrade Stele and restart the node (its data is intact)',
  GENESIS_STATE_INVALID: 'genesis names a purpose or role that this build does not know, or has a Cedar policy that does not parse; correct the policy in the genesis file',
  STATE_INCOMPLETE: 'the state lacks entries that genesis creates, so the data folder is damaged or from another build; run `stele verify`',
  STATE_VALUE_DAMAGED: 'a stored value does not match its table\'s schema, so the store is damaged or from another build; run `stele verify`',
  WINDOW_LAYER_ORDER: 'a block\'s replay-protection layer was flushed before its parent\'s; this is a bug in the code that applies blocks',
} as const
