/** The result codes of the calls for choices on paper. */
import { SECOND_PERSON_CODES } from '../../identity/codes.ts'

export const PAPER_CODES = {
  PAPER_NOT_OFFICER:
    'only a privacy officer or administrator of the institution that keeps the chart can do this',
  PAPER_OFFICER_REFUSED: 'a refusal of the patient names this officer; ask another officer',
  PAPER_OFFICER_NAMED:
    'the choice names this officer, or a group, role or other account of the officer; ask another officer',
  PAPER_SAME_OFFICER: 'the officer who recorded a choice cannot approve it; ask another officer',
  PAPER_ACCOUNT_CLAIMED: 'the patient has joined, and makes her choices in the portal',
  PAPER_ACCOUNT_CLOSED: "the patient's account is suspended, or her chart is being erased",
  PAPER_REPRESENTED: 'the patient has a representative, who makes this choice in the portal',
  PAPER_CHOICE_INVALID:
    "the choice does not fit its kind, or the patient's present accounts and consents; start it again",
  PAPER_PROPOSAL_VOID:
    'the choice was decided, has expired, or was overtaken by a change; record it again if the patient still wants it',
  PAPER_QUEUE_FULL: '256 choices wait for a second officer; approve or decline some first',
  ...SECOND_PERSON_CODES,
} as const
