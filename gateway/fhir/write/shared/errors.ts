/** Codes of FHIR writes. Code → what it means; what to do next. */
export const FHIR_WRITE_ERRORS = {
  GATEWAY_INVALID_RESOURCE:
    'The resource is not valid FHIR R4. Each issue names an element and the rule that it breaks.',
  GATEWAY_NOT_WRITABLE:
    'The FHIR API does not write this type, or does not delete it. The message says what to use instead.',
  GATEWAY_PATCH_FAILED:
    'The patch does not fit the resource, and nothing was changed. Read the resource again.',
  GATEWAY_MISMATCH_LIMIT:
    'This caller has sent too many different details that contradict one patient. Find the cause in the sending system. Its other patients are not affected.',
  GATEWAY_NO_PATIENT:
    'The resource is not about exactly one patient of this institution. Create the Patient first, or send it in the same transaction.',
  GATEWAY_REFERENCE_FAILED:
    'The resource refers to an entry that was refused, or has a conditional reference without a match. Correct the target, and send both again.',
  GATEWAY_PRECONDITION_FAILED:
    '`If-Match` names another version than the current one, or a condition has several matches. Read the resource again, or narrow the condition.',
  GATEWAY_RECORD_LOST:
    'The record cannot be opened, and its institution has accepted the loss. Its source must send it again; `stele custody losses` lists what to send.',
  GATEWAY_RECORD_CLOSED:
    'The record was erased or withdrawn, so it is not served, or stored again with this content. Leave it out.',
} as const
