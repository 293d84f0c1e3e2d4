/** Result codes of the `policy` contract. */
import { IDENTITY_CODES } from '../identity/codes.ts'
import { MEMBERSHIP_CODES } from '../membership/codes.ts'

const { CALLER_NOT_MEMBER, ALREADY_VOTED, BALLOT_INVALID, UNTIL_INVALID } = MEMBERSHIP_CODES
const { ACCOUNT_NOT_FOUND, ATTRIBUTE_VALUE_UNKNOWN, ATTRIBUTE_NOT_FOUND, UNTIL_PASSED } =
  IDENTITY_CODES

export const POLICY_CODES = {
  CALLER_NOT_MEMBER,
  ALREADY_VOTED,
  BALLOT_INVALID,
  UNTIL_INVALID,
  ACCOUNT_NOT_FOUND,
  ATTRIBUTE_VALUE_UNKNOWN,
  ATTRIBUTE_NOT_FOUND,
  UNTIL_PASSED,
  POLICY_MALFORMED:
    'the policy does not parse or exceeds a limit; `stele policy check` names the line and rule',
  POLICY_REPLACED:
    'the call names a policy version that is not in force; read the current one with `stele policy show`, then try again',
  POLICY_PROPOSAL_OPEN:
    'this member already has an open policy proposal; end it with `stele policy withdraw`',
  POLICY_PROPOSAL_CLOSED:
    'the member has no open policy proposal with this id; `stele policy list` shows the proposals',
  CERTIFIER_NOT_ENROLLER:
    'only the institution that enrolled an account certifies its declared attributes',
} as const
