/** Errors of the Cedar engine and of policy files. */
export const CEDAR_ERRORS = {
  POLICY_ENGINE_FAILED:
    'The Cedar engine could not be loaded, has the wrong version, or failed. This is a fault of this installation and never a decision. Reinstall Stele; if it happens again, report it with the cause.',
  POLICY_CASES_INVALID:
    'The file of test cases is malformed; the details give the line, key and rule. See docs/staff/policy.md#test-a-policy.',
} as const
