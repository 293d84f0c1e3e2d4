import { SteleError } from '../../../primitives/error.ts'

/** Codes of studies and weekly series. Code → what it means; what to do next. */
export const STUDY_ERRORS = {
  STUDY_INVALID: 'The study file breaks a rule. The message names the field and the rule.',
  STUDY_DENIED:
    "The consortium's policy does not admit the researcher for this purpose. Have your institution certify the role, or ask the members to change the policy.",
  STUDY_NAME_TAKEN: 'Another researcher of the institution has a study of this name. Rename yours.',
  STUDY_UNKNOWN: 'The caller has no study of this name or id. `stele study list` shows them.',
  STUDY_NO_RESULT: 'The study has no such table or count yet. `stele study status` says why.',
  STUDY_DECLINED: "A site's steward declined the study. Ask why, or request it without that site.",
  STUDY_CANCELLED: 'The researcher cancelled the study. Request it again to go on.',
  STUDY_SITE_SILENT:
    'An institution did not decide or answer within `waitDays`. Nothing was released. Request the study again; approvals are kept.',
  STUDY_COHORT_SMALL:
    'Too few consenting patients are in the cohort, at one site or in all. Nothing was released. Widen the cohort, change the sites or lower k.',
  STUDY_COHORT_LARGE: 'A site has more patients in the cohort than a study can take. Narrow it.',
  STUDY_BUDGET_SPENT:
    'A series has spent its privacy budget, or a table would single out people more often than `privacy.overlaps` allows. A larger budget needs new approvals. For a cohort count, only the site can raise `cohortCounts`.',
  STUDY_MODEL_SMALL:
    'A model has too few patients or events, or a coefficient would describe fewer than k patients. Remove the column that the message names, or widen the cohort.',
  STUDY_MODEL_OVERLAP:
    "Together with a site's earlier results, this model or table could isolate fewer than k patients. Ask for it as a sensitivity analysis, or use the same patients and values, or a cohort that differs by at least k.",
  STUDY_MODEL_UNSTABLE:
    'A model has no finite or no unique estimate, or did not converge. Remove the column that the message names.',
  STUDY_REWARD_REFUSED:
    "The study's reward is above `studyRewardMax` of the researcher's gateway or above the institution's balance, or the coin is off. Nothing was released.",
  STUDY_RECORDS_UNREADABLE:
    'The custodian lacks the key or the ciphertext of a record that it needs, so it built no rows. Run `stele custody status` at that site.',
  STUDY_TERMS_DIFFER:
    'The ledger holds other terms or another requester than the steward approved, so the site refused. Tell the institution that sent the study.',
  STUDY_NOT_ACCEPTED:
    'The members did not accept the table, so it was not released. Their gateways log the rule that it broke.',
} as const

export const studyError = (
  code: keyof typeof STUDY_ERRORS,
  message: string,
  details: Readonly<Record<string, unknown>> = {},
): SteleError => new SteleError({ code, message, details })
