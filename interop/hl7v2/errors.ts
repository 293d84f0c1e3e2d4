/** Codes of interop/hl7v2/. Code → what it means; what to do next. */
export const HL7V2_ERRORS = {
  HL7_MALFORMED:
    'The input is not a well-formed HL7 v2 message or batch. The message names the rule, and the details give the line. Correct it at the sender, or export it again.',
  HL7_NO_PATIENT:
    'An HL7 v2 message has no PID segment with a patient identifier, so it fits no chart. Send the identifier in PID-3, or leave the message out.',
  HL7_PROCESSING_ID:
    'MSH-11 marks the HL7 v2 message as training or test data, or has another value that is not accepted from this sender. On a test network, add the value to `processingIds` under `senders` in custodian.yaml.',
  HL7_TOO_LARGE:
    'An HL7 v2 message exceeds the limit on bytes, segments or values; the details name it. Split the message, or store a large document with `stele record put --file`.',
} as const
